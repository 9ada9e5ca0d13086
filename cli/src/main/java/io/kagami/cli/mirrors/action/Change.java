package io.kagami.cli.mirrors.action;

import java.util.List;

/** A change of topics, with the words of its preview and its result, and the command that follows it. */
public enum Change {
    START("Started", "be mirrored", "the topics are read-only, and are copied in the background"),
    PAUSE("Paused", "be paused", "nothing is copied for these topics, so their lag grows"),
    RESUME("Resumed", "be resumed", "the topics catch up in the background"),
    RECOVER("Recovering", "be retried", "failed partitions are retried, and can fail again"),
    FORWARD(
            "Started forwarding",
            "forward writes to the source",
            "applications can move to this cluster, one at a time"),
    FORWARD_OFF("Stopped forwarding", "refuse writes again", null),
    STOP("Stopped", "become writable", null),
    RESTORE("Restored", "be restored from the source", "the topics are read-only, and are mirrored again"),
    PUSH("Started pushing", "be pushed to the target", "clients stay on this cluster until the handover"),
    PUSH_OFF("Stopped pushing", "no longer be pushed", "the topics are writable, and the target gets no new records"),
    /** An operation does not tell whether it began or ended a push. */
    PUSH_OR_OFF("Updated the push of", "be changed", null),
    HANDOVER("Handed over", "be handed over to the target", "the topics are read-only here, and are mirrored again"),
    UNDO("Undid the mistake in", "be returned to the source", "the topics are mirrored again"),
    ACCEPT("Accepted the changes of", "lose their kept records", null),
    /** An operation of a later release. */
    OTHER("Changed", "be changed", null);

    final String verb;
    final String would;
    final String afterwards;

    /**
     * @param verb begins the result
     * @param would follows "3 topics would"
     * @param afterwards null if the result needs no explanation
     */
    Change(String verb, String would, String afterwards) {
        this.verb = verb;
        this.would = would;
        this.afterwards = afterwards;
    }

    public String verb() {
        return verb;
    }

    /** The command that follows a success. */
    String next(MirrorAction action, String mirror) {
        List<String> name = List.of(mirror);
        String topics = action.given("--topics", "--exclude");
        return switch (this) {
            case PAUSE -> action.suggest("resume", name, topics);
            case FORWARD -> action.suggest("drain", name, topics + " --dry-run");
            case RESTORE, UNDO -> action.suggest("check", name, topics);
            case PUSH -> action.suggest("describe", name, " --watch");
            case HANDOVER -> action.suggest("receipt", name, "");
            case ACCEPT -> action.suggest("kept", name, "");
            default -> action.suggest("describe", name, "");
        };
    }

    String nextLabel() {
        return switch (this) {
            case PAUSE -> "To continue";
            case FORWARD -> "After the move";
            default -> "Next";
        };
    }
}
