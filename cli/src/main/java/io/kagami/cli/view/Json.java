package io.kagami.cli.view;

import io.kagami.protocol.JsonText;

/** Formats {@code --json} output. The keys are the components of records; see {@link JsonText}. */
public final class Json {
    private Json() {}

    /** Maps keep their key order. A value of a type that JSON lacks, such as a path, is written as a string. */
    public static String write(Object value) {
        // JSON allows C1 controls inside strings, but terminals interpret them.
        return TerminalText.escapeLines(JsonText.indented(value));
    }

    /** A number, or null in place of the -1 that means unknown: an unknown lag must never look like a small one. */
    public static Long known(long number) {
        return number < 0 ? null : Long.valueOf(number);
    }
}
