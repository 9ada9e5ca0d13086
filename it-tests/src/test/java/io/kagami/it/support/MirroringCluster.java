package io.kagami.it.support;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRecords;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.PrivateApi;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.MetadataResponseData;

/**
 * Three nodes whose mirror topics have three replicas and min.insync.replicas=2. Methods with a {@code via} parameter contact only that node,
 * so they also work while another node is paused. One thread at a time.
 */
public final class MirroringCluster implements AutoCloseable {
    private static final String STATE_TOPIC = "__mirror_state";

    private final KagamiCluster nodes;

    public MirroringCluster(String name, Map<String, String> config) {
        this(name, config, Checkout.distribution());
    }

    public MirroringCluster(String name, Map<String, String> config, Path distribution) {
        Map<String, String> all = new HashMap<>(config);
        all.put("default.replication.factor", "3");
        all.put("min.insync.replicas", "2");
        all.put("auto.leader.rebalance.enable", "false");
        nodes = KagamiCluster.start(name, 3, all, distribution);
    }

    public KagamiCluster nodes() {
        return nodes;
    }

    public KagamiProcess node(int id) {
        return nodes.node(id);
    }

    public String bootstrap() {
        return nodes.bootstrap();
    }

    public List<Integer> others(int id) {
        return nodes.ids().stream().filter(other -> other != id).toList();
    }

    public <T> T ask(int via, Function<Operator, T> request) {
        try (Operator operator = new Operator(node(via))) {
            return request.apply(operator);
        }
    }

    /** Runs a command that must succeed for every topic. */
    public void command(int via, PrivateApi command, String mirror, String topics) {
        try (Operator operator = new Operator(node(via))) {
            operator.done(command, mirror, topics);
        }
    }

    /** Creates the mirror through one node, starts the topics through another, and waits until all their partitions are mirroring. */
    public void mirror(String mirror, SourceKafka source, List<String> topics, String... configs) {
        nodes.awaitBrokers();
        node(1).createMirror(mirror, source.bootstrap(), configs);
        command(2, PrivateApi.START_MIRROR_TOPICS, mirror, String.join(",", topics));
        topics.forEach(topic -> awaitState(3, mirror, topic, "MIRRORING"));
        nodes.awaitInSync();
    }

    public List<MirrorPartitionDescription> describe(int via, String mirror, String topic) {
        return ask(via, operator -> operator.partitions(mirror, topic));
    }

    public void awaitState(int via, String mirror, String topic, String state) {
        Eventually.succeeds(SOON, () -> assertThat(describe(via, mirror, topic))
                .isNotEmpty()
                .allSatisfy(partition ->
                        assertThat(partition.state()).as("%s", partition).isEqualTo(state)));
    }

    public void configure(String topic, String key, String value) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        Fill.get(nodes.admin()
                .incrementalAlterConfigs(Map.of(resource, List.of(set)))
                .all());
    }

    private MetadataResponseData metadata(int via, String topic) {
        try (RawKafka kafka = new RawKafka(node(via).bootstrap())) {
            return kafka.metadata(topic);
        }
    }

    public int leader(int via, TopicPartition partition) {
        return metadata(via, partition.topic()).topics().find(partition.topic()).partitions().stream()
                .filter(each -> each.partitionIndex() == partition.partition())
                .findFirst()
                .orElseThrow()
                .leaderId();
    }

    public void awaitFenced(int via, int id) {
        Eventually.succeeds(
                SOON, () -> assertThat(metadata(via, STATE_TOPIC).brokers().find(id))
                        .as("broker %d in the metadata of node %d", id, via)
                        .isNull());
    }

    /** Requires that all nodes run. */
    public void makeLeader(TopicPartition partition, int id) {
        List<Integer> replicas = new ArrayList<>(List.of(id));
        replicas.addAll(others(id));
        Fill.get(nodes.admin()
                .alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(replicas))))
                .all());
        Eventually.succeeds(SOON, () -> {
            if (leader(id, partition) != id) {
                Fill.get(nodes.admin()
                        .electLeaders(ElectionType.PREFERRED, Set.of(partition))
                        .all());
            }
            assertThat(nodes.ids()).allSatisfy(via -> assertThat(leader(via, partition))
                    .as("leader of %s according to node %d", partition, via)
                    .isEqualTo(id));
        });
    }

    /** Requires that all nodes run. */
    public void makeCoordinator(String mirror, int id) {
        int shards = nodes.partitions(STATE_TOPIC).size();
        makeLeader(new TopicPartition(STATE_TOPIC, Math.floorMod(mirror.hashCode(), shards)), id);
    }

    /** Starts the nodes that are down, and waits until all replicas are in sync. */
    public void heal() {
        nodes.start();
        nodes.awaitBrokers();
        nodes.awaitInSync();
    }

    /** Waits until the leaders serve the source's batches, and all replicas hold the same bytes as their leader. */
    public void assertIdenticalTo(SourceKafka source, List<String> topics) {
        Eventually.succeeds(
                SOON,
                () -> topics.forEach(topic -> RawComparer.assertIdentical(source.bootstrap(), bootstrap(), topic)));
        nodes.assertReplicasIdentical();
    }

    /** The values of the committed records in {@code __mirror_state} whose keys match, including superseded ones but no tombstones. */
    public List<byte[]> stateRecords(int via, Predicate<StoreKey> keys) {
        List<byte[]> values = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(node(via).bootstrap(), Map.of("fetch.max.wait.ms", 50))) {
            List<TopicPartition> shards = consumer.partitionsFor(STATE_TOPIC).stream()
                    .map(shard -> new TopicPartition(STATE_TOPIC, shard.partition()))
                    .toList();
            consumer.assign(shards);
            Map<TopicPartition, Long> ends = consumer.endOffsets(shards);
            Eventually.within(SOON).pollInSameThread().until(() -> {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                    if (record.value() != null && keys.test(StoreRecords.key(record.key()))) {
                        values.add(record.value());
                    }
                }
                return shards.stream().allMatch(shard -> consumer.position(shard) >= ends.get(shard));
            });
        }
        return values;
    }

    @Override
    public void close() {
        nodes.close();
    }
}
