package io.kagami.broker.config;

import io.kagami.broker.metadata.ClusterReader;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Keeps a node from founding a cluster of its own by mistake. A node that has metadata always starts, because its data must stay available. */
public final class FoundingCheck {
    private static final String ZOOKEEPER = "zookeeper.connect";
    private static final String QUORUM =
            "To form one cluster, give every node the same controller.quorum.voters=ID@HOST:9093,..., with CONTROLLER://HOST:9093 in listeners and"
                    + " controller.listener.names=CONTROLLER";

    private FoundingCheck() {}

    /** @throws ConfigFault if the node has no metadata and must not create any */
    public static List<String> warnings(StaticConfig config, ServerFile file) {
        ClusterConfig cluster = config.cluster();
        if (!cluster.voters().isEmpty() || !cluster.bootstrapServers().isEmpty()) {
            return List.of();
        }
        if (!cluster.broker()) {
            requireFoundedQuorum(config, file);
            return List.of();
        }
        Optional<String> replicated = replication(file);
        boolean namesQuorum = file.sets(BrokerKey.QUORUM_VOTERS.key()) || file.sets(BrokerKey.QUORUM_BOOTSTRAP.key());
        if (file.sets(ZOOKEEPER) && !namesQuorum) {
            String cause = file.where(ZOOKEEPER) + ": " + ZOOKEEPER
                    + ": Kagami does not use ZooKeeper, so each broker with such a file is a separate cluster of one node";
            String remedy = ". " + QUORUM
                    + ". A node that has already started alone would stay the only voter: add the others with"
                    + " kafka-metadata-quorum.sh add-controller, or empty its directories, which loses its records. For a single node, remove "
                    + ZOOKEEPER;
            // A single Kafka broker must lower that default, and seldom has a higher ID.
            Optional<String> several =
                    replicated.or(() -> Optional.of("Kafka's default offsets.topic.replication.factor=3")
                            .filter(unused -> config.nodeId() > 1 && !file.sets(BrokerKey.OFFSETS_REPLICAS.key())));
            if (several.isPresent() && isNew(config)) {
                throw new ConfigFault(cause + ", although " + several.get() + " needs several" + remedy);
            }
            return List.of(cause + remedy);
        }
        return replicated
                .filter(setting -> isNew(config))
                .map(setting -> "This node founds a cluster of one node, although " + setting
                        + " needs several. Topics have one replica until" + " other nodes join and you reassign them. "
                        + QUORUM + ", and empty directories")
                .stream()
                .toList();
    }

    /** Kafka tells the first controller from its replacement by a format step. The voters key takes its place. */
    private static void requireFoundedQuorum(StaticConfig config, ServerFile file) {
        if (isNew(config)) {
            throw new ConfigFault(
                    file.where(BrokerKey.QUORUM_BOOTSTRAP.key())
                            + ": this controller has no metadata, and controller.quorum.bootstrap.servers lists no other controller."
                            + " To found a new cluster, set controller.quorum.voters=" + config.nodeId() + "@"
                            + config.cluster().controllerAddress()
                            + " for the first start. To replace a lost controller, list the remaining ones in controller.quorum.bootstrap.servers");
        }
    }

    /** The first setting that only several brokers can meet. */
    private static Optional<String> replication(ServerFile file) {
        return Stream.of(
                        BrokerKey.REPLICATION_FACTOR,
                        BrokerKey.OFFSETS_REPLICAS,
                        BrokerKey.TRANSACTION_REPLICAS,
                        BrokerKey.MIN_IN_SYNC)
                .map(BrokerKey::key)
                .filter(key -> file.entries().containsKey(key)
                        && Integer.parseInt(file.entries().get(key).value()) > 1)
                .map(key -> key + "=" + file.entries().get(key).value())
                .findFirst();
    }

    private static boolean isNew(StaticConfig config) {
        return !ClusterReader.isMetadata(config.metadataDir());
    }
}
