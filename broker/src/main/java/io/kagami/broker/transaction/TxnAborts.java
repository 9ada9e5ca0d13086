package io.kagami.broker.transaction;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.shard.ShardRouter;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.platform.Tasks;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/** Aborts transactions of which only the producer IDs are known, so it calls every shard. Requires format 11. Thread-safe; nothing blocks. */
public final class TxnAborts {
    /** For one partition of {@code __transaction_state}, on its leader. */
    interface AbortCalls {
        CompletionStage<Void> abort(int shard, Set<Long> producerIds);
    }

    private final Cluster cluster;
    private final ShardRouter<AbortCalls> router;

    public TxnAborts(Cluster cluster, NodeCalls calls, TxnCoordinator local) {
        this.cluster = cluster;
        this.router = new ShardRouter<>(
                cluster,
                calls,
                TxnTopic.NAME,
                AbortCalls.class,
                (shard, producerIds) -> local.abort(shard, producerIds).handle((answer, failure) -> {
                    Errors error = failure == null ? answer.error() : ShardUnavailable.errorOf(failure);
                    if (error != Errors.NONE) {
                        throw new Refused(error.code(), "a transaction could not be aborted: " + error.name());
                    }
                    return null;
                }));
    }

    /** Completes when none of the ongoing transactions can commit any more. Their producers are fenced, as after a timeout. */
    public CompletionStage<?> abort(Set<Long> producerIds) {
        return Tasks.all(IntStream.range(0, cluster.image().partitionCount(TxnTopic.NAME))
                .mapToObj(shard -> router.call(shard, calls -> calls.abort(shard, producerIds)))
                .toList());
    }
}
