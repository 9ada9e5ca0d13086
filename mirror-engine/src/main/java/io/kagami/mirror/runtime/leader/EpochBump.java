package io.kagami.mirror.runtime.leader;

import io.kagami.log.StorageFault;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;

/** Keeps one partition's leader epoch above the source's. Used on the mirror's loop only. */
final class EpochBump {
    private static final long LOCAL_WAIT_MS = 200;
    private static final long SOURCE_WAIT_MS = 1_000;
    private static final long RETRY_MS = 1_000;

    private final LeaderContext mirror;
    private final SourceCluster source;
    private final PartitionLifecycle part;
    private boolean raising;

    EpochBump(LeaderContext mirror, SourceCluster source, PartitionLifecycle part) {
        this.mirror = mirror;
        this.source = source;
        this.part = part;
    }

    /** The action of EPOCH_FENCING. It waits for the log to be online, and discards its result if another action has started. */
    void fence() {
        long action = part.action();
        String topic = part.id().topic();
        if (!Lifecycle.acceptsEpochJump(part.state()) || source.knows(topic)) {
            raise(action);
            return;
        }
        // A new leader does not know the accepted epoch. Without it, the first fetch would fail on the same jump.
        mirror.whenDone(
                source.sharedMetadata(List.of(topic)),
                metadata -> raise(action),
                failure -> mirror.executor().after(SOURCE_WAIT_MS, () -> {
                    if (part.action() == action) {
                        fence();
                    }
                }));
    }

    private void raise(long action) {
        if (part.action() != action) {
            return;
        }
        Optional<Position> at = mirror.local().position(part.id());
        if (at.isEmpty()) {
            mirror.executor().after(LOCAL_WAIT_MS, () -> raise(action));
            return;
        }
        int known = source.leader(part.id().topic(), part.id().partition()).epoch();
        int epoch = Math.max(Math.max(known, part.fetch().seenEpoch()), at.get().lastBatchEpoch());
        Notice refusal = EpochFence.refusal(epoch);
        if (refusal != null) {
            part.failed(Failure.permanent(refusal));
            return;
        }
        mirror.onLoop(
                mirror.local().raiseLeaderEpoch(part.id(), EpochFence.initial(epoch)),
                done -> {
                    if (part.action() == action) {
                        part.onEpochRaised();
                    }
                },
                failure -> {
                    if (part.action() != action) {
                        return;
                    }
                    Notice cause = StatusCode.PARTITION_ERROR.of(
                            "reason", "bumping the leader epoch failed: " + Texts.reason(failure));
                    if (Lifecycle.acceptsEpochJump(part.state())) {
                        // A retry by way of FAILED would align again, and fail on the jump that the command has
                        // accepted.
                        part.note(cause.text());
                        mirror.executor().after(RETRY_MS, () -> raise(action));
                    } else {
                        boolean storage = Causes.of(failure) instanceof StorageFault;
                        part.failed(storage ? Failure.storage(cause) : Failure.retryable(cause));
                    }
                });
    }

    /** Appends continue meanwhile. */
    void raiseInBackground(int target) {
        if (raising) {
            return;
        }
        raising = true;
        mirror.onLoop(mirror.local().raiseLeaderEpoch(part.id(), target), done -> raising = false, failure -> {
            raising = false;
            part.note("the leader epoch could not be bumped: " + Texts.reason(failure));
        });
    }
}
