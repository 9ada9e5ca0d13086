package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Decision;
import io.kagami.mirror.core.Effect;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the state of one partition. It decides events in order, stores the new state, and only then lets the effects run. At most one write is in flight.
 * Used on the mirror's loop only.
 */
final class StateWriter {
    private static final Logger LOG = LoggerFactory.getLogger(StateWriter.class);
    private static final long JOURNAL_RETRY_MS = 1000;

    /** Runs the effects. */
    interface Listener {
        /** A new state is durable. {@code before} is null for the first one. */
        void entered(PartitionState before, List<Effect> effects);

        /** The state is unchanged, and its effects run again. */
        void stayed(List<Effect> effects);

        /** Another writer has stored a newer state, which replaces the current action. */
        void replaced();
    }

    /** A state that was decided, and why the journal did not accept it. */
    private record Unstored(PartitionState state, String reason) {}

    private final LeaderContext mirror;
    private final MirrorPartition id;
    private final StateChangeLog log;
    private final Listener listener;
    private final Deque<Function<PartitionState, Decision>> waiting = new ArrayDeque<>();
    private PartitionState state;
    private Unstored unstored;
    private boolean proposing;
    private boolean closed;

    /** @param stored null for a new partition */
    StateWriter(
            LeaderContext mirror, MirrorPartition id, PartitionState stored, StateChangeLog log, Listener listener) {
        this.mirror = mirror;
        this.id = id;
        this.log = log;
        this.listener = listener;
        update(stored, null);
    }

    /** Null before the first state. */
    PartitionState state() {
        return state;
    }

    /** A failure is reported before it is stored, because its cause may be the disk that holds the states. */
    PartitionState reported() {
        return unstored != null && unstored.state().phase() == Phase.FAILED ? unstored.state() : state;
    }

    Phase reportedPhase() {
        return reported() == null ? null : reported().phase();
    }

    boolean isProposing() {
        return proposing;
    }

    Optional<Notice> writeError() {
        return Optional.ofNullable(unstored)
                .map(failed ->
                        StatusCode.STATE_NOT_STORED.of("state", failed.state().phase(), "reason", failed.reason()));
    }

    /** Decides the event with the state that the partition has after all earlier events. */
    void submit(Function<PartitionState, Decision> event) {
        assert mirror.executor().inLoop();
        if (proposing) {
            waiting.add(event);
        } else {
            decide(event);
        }
    }

    private void decide(Function<PartitionState, Decision> event) {
        if (closed) {
            return;
        }
        Decision decision = event.apply(state);
        if (decision instanceof Decision.Illegal illegal) {
            // Another event came first. Commands do their own validation.
            LOG.atDebug()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("partition", id)
                    .addKeyValue("reason", illegal.reason())
                    .log("Ignored an event");
            update(state, null);
            return;
        }
        Decision.Step step = (Decision.Step) decision;
        if (step.next().equals(state)) {
            update(state, null);
            listener.stayed(step.effects());
            return;
        }
        proposing = true;
        mirror.onLoop(
                mirror.journal().propose(id, step.next(), state == null ? 0 : state.stateEpoch()),
                stored -> {
                    proposing = false;
                    if (!closed) {
                        enter(stored, step.effects());
                        decideWaiting();
                    }
                },
                failure -> onJournalFailure(event, step.next(), failure));
    }

    private void enter(PartitionState stored, List<Effect> effects) {
        PartitionState before = state;
        Phase from = before == null ? null : before.phase();
        update(stored, null);
        if (from != stored.phase()) {
            log.changed(id, from, stored);
        }
        listener.entered(before, effects);
    }

    private void decideWaiting() {
        while (!proposing && !waiting.isEmpty()) {
            decide(waiting.poll());
        }
    }

    private void onJournalFailure(Function<PartitionState, Decision> event, PartitionState next, Throwable failure) {
        if (closed) {
            return;
        }
        if (failure instanceof MirrorJournal.Fenced) {
            proposing = false;
            replace(mirror.journal().state(id).orElse(null));
            return;
        }
        log.notStored(id, state == null ? null : state.phase(), next.phase(), Texts.reason(failure));
        update(state, new Unstored(next, Texts.reason(failure)));
        mirror.executor().after(JOURNAL_RETRY_MS, () -> {
            proposing = false;
            // A write that was reported as failed may have succeeded.
            if (!closed && !replaceIfOutdated()) {
                decide(event);
                decideWaiting();
            }
        });
    }

    /** The previous writer may have had a write in flight when the journal was first read. */
    void reload() {
        if (!proposing && !closed) {
            replaceIfOutdated();
        }
    }

    private boolean replaceIfOutdated() {
        PartitionState stored = mirror.journal().state(id).orElse(null);
        boolean newer = stored != null && (state == null || stored.stateEpoch() > state.stateEpoch());
        if (newer) {
            replace(stored);
        }
        return newer;
    }

    private void replace(PartitionState stored) {
        update(stored, null);
        waiting.clear();
        listener.replaced();
    }

    private void update(PartitionState stored, Unstored failed) {
        Phase before = reportedPhase();
        mirror.meters().countOrphan(id.topic(), stored, 1);
        mirror.meters().countOrphan(id.topic(), state, -1);
        state = stored;
        unstored = failed;
        mirror.meters().moved(before, reportedPhase());
    }

    /** Later events are ignored. */
    void close() {
        closed = true;
        mirror.meters().moved(reportedPhase(), null);
        mirror.meters().countOrphan(id.topic(), state, -1);
    }
}
