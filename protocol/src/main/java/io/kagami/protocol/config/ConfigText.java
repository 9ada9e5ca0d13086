package io.kagami.protocol.config;

import java.util.regex.Pattern;

/** Decides which text of a configuration may appear in a message, and escapes it. */
public final class ConfigText {
    private static final int CHARACTERS_MAX = 300;
    private static final Pattern KEY = Pattern.compile("[^./+]{1,24}([._][^./+]{0,32}){0,12}");
    private static final Pattern QUOTED = Pattern.compile("[\"'\u201c\u2018].*[\"'\u201d\u2019]");
    private static final Pattern PUBLIC_VALUE =
            Pattern.compile(".*\\.(include|exclude|topics|servers|location|dirs?|paths?|file)");

    private ConfigText() {}

    /** Escapes control and invisible characters, and shortens long text. */
    public static String escape(String text) {
        StringBuilder out = new StringBuilder();
        text.codePoints().limit(CHARACTERS_MAX).forEach(c -> {
            if (Character.isISOControl(c)
                    || Character.getType(c) == Character.FORMAT
                    || (c != ' ' && Character.isSpaceChar(c))) {
                out.append(String.format("\\u%04x", c));
            } else {
                out.appendCodePoint(c);
            }
        });
        return text.codePointCount(0, text.length()) > CHARACTERS_MAX ? out + "..." : out.toString();
    }

    /** The key for a message. Text that is not shaped like a key may be a fragment of a secret and is withheld. */
    public static String key(String key) {
        boolean words = key.contains(".") || key.matches("[a-z_-]+|[A-Z_]+");
        return words && key.length() <= CHARACTERS_MAX && KEY.matcher(key).matches()
                ? escape(key)
                : "(name hidden, as it may be part of a secret)";
    }

    /** Ends the refusal of a value that is quoted as in a shell. Empty for any other value. */
    public static String quoteAdvice(String value) {
        return QUOTED.matcher(value).matches() ? "; remove the quotes, which are part of the value" : "";
    }

    /** Whether the key holds patterns, addresses or paths. Any other value may be secret. */
    static boolean hasPublicValue(String key) {
        return PUBLIC_VALUE.matcher(key).matches();
    }
}
