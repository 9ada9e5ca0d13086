package io.kagami.mirror.move;

import io.kagami.protocol.ClusterTopics;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.security.MirrorLogin;
import io.netty.channel.EventLoopGroup;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

/** The source or the target of a move. */
final class Side implements AutoCloseable {
    private static final long ELECTION_MS = 3_000;

    private final String role;
    private final MoveRequest.Client client;
    private final String servers;
    private final Wire wire;
    private String clusterId;

    /** @param option the one that names the cluster */
    Side(String role, String option, MoveRequest.Client client, EventLoopGroup io) {
        this.role = role;
        this.client = client;
        this.servers = client.servers();
        this.wire = new Wire(new NettyClusterClient(client.options(), io), client.options(), option);
    }

    Wire wire() {
        return wire;
    }

    MirrorLogin login() {
        return client.login();
    }

    /** Asks the cluster for its ID. */
    void identify() {
        try {
            clusterId = wire.metadata(List.of()).clusterId();
        } catch (Refused e) {
            throw new Refused("The " + role + " cannot be used. " + e.getMessage(), e);
        }
        if (clusterId == null) {
            throw new Refused(
                    "The " + role + " at " + servers + " reports no cluster ID, so it is too old for a move.");
        }
    }

    /** For a cluster that need not respond. */
    void assume(Route.Cluster stored) {
        clusterId = stored.id();
    }

    Route.Cluster cluster() {
        return new Route.Cluster(clusterId, servers, client.file());
    }

    /** @param topics null for all */
    ClusterMetadata metadata(Collection<String> topics) {
        ClusterMetadata metadata = wire.metadata(topics);
        if (!clusterId.equals(metadata.clusterId())) {
            throw new Refused("Another cluster than the " + role + " now responds at " + servers + ".");
        }
        return metadata;
    }

    /** Those of the topics that exist. */
    ClusterMetadata existing(Collection<String> topics) {
        return only(metadata(topics), name -> true);
    }

    static ClusterMetadata only(ClusterMetadata all, Predicate<String> wanted) {
        Map<String, ClusterMetadata.Topic> topics = new TreeMap<>(all.topics());
        topics.values().removeIf(topic -> topic.partitions().isEmpty() || !wanted.test(topic.name()));
        return new ClusterMetadata(all.clusterId(), all.controllerId(), all.nodes(), topics, all.reliableEpochs());
    }

    static boolean isUserTopic(ClusterMetadata.Topic topic) {
        return !topic.internal() && !ClusterTopics.contains(topic.name());
    }

    ClusterMetadata userTopics() {
        ClusterMetadata all = metadata(null);
        return only(all, name -> isUserTopic(all.topics().get(name)));
    }

    /** By topic and partition. */
    Map<String, List<Long>> offsets(ClusterMetadata metadata, OffsetQuery query) {
        return byTopic(offsets(metadata, Offsets.leaders(metadata).keySet(), query));
    }

    /** It outwaits an election, and otherwise throws unless every leader responds. */
    Map<TopicPartition, Long> offsets(ClusterMetadata metadata, Set<TopicPartition> partitions, OffsetQuery query) {
        Map<TopicPartition, Integer> leaders = Offsets.leaders(metadata);
        leaders.keySet().retainAll(partitions);
        long beganMs = Pauses.nowMs();
        while (true) {
            try {
                return new Offsets(wire).require(leaders, query);
            } catch (Refused e) {
                if (Pauses.nowMs() - beganMs >= ELECTION_MS) {
                    throw e;
                }
                Pauses.pause(ELECTION_MS / 10);
                Offsets.leaders(existing(metadata.topics().keySet())).forEach(leaders::replace);
            }
        }
    }

    static Map<String, List<Long>> byTopic(Map<TopicPartition, Long> offsets) {
        return offsets.keySet().stream()
                .sorted(Comparator.comparingInt(TopicPartition::partition))
                .collect(Collectors.groupingBy(
                        TopicPartition::topic, Collectors.mapping(offsets::get, Collectors.toList())));
    }

    /** Clusters that run one container image have the same ID, but neither an address nor a topic ID in common. */
    static boolean isSameCluster(ClusterMetadata one, ClusterMetadata other) {
        Set<Uuid> ids = one.topics().values().stream()
                .map(ClusterMetadata.Topic::topicId)
                .collect(Collectors.toSet());
        return one.clusterId().equals(other.clusterId())
                && (!Collections.disjoint(one.nodes().values(), other.nodes().values())
                        || other.topics().values().stream()
                                .anyMatch(topic ->
                                        !topic.topicId().equals(Uuid.ZERO_UUID) && ids.contains(topic.topicId())));
    }

    /** How many brokers know the topic, whose creation or deletion reaches them one by one. */
    long brokersWith(String topic) {
        return metadata(List.of()).nodes().keySet().stream()
                .filter(broker -> wire.call(broker, MetadataCalls.withOperations(List.of(topic))).topics().stream()
                        .anyMatch(row -> !row.partitions().isEmpty()))
                .count();
    }

    int anyBroker() {
        return wire.client().lastMetadata().nodes().keySet().iterator().next();
    }

    boolean supports(ApiKeys api) {
        return wire.version(anyBroker(), api.id).isPresent();
    }

    boolean isKagami() {
        return wire.version(anyBroker(), PrivateApi.DESCRIBE_CLUSTER_MIRRORS.key())
                .isPresent();
    }

    /** The configs with which a mirror reaches this cluster, and no other. Values may be secrets. */
    Map<String, String> mirrorConfigs() {
        Map<String, String> configs = new TreeMap<>(login().mirrorConfig());
        configs.put("bootstrap.servers", servers);
        configs.put("source.cluster.id", clusterId);
        configs.put(
                "request.timeout.ms",
                Long.toString(client.options().requestTimeout().toMillis()));
        return configs;
    }

    @Override
    public void close() {
        wire.close();
    }
}
