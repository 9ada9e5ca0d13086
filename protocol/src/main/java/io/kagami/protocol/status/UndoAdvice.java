package io.kagami.protocol.status;

import java.util.Map;

/** A mirror with a prefix never writes to its source, so its notices advise what takes the place of an undo. */
final class UndoAdvice {
    /** The optional value that is {@code false} if an undo would be refused. */
    static final String UNDOABLE = "undoable";

    private static final String COMMAND = "`kagami mirrors undo ";

    private UndoAdvice() {}

    static boolean isIn(String template) {
        return template.contains(COMMAND);
    }

    static boolean isRefused(Map<String, String> values) {
        return "false".equals(values.get(UNDOABLE));
    }

    static String adapt(String template, Map<String, String> values) {
        return isRefused(values)
                ? template.replaceAll(
                                "run " + COMMAND + "[^`]*`", "consume the records here and produce them on the source")
                        .replaceAll(COMMAND + "[^`]*` reverses it", "the source reverts it and lacks no record")
                : template;
    }
}
