package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.List;

/** Shows how far some topics of an undo have come. Used on the mirror's loop only. */
final class UndoProgress {
    private static final long HEARTBEAT_MS = 5_000;

    /** The steps as the operator sees them, in order. The names are stored. */
    enum Phase {
        WAIT("waiting for the applications to stop"),
        STOP("preparing Kagami's copy"),
        APPEND("copying any newer records from the source"),
        PUSH("writing the records to the source"),
        HANDOVER("comparing the records, and setting the configs and group offsets");

        private final String doing;

        Phase(String doing) {
            this.doing = doing;
        }
    }

    private final MirrorContext mirror;
    private final Operation operation;
    private final List<String> topics;

    /** Null until it has begun one. */
    private Phase phase;

    /** Null if there is none. */
    private String detail;

    UndoProgress(MirrorContext mirror, Operation operation, List<String> topics) {
        this.mirror = mirror;
        this.topics = topics;
        this.operation = operation;
    }

    /** Each wait has a timeout of its own. */
    static void keepAlive(MirrorContext mirror, Operation operation) {
        if (!operation.hasEnded()) {
            operation.advance(
                    operation.request().isDryRun() ? State.CHECKING : State.UNDOING,
                    0,
                    operation.request().selection().topics().size());
            mirror.executor().after(HEARTBEAT_MS, () -> keepAlive(mirror, operation));
        }
    }

    /** Before this coordinator has begun one, the topics' roles show how far an earlier one has come. */
    Phase phase() {
        return phase != null
                ? phase
                : topics.stream()
                        .map(this::reached)
                        .filter(reached -> reached != Phase.WAIT)
                        .min(Comparator.naturalOrder())
                        .orElse(Phase.WAIT);
    }

    private Phase reached(String name) {
        return switch (mirror.cluster().topic(name).orElse(null)) {
            case null -> Phase.WAIT;
            case LocalTopic topic
            when operation.isResumed()
                    && operation.precedes(topic)
                    && topic.role().trigger() == TopicRole.Trigger.HANDOVER -> Phase.HANDOVER;
            case LocalTopic topic when !topic.role().lastStop().isUndo() -> Phase.WAIT;
            case LocalTopic topic when topic.role().isStopping() -> Phase.STOP;
            case LocalTopic topic when topic.role().isHandingOver() -> Phase.HANDOVER;
            case LocalTopic topic -> topic.role().isPushed() ? Phase.PUSH : Phase.APPEND;
        };
    }

    Notice notice() {
        return StatusCode.UNDO_STEP
                .of(
                        "number",
                        List.of(Phase.values()).indexOf(phase()) + 1,
                        "steps",
                        Phase.values().length,
                        "step",
                        phase().doing)
                .with("detail", detail);
    }

    /** @throws Halt if the command has ended */
    void begin(Phase next) {
        if (operation.hasEnded()) {
            throw new Halt(StatusCode.SUPERSEDED.of());
        }
        phase = next;
        show(null);
    }

    /** The text of a pending stop is about a failover, so only its partitions are shown. */
    static String detailOf(Notice waitingFor) {
        return waitingFor.is(StatusCode.STOP_PENDING)
                ? waitingFor.values().getOrDefault("partitions", waitingFor.cause())
                : waitingFor.cause();
    }

    void show(String text) {
        detail = text;
    }
}
