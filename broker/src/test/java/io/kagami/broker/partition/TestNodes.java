package io.kagami.broker.partition;

import io.kagami.broker.api.HostPort;
import io.kagami.broker.api.coordinators.GroupOptions;
import io.kagami.broker.api.coordinators.TxnOptions;
import io.kagami.broker.coordinator.OffsetsTopic;
import io.kagami.broker.coordinator.TxnTopic;
import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.GroupLimits;
import io.kagami.broker.core.txn.TxnLimits;
import io.kagami.broker.heap.HeapPlan;
import io.kagami.broker.time.Clocks;
import io.kagami.protocol.platform.Platform;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/** What tests pass in place of the parts of a running node. */
public final class TestNodes {
    /** Hosts every partition that has no assignment. */
    public static final LocalNode UNREGISTERED =
            new LocalNode(-1, () -> 0, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean());

    public static final TxnOptions TRANSACTIONS = new TxnOptions(new TxnTopic(50, 3), TxnLimits.DEFAULT);

    private TestNodes() {}

    public static GroupOptions groups(
            Function<String, HostPort> advertised, GroupLimits limits, int partitions, long stateBytesMax) {
        OffsetsTopic topic = new OffsetsTopic(partitions, OffsetsTopic.DEFAULT_SEGMENT_BYTES, 3);
        long limit = HeapPlan.ofThisProcess(stateBytesMax, HeapPlan.AUTOMATIC).coordinatorLimitBytes();
        return new GroupOptions(limits, () -> ConsumerLimits.DEFAULT, topic, 600_000, limit, advertised);
    }
    /** For a process that never stands still, on a machine whose clock is right. */
    public static Clocks clocks(InstantSource wall) {
        long originNanos = Platform.nanoTime(); // it may overflow
        return new Clocks(wall, wall, () -> Platform.nanoTime() - originNanos);
    }
}
