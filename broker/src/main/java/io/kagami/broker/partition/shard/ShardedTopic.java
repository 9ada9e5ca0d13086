package io.kagami.broker.partition.shard;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The topic of a coordinator and the shards of the partitions that this broker leads, found by key. Thread-safe, nothing blocks. */
public final class ShardedTopic<H extends ShardRuntime<?, ?>> {
    private static final Logger LOG = LoggerFactory.getLogger(ShardedTopic.class);

    /** Makes the shard for one tenure. */
    public interface Maker<H> {
        H make(Partition partition, int tenure);
    }

    private final Cluster cluster;
    private final Partitions partitions;
    private final String name;
    private final InternalTopic topic;
    private final Maker<H> maker;
    private final Map<Integer, H> hosts = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /** @param wanted when the topic is not there yet; one that is there is taken as it is */
    public ShardedTopic(Cluster cluster, Partitions partitions, String name, CoordinatorTopic wanted, Maker<H> maker) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.name = name;
        this.topic =
                new InternalTopic(cluster, name, wanted.partitions(), wanted.replicationFactor(), wanted.configs());
        this.maker = maker;
    }

    /** Creates the topic unless it exists. */
    public CompletionStage<Void> ensure() {
        return topic.ensure();
    }

    /** The partition that holds this key; empty while there is no such topic. */
    public Optional<PartitionImage> partitionImage(String key) {
        return Optional.ofNullable(cluster.image().topics().get(name))
                .map(topic -> topic.partition(CoordinatorTopic.partitionOf(key, topic.partitions())));
    }

    /** The broker that coordinates this key, or {@link PartitionImage#NO_LEADER}. */
    public int leaderOf(String key) {
        return partitionImage(key)
                .map(partition -> partition.ledBy(cluster.nodeId()) ? cluster.nodeId() : partition.leader())
                .orElse(PartitionImage.NO_LEADER);
    }

    /** @throws ShardUnavailable NOT_COORDINATOR when there is none, also before the topic was ever needed */
    public H hostOf(String key) {
        int partition = partitionOf(key);
        return (partition < 0 ? Optional.<H>empty() : host(partition))
                .orElseThrow(() -> new ShardUnavailable(
                        Errors.NOT_COORDINATOR, "this broker does not lead that partition of " + name));
    }

    /** -1 while there is no such topic. */
    public int partitionOf(String key) {
        int count = topic.partitions();
        return count == 0 ? -1 : CoordinatorTopic.partitionOf(key, count);
    }

    /** Empty unless this broker leads the partition. Starts or unloads its shard if the leadership has changed. */
    public Optional<H> host(int partition) {
        H known = hosts.get(partition);
        Partition leader = partitions.get(name, partition).orElse(null);
        boolean unchanged = known == null ? leader == null : known.serves(leader);
        return Optional.ofNullable(unchanged ? known : hosts.compute(partition, this::replace));
    }

    /** The hosts of all partitions that this broker leads. */
    public List<H> all() {
        List<H> list = new ArrayList<>();
        int count = topic.partitions();
        for (int i = 0; i < count; i++) {
            host(i).ifPresent(list::add);
        }
        return list;
    }

    /** Those that run. */
    public Collection<H> open() {
        return hosts.values();
    }

    public Map<TopicPartition, ShardSize> sizes() {
        Map<TopicPartition, ShardSize> sizes = new HashMap<>();
        hosts.forEach((number, host) -> sizes.put(new TopicPartition(name, number), host.size()));
        return sizes;
    }

    /** Of partitions that cannot be read, a sentence each. */
    public List<String> troubles() {
        return open().stream().flatMap(host -> host.trouble().stream()).sorted().toList();
    }

    /** From now on a shard loads when this broker becomes its leader, so that timers and markers resume without a request. */
    public void follow() {
        cluster.listen((before, after) -> {
            if (!Objects.equals(before.topics().get(name), after.topics().get(name))) {
                openAll();
            }
        });
    }

    public void openAll() {
        try {
            hosts.keySet().forEach(this::host); // also of a topic that was deleted
            all();
        } catch (RuntimeException e) {
            // the periodic task must not end; requests meet the same trouble and show it to the client
            LOG.atWarn().setCause(e).log("Coordinator shards could not be opened");
        }
    }

    /** Every tenure gets a new host, and so does a partition that was deleted and made again. */
    private H replace(int number, H known) {
        Partition leader = partitions.get(name, number).orElse(null);
        if (known != null && known.serves(leader)) {
            return known;
        }
        if (known != null) {
            known.close();
        }
        int tenure = leader == null || closed ? Partition.NOT_LEADER : leader.tenure();
        if (tenure == Partition.NOT_LEADER) {
            return null;
        }
        H fresh = maker.make(leader, tenure);
        fresh.start();
        return fresh;
    }

    public void close() {
        closed = true;
        hosts.values().forEach(ShardRuntime::close);
    }
}
