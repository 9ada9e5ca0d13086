package io.kagami.broker.partition.replication;

import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.network.peer.Peers;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;

/**
 * What the fetchers of a broker share.
 *
 * @param servesConsumers whether leaders may send consumers to this broker's followers, which then ask for each new high watermark at once
 */
record FetcherContext(
        int self,
        long brokerEpoch,
        ClusterConfig config,
        boolean servesConsumers,
        Peers peers,
        ReplicationThrottle throttle,
        LongSupplier nowMs,
        ObjLongConsumer<Runnable> timer) {
    void schedule(Runnable task, long delayMs) {
        timer.accept(task, delayMs);
    }
}
