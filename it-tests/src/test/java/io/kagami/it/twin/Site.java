package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** A cluster that has the topics before or after their move. Its nodes are numbered from 1. */
interface Site extends AutoCloseable {
    Duration PATIENCE = Duration.ofMinutes(2);
    Duration DEFAULT_RETENTION = Duration.ofDays(7);

    /** Unless the site has {@link Ability#SMALL_SEGMENTS}. */
    int SEGMENT_BYTES_MIN = 1 << 20;

    /** Retention and the cleaner run often, a follower fetches whole segments, and a share consumer joins at once. */
    Map<String, String> EAGER = Map.ofEntries(
            Map.entry("log.retention.ms", Long.toString(DEFAULT_RETENTION.toMillis())),
            Map.entry("log.retention.check.interval.ms", "500"),
            Map.entry("log.cleaner.backoff.ms", "300"),
            Map.entry("log.cleaner.dedupe.buffer.size", "4194304"),
            Map.entry("replica.fetch.max.bytes", "10485760"),
            Map.entry("auto.create.topics.enable", "false"),
            Map.entry("auto.leader.rebalance.enable", "false"),
            Map.entry("offsets.topic.num.partitions", "2"),
            Map.entry("transaction.state.log.num.partitions", "2"),
            Map.entry("group.share.min.heartbeat.interval.ms", "500"),
            Map.entry("group.share.heartbeat.interval.ms", "500"));

    String bootstrap();

    /** Closed with the site. */
    Admin admin();

    int brokers();

    Set<Ability> abilities();

    Path data(int node);

    void stop(int node);

    /** Removes every partition of a stopped node. */
    void wipe(int node) throws IOException;

    void start(int node);

    @Override
    void close();

    default Set<String> topics() {
        return Fill.get(admin().listTopics().names());
    }

    default Map<String, TopicDescription> describe(Collection<String> topics) {
        return Fill.get(admin().describeTopics(topics).allTopicNames());
    }

    default Map<TopicPartition, Long> offsets(
            List<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        Fill.get(admin().listOffsets(
                                partitions.stream()
                                        .collect(Collectors.toMap(partition -> partition, partition -> spec)),
                                new ListOffsetsOptions(isolation))
                        .all())
                .forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    default Map<TopicPartition, Long> starts(List<TopicPartition> partitions) {
        return offsets(partitions, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
    }

    default Map<TopicPartition, Long> ends(List<TopicPartition> partitions) {
        return offsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED);
    }

    default Map<TopicPartition, Long> stableEnds(List<TopicPartition> partitions) {
        return offsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
    }

    default void awaitStable(TopicPartition partition) {
        Eventually.within(PATIENCE).until(() -> stableEnds(List.of(partition)).equals(ends(List.of(partition))));
    }

    default Map<String, Config> configs(Collection<String> topics) {
        Map<String, Config> configs = new HashMap<>();
        Fill.get(admin().describeConfigs(topics.stream().map(Site::resource).toList())
                        .all())
                .forEach((resource, config) -> configs.put(resource.name(), config));
        return configs;
    }

    static Map<String, String> overrides(Config config) {
        return config.entries().stream()
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    /** Replaces all overrides of each topic, and waits until they are in effect. */
    default void configure(Map<String, Map<String, String>> wanted) {
        Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
        configs(wanted.keySet()).forEach((topic, config) -> {
            Map<String, String> values = new HashMap<>(wanted.get(topic));
            overrides(config).keySet().forEach(key -> values.putIfAbsent(key, null));
            changes.put(
                    resource(topic),
                    values.entrySet().stream()
                            .map(value -> new AlterConfigOp(
                                    new ConfigEntry(value.getKey(), value.getValue()),
                                    value.getValue() == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET))
                            .toList());
        });
        changes.values().removeIf(Collection::isEmpty);
        Fill.get(admin().incrementalAlterConfigs(changes).all());
        Eventually.succeeds(
                PATIENCE,
                () -> configs(wanted.keySet())
                        .forEach(
                                (topic, config) -> assertThat(overrides(config)).isEqualTo(wanted.get(topic))));
    }

    default void delete(List<String> topics) {
        Fill.get(admin().deleteTopics(topics).all());
        Eventually.succeeds(PATIENCE, () -> assertThat(topics()).noneMatch(topics::contains));
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }
}
