package io.kagami.broker.mirror.shard;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partitions;
import io.kagami.protocol.platform.Tasks;
import java.time.InstantSource;
import java.util.concurrent.Executor;

/**
 * The parts of a broker on which the stores of mirrors run.
 *
 * @param partitions must follow the cluster already
 * @param later runs a retry after a pause
 */
public record ShardContext(
        Cluster cluster, Partitions partitions, NodeCalls calls, InstantSource clock, Executor later) {
    public ShardContext(Cluster cluster, Partitions partitions, NodeCalls calls, InstantSource clock) {
        this(cluster, partitions, calls, clock, Tasks.delayed(1_000, Tasks.blocking("mirror-retry")));
    }
}
