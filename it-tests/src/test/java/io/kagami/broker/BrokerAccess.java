package io.kagami.broker;

import io.kagami.broker.cluster.RaftCluster;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.log.disk.Disk;
import java.io.IOException;
import java.time.InstantSource;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/** Gives the simulation the package-private members of {@link Broker}. */
public final class BrokerAccess {
    private BrokerAccess() {}

    public static Broker start(
            BrokerConfig config, InstantSource clock, BiConsumer<String, Throwable> fatal, UnaryOperator<Disk> dataDisk)
            throws IOException {
        return Broker.start(config, clock, fatal, dataDisk);
    }

    public static RaftCluster cluster(Broker broker) {
        return broker.cluster();
    }

    public static PartitionTable partitions(Broker broker) {
        return broker.partitions();
    }
}
