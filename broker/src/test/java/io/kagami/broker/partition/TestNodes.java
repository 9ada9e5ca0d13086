package io.kagami.broker.partition;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.node.HeapPlan;
import io.kagami.broker.server.coordinators.GroupOptions;
import io.kagami.broker.server.coordinators.TxnOptions;
import io.kagami.broker.transaction.TxnTopic;
import io.kagami.broker.transaction.core.TxnLimits;
import io.kagami.protocol.platform.Platform;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/** What tests pass in place of the parts of a running node. */
public final class TestNodes {
    /** Hosts every partition that has no assignment. */
    public static final LocalNode UNREGISTERED =
            new LocalNode(-1, () -> 0, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean(), false);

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
