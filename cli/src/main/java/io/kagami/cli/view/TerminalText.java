package io.kagami.cli.view;

import io.kagami.protocol.Printable;
import java.util.HexFormat;

/**
 * Replaces control characters, invisible formatting characters and lone surrogates with Unicode escapes. Unlike {@link Printable}, it never
 * shortens the text and keeps characters outside the Basic Multilingual Plane, so it suits data as well as messages.
 */
public final class TerminalText {
    private static final HexFormat HEX = HexFormat.of();

    private TerminalText() {}

    /** Escapes text that must stay on one line. */
    public static String escape(String text) {
        return escape(text, false);
    }

    /** Escapes text but keeps its line feeds and tabs. */
    public static String escapeLines(String text) {
        return escape(text, true);
    }

    /** Whole topics pass through here, for which a regular expression is many times slower. */
    private static String escape(String text, boolean keepsLines) {
        char[] chars = text.toCharArray();
        int at = nextUnsafe(chars, 0, keepsLines);
        if (at == chars.length) {
            return text;
        }
        StringBuilder out = new StringBuilder(chars.length);
        int copied = 0;
        while (at < chars.length) {
            out.append(chars, copied, at - copied);
            copied = at + Character.charCount(Character.codePointAt(chars, at));
            for (int i = at; i < copied; i++) {
                out.append("\\u").append(HEX.toHexDigits(chars[i]));
            }
            at = nextUnsafe(chars, copied, keepsLines);
        }
        return out.append(chars, copied, chars.length - copied).toString();
    }

    /** The length if there is none. */
    private static int nextUnsafe(char[] chars, int from, boolean keepsLines) {
        int at = from;
        while (at < chars.length) {
            char c = chars[at];
            if ((c >= ' ' && c <= '~') || (keepsLines && (c == '\n' || c == '\t'))) {
                at++;
                continue;
            }
            int codePoint = Character.codePointAt(chars, at);
            if (isUnsafe(codePoint)) {
                break;
            }
            at += Character.charCount(codePoint);
        }
        return at;
    }

    private static boolean isUnsafe(int codePoint) {
        return switch (Character.getType(codePoint)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR -> true;
            default -> false;
        };
    }
}
