package io.kagami.mirror.move;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Batches;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.records.RecordBatches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/** Reads the configs and sizes of the source's topics, and samples their logs. */
final class TopicSurvey {
    private static final int SAMPLE_BYTES = 128 << 10;

    /** Samples in all, unless each partition has only the minimum. */
    private static final int SAMPLES = 128;

    private static final int PER_PARTITION_MIN = 2;
    private static final int PER_PARTITION_MAX = 16;
    private static final int TOPICS_AT_ONCE = 500;
    private static final long ELECTION_MS = 10_000;

    private final Side source;
    private final Wire wire;
    private final Consumer<Finding> refusals;
    private final Set<String> unreadable = new TreeSet<>();

    TopicSurvey(Side source, Consumer<Finding> refusals) {
        this.source = source;
        this.wire = source.wire();
        this.refusals = refusals;
    }

    /**
     * Omits the topics that it refuses.
     *
     * @param copyStarts see {@link CopyStarts}
     * @param patient whether it waits for an election, because nothing repeats the plan
     */
    List<SourceTopic> read(ClusterMetadata metadata, Map<String, List<Long>> copyStarts, boolean patient) {
        Offsets offsets = new Offsets(wire);
        Map<TopicPartition, Long> starts = offsets.starts(metadata);
        Map<TopicPartition, Long> ends = offsets.ends(metadata);
        Set<TopicPartition> all = Offsets.leaders(metadata).keySet();
        BooleanSupplier complete =
                () -> starts.keySet().containsAll(all) && ends.keySet().containsAll(all);
        if (patient && !complete.getAsBoolean()) {
            Pauses.until(ELECTION_MS, () -> {
                ClusterMetadata now = source.existing(metadata.topics().keySet());
                starts.putAll(offsets.starts(now));
                ends.putAll(offsets.ends(now));
                return complete.getAsBoolean();
            });
        }
        Map<TopicPartition, Long> bytes = offsets.bytes(metadata);
        Map<TopicPartition, LogSample> samples = new HashMap<>();
        ends.forEach((partition, end) -> {
            if (starts.containsKey(partition)) {
                long start = Math.max(starts.get(partition), CopyStarts.of(copyStarts, partition));
                samples.put(
                        partition,
                        new LogSample(
                                start, end, start > starts.get(partition) ? -1 : bytes.getOrDefault(partition, -1L)));
            }
        });
        sample(metadata, samples);
        List<SourceTopic> topics = new ArrayList<>();
        for (List<String> names : Batches.split(List.copyOf(metadata.topics().keySet()), TOPICS_AT_ONCE)) {
            var configs = wire.call(source.anyBroker(), ConfigCalls.describe(ConfigCalls.TOPIC, names, null));
            Map<String, Integer> replicas = replicas(source, names);
            for (String name : names) {
                List<LogSample> partitions = IntStream.range(
                                0, metadata.topics().get(name).partitions().size())
                        .mapToObj(number -> samples.get(new TopicPartition(name, number)))
                        .toList();
                Result<List<ConfigEntry>> config = configs.get(name);
                Optional<Finding> refusal = refusal(name, config, partitions);
                refusal.ifPresentOrElse(
                        refusals,
                        () -> topics.add(new SourceTopic(
                                name,
                                replicas.getOrDefault(name, 1),
                                ConfigEntry.values(config.value()),
                                ConfigEntry.topicOverrides(config.value()),
                                partitions)));
            }
        }
        return topics;
    }

    private Optional<Finding> refusal(String topic, Result<List<ConfigEntry>> configs, List<LogSample> partitions) {
        List<String> denied = new ArrayList<>(unreadable.contains(topic) ? List.of("READ") : List.of());
        if (configs.error() == Errors.TOPIC_AUTHORIZATION_FAILED) {
            denied.add("DESCRIBE_CONFIGS");
        }
        if (!denied.isEmpty()) {
            return Optional.of(Code.SOURCE_DENIES.of(
                    topic,
                    "the source denies " + String.join(" and ", denied)
                            + " on the topic. Allow that to the move's principal there"));
        } else if (!configs.ok()) {
            return Optional.of(
                    Code.ERROR.of(topic, "the source does not return the topic's configs: " + configs.reason()));
        }
        return partitions.stream().anyMatch(Objects::isNull)
                ? Optional.of(Code.ERROR.of(topic, "a partition has no leader on the source"))
                : Optional.empty();
    }

    /** A reassignment adds replicas to some partitions. */
    static Map<String, Integer> replicas(Side side, List<String> names) {
        Map<String, Integer> replicas = new HashMap<>();
        for (var topic : side.wire()
                .call(side.anyBroker(), MetadataCalls.withReplicas(names))
                .topics()) {
            topic.partitions()
                    .forEach(row ->
                            replicas.merge(topic.name(), row.replicaNodes().size(), Math::min));
        }
        return replicas;
    }

    /** The first round includes empty partitions, because it also finds the missing ACLs. */
    private void sample(ClusterMetadata metadata, Map<TopicPartition, LogSample> samples) {
        long filled =
                samples.values().stream().filter(sample -> !sample.isComplete()).count();
        int rounds = (int) Math.max(PER_PARTITION_MIN, Math.min(PER_PARTITION_MAX, SAMPLES / Math.max(1, filled)));
        SampleReader reader = new SampleReader(wire, metadata);
        for (int left = rounds; left > 0; left--) {
            int samplesLeft = left;
            Map<TopicPartition, Long> offsets = new HashMap<>();
            samples.forEach((partition, sample) -> {
                if (samplesLeft == rounds || !sample.isComplete()) {
                    offsets.put(partition, sample.next());
                }
            });
            reader.read(
                    offsets,
                    SAMPLE_BYTES,
                    (partition, data) -> take(partition.topic(), data, samples.get(partition), samplesLeft));
        }
    }

    /** Returns whether the partition needs no further fetch in this round. */
    private boolean take(String topic, PartitionData data, LogSample sample, int samplesLeft) {
        if (data.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
            unreadable.add(topic);
        }
        if (data.errorCode() != 0 || sample.isComplete()) {
            return true;
        }
        List<BatchView> batches = RecordBatches.of(RecordBatches.bytes(data.records()));
        sample.add(
                batches,
                new CommitFilter(Objects.requireNonNullElse(data.abortedTransactions(), List.of())),
                samplesLeft);
        return !batches.isEmpty();
    }
}
