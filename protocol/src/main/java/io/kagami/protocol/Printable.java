package io.kagami.protocol;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.function.Function;

/** Names that clients choose, made harmless for a log line or a terminal. */
public final class Printable {
    private static final int CHARACTERS_MAX = 256;
    private static final int TEXT_CHARACTERS_MAX = 8_000;

    private static final int DIGEST_DIGITS = 32;

    /** A list ends with the item that reaches this length. */
    private static final int LIST_CHARACTERS_MAX = 3_000;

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

    /** Shortens the name, and escapes control characters, line separators and surrogates. */
    public static String of(String name) {
        return escape(shorten(name), false);
    }

    /** Like {@link #of}, but also escapes the double quote that delimits the value of a log field. */
    public static String logValue(String name) {
        return of(name).replace("\"", "\\\"");
    }

    /** For messages and patterns: backslashes stay, and the limit is 8,000 characters. */
    public static String text(String message) {
        return escape(
                message.length() > TEXT_CHARACTERS_MAX ? message.substring(0, TEXT_CHARACTERS_MAX) + "..." : message,
                true);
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
                out.append(String.format("\\u%04x", (int) c));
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
