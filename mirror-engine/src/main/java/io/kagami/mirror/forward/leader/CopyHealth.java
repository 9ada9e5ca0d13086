package io.kagami.mirror.forward.leader;

import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.ForwardStatus;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;

/** Whether the mirror would soon copy a forwarded write back. Used on the mirror's loop only. */
final class CopyHealth {

    /** Writes wait this long for a new connection or leader. After that they fail at once, because a waiting write delays its client's later responses. */
    private static final long PATIENCE_MS = 2_000;

    private final ForwardContext context;
    private final MirrorPartition id;
    private final Consumer<ByteBuffer> observer;
    private String problem;
    private long problemSinceMs;
    private long checkedAtMs = Long.MIN_VALUE;

    /** @param observer gets the batches that the partition fetches */
    CopyHealth(ForwardContext context, MirrorPartition id, Consumer<ByteBuffer> observer) {
        this.context = context;
        this.id = id;
        this.observer = observer;
    }

    /** Null if it would. */
    String problem() {
        long nowMs = context.nowMs();
        if (nowMs - ForwardLeader.TICK_MS / 2 >= checkedAtMs) {
            checkedAtMs = nowMs;
            problemSinceMs = problem == null ? nowMs : problemSinceMs;
            Optional<PartitionFetch> fetch = context.fetch(id);
            fetch.ifPresent(found -> found.observe(observer));
            problem = fetch.isEmpty() ? "its new leader is loading the mirror state" : problemOf(fetch.get());
        }
        return problem;
    }

    boolean hasLastingProblem() {
        return problem() != null && context.nowMs() - problemSinceMs >= PATIENCE_MS;
    }

    private String problemOf(PartitionFetch fetch) {
        return !fetch.isConnected() && fetch.phase() == Phase.MIRRORING
                ? "there is no connection to the source's leader"
                : ForwardStatus.lagProblem(
                        fetch.phase(),
                        fetch.status(Optional.empty()),
                        context.mirror().executor().nowMs());
    }
}
