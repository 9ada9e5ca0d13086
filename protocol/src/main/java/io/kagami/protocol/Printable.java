package io.kagami.protocol;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names that clients choose, made harmless for a log line or a terminal. */
public final class Printable {
    private static final int CHARACTERS_MAX = 256;
    private static final int TEXT_CHARACTERS_MAX = 8_000;

    private static final int DIGEST_DIGITS = 32;

    /** A list ends with the item that reaches this length. */
    private static final int LIST_CHARACTERS_MAX = 3_000;

    private static final Pattern PLAIN = Pattern.compile("[\\w.:/@*=+,\\[\\]-]+");

    /** The characters that delimit a name or a command, and those that look like them. */
    private static final Pattern DELIMITER =
            Pattern.compile("['\"`\\p{Pi}\\p{Pf}\\u00b4\\u02b9-\\u02cb\\u2032\\uff07\\uff40]");

    private static final Pattern QUOTED = Pattern.compile("(?<!\\w)'([^']*+)'(?!\\w)");
    private static final Pattern ESCAPE = Pattern.compile("\\\\u([0-9a-f]{4})");

    private Printable() {}

    /** A name of up to 256 characters as it is, a longer one as {@link #shorten(String, int)} describes. Nothing is escaped. */
    public static String shorten(String name) {
        return shorten(name, CHARACTERS_MAX);
    }

    /**
     * Replaces the characters beyond the limit with {@code ...} and the first 32 hexadecimal digits of the whole name's SHA-256. The result is
     * longer than the limit, so it differs from every name that is not shortened. It must not be shortened again.
     */
    public static String shorten(String name, int charactersMax) {
        if (name.length() <= charactersMax) {
            return name;
        }
        int end = Character.isHighSurrogate(name.charAt(charactersMax - 1)) ? charactersMax - 1 : charactersMax;
        return name.substring(0, end) + "..." + digest(name).substring(0, DIGEST_DIGITS);
    }

    /** The SHA-256 of the name, as 64 hexadecimal digits. */
    public static String digest(String name) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    /** A name for a sentence: shortened, {@link #quoted}, and with control characters, line separators and surrogates escaped. Apply it once. */
    public static String of(String name) {
        return quoted(escape(shorten(name), false));
    }

    /** Puts anything but a plain word in single quotes and escapes its own quotes and backticks, so that it cannot pass for advice or a command. */
    public static String quoted(String value) {
        return PLAIN.matcher(value).matches()
                ? value
                : "'"
                        + DELIMITER
                                .matcher(value)
                                .replaceAll(found -> Matcher.quoteReplacement(
                                        escape(found.group().charAt(0))))
                        + "'";
    }

    /** Reverses {@link #quoted} for each name of a list. */
    public static String unquoted(String names) {
        return QUOTED.matcher(names)
                .replaceAll(name -> Matcher.quoteReplacement(
                        PLAIN.matcher(name.group(1)).matches() ? name.group() : withDelimiters(name.group(1))));
    }

    private static String withDelimiters(String name) {
        return ESCAPE.matcher(name).replaceAll(found -> {
            String character = Character.toString(Integer.parseInt(found.group(1), 16));
            return Matcher.quoteReplacement(DELIMITER.matcher(character).matches() ? character : found.group());
        });
    }

    /** Like {@link #of}, for the value of a log field, which the log puts in double quotes. */
    public static String logValue(String name) {
        return escape(shorten(name), false).replace("\"", "\\\"").replace("`", escape('`'));
    }

    /** For messages and patterns: backslashes stay, and the limit is 8,000 characters. */
    public static String text(String message) {
        return escape(
                message.length() > TEXT_CHARACTERS_MAX ? message.substring(0, TEXT_CHARACTERS_MAX) + "..." : message,
                true);
    }

    private static String escape(char c) {
        return String.format("\\u%04x", (int) c);
    }

    private static String escape(String name, boolean keepBackslashes) {
        StringBuilder out = new StringBuilder();
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            boolean harmless = !Character.isISOControl(c)
                    && c != '\u2028'
                    && c != '\u2029'
                    && (keepBackslashes || c != '\\')
                    && Character.getType(c) != Character.FORMAT
                    && !Character.isSurrogate(c);
            if (harmless) {
                out.append(c);
            } else {
                out.append(escape(c));
            }
        }
        return out.toString();
    }

    /** The first items, and the number of the others. */
    public static <T> String list(Collection<T> items, Function<T, String> text, int limit) {
        StringJoiner list = new StringJoiner(", ");
        int shown = 0;
        for (T item : items) {
            if (shown == limit || list.length() >= LIST_CHARACTERS_MAX) {
                return list + " and " + (items.size() - shown) + " more";
            }
            list.add(text.apply(item));
            shown++;
        }
        return list.toString();
    }
}
