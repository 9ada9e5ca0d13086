package io.kagami.protocol;

/** Names that clients choose, made harmless for a log line or a terminal. */
public final class Printable {
    private static final int CHARACTERS_MAX = 256;
    private static final int TEXT_CHARACTERS_MAX = 8_000;

    private Printable() {}

    /** Control characters, line separators and lone surrogates are escaped, the rest is cut at 256 characters. */
    public static String of(String name) {
        return escape(name, CHARACTERS_MAX, false);
    }

    /** Like {@link #of}, but also escapes the double quote that delimits the value of a log field. */
    public static String logValue(String name) {
        return of(name).replace("\"", "\\\"");
    }

    /** For messages and patterns: backslashes stay, and the limit is 8,000 characters. */
    public static String text(String message) {
        return escape(message, TEXT_CHARACTERS_MAX, true);
    }

    private static String escape(String name, int charactersMax, boolean keepBackslashes) {
        StringBuilder out = new StringBuilder();
        int end = Math.min(name.length(), charactersMax);
        for (int i = 0; i < end; i++) {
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
        return end < name.length() ? out.append("...").toString() : out.toString();
    }
}
