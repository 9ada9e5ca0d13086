package io.kagami.protocol.status;

import java.util.Map;
import java.util.stream.Stream;

/** The phrases with which templates offer an undo. A mirror with a prefix never writes to its source, so its notices have a substitute. */
enum UndoAdvice {
    FOR_TOPICS("run `kagami mirrors undo NAME --topics TOPICS`", UndoAdvice.REFILL),
    FOR_TOPIC("run `kagami mirrors undo {mirror} --topics {topic}`", UndoAdvice.REFILL),
    FOR_PREDECESSOR(
            "`kagami mirrors undo NAME --topics TOPICS` returns the old topic",
            "write its records to a topic with the salvage produce command; `kagami mirrors kept NAME` shows their IDs"),
    FOR_CONFIG(
            "`kagami mirrors undo {mirror} --topics {topic}` reverses it", "the source reverts it and lacks no record");

    /** The optional value that is {@code false} if an undo would be refused. */
    static final String UNDOABLE = "undoable";

    private static final String REFILL = "consume the records here and produce them on the source";

    private final String offer;
    private final String substitute;

    UndoAdvice(String offer, String substitute) {
        this.offer = offer;
        this.substitute = substitute;
    }

    String offer() {
        return offer;
    }

    static boolean isIn(String template) {
        return Stream.of(values()).anyMatch(advice -> template.contains(advice.offer));
    }

    static boolean isRefused(Map<String, String> values) {
        return "false".equals(values.get(UNDOABLE));
    }

    static String adapt(String template, Map<String, String> values) {
        String adapted = template;
        if (isRefused(values)) {
            for (UndoAdvice advice : values()) {
                adapted = adapted.replace(advice.offer, advice.substitute);
            }
        }
        return adapted;
    }
}
