package io.kagami.cli.view;

import io.kagami.protocol.Printable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces control characters, invisible formatting characters and lone surrogates with Unicode escapes. Unlike {@link Printable}, it never
 * shortens the text and keeps characters outside the Basic Multilingual Plane, so it suits data as well as messages.
 */
public final class TerminalText {
    private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");
    private static final Pattern UNSAFE_IN_LINES = Pattern.compile("[" + UNSAFE.pattern() + "&&[^\\n\\t]]");

    private TerminalText() {}

    /** Escapes text that must stay on one line. */
    public static String escape(String text) {
        return replace(UNSAFE, text);
    }

    /** Escapes text but keeps its line feeds and tabs. */
    public static String escapeLines(String text) {
        return replace(UNSAFE_IN_LINES, text);
    }

    private static String replace(Pattern unsafe, String text) {
        return unsafe.matcher(text).replaceAll(match -> Matcher.quoteReplacement(Printable.text(match.group())));
    }
}
