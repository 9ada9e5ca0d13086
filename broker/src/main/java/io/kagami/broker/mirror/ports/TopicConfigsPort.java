package io.kagami.broker.mirror.ports;

import io.kagami.broker.config.TieringRules;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorReplacement;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorsApplied;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.CleaningGate;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.log.LogOptions;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.ports.LocalConfigs;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;

/** Thread-safe. */
final class TopicConfigsPort implements LocalConfigs {
    private final Cluster cluster;
    private final Supplier<Map<String, String>> topicDefaults;
    private final PartitionTable partitions;
    private final CleaningGate cleaning;
    private final TieringRules tiering;

    /** Consecutive topics of a sync usually have equal configs. */
    private volatile Parsed lastCleaning;

    private record Parsed(Map<String, String> configs, LogOptions options) {}

    TopicConfigsPort(
            Cluster cluster,
            Supplier<Map<String, String>> topicDefaults,
            PartitionTable partitions,
            TieringRules tiering) {
        this.tiering = tiering;
        this.cluster = cluster;
        this.topicDefaults = topicDefaults;
        this.partitions = partitions;
        this.cleaning = partitions.cleaning();
    }

    @Override
    public String problem(String key, String value) {
        return TopicConfigs.problem(Map.of(key, value))
                .or(() -> key.equals(Offloading.ENABLE) && Offloading.isTrue(value)
                        ? tiering.unavailable()
                        : Optional.empty())
                .orElse(null);
    }

    @Override
    public Collection<String> names() {
        return TopicConfigs.names();
    }

    @Override
    public String defaultValue(String key) {
        if (key.equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)) {
            int minIsr = cluster.image()
                    .defaultMinIsr(cluster.image().brokers().all().size());
            return topicDefaults.get().getOrDefault(key, Integer.toString(minIsr));
        }
        return TopicConfigs.known(key) ? TopicConfigs.value(key, Map.of(), topicDefaults.get()) : null;
    }

    @Override
    public Map<String, String> overrides(String topic) {
        TopicImage existing = cluster.image().topics().get(topic);
        return existing == null ? Map.of() : existing.configs();
    }

    @Override
    public CompletionStage<Void> alter(String topic, Map<String, String> changes) {
        TopicImage existing = cluster.image().topics().get(topic);
        if (existing == null) {
            return ClusterMetadataPort.unknown(topic);
        }
        return cluster.propose(new TopicConfigChanged(existing.id(), changes)).thenApply(image -> null);
    }

    @Override
    public CompletionStage<Void> updateMirror(String mirror, String key, UnaryOperator<String> update) {
        MirrorSpec before = cluster.image().mirrors().get(mirror);
        if (before == null) {
            return CompletableFuture.completedFuture(null);
        }
        Map<String, String> configs = new HashMap<>(before.configs());
        configs.compute(key, (same, stored) -> update.apply(stored));
        if (configs.equals(before.configs())) {
            return CompletableFuture.completedFuture(null);
        }
        MirrorReplacement replacement = new MirrorReplacement(mirror, MirrorReplacement.digest(before), configs);
        return cluster.propose(new MirrorsApplied(List.of(replacement)))
                .<Void>thenApply(image -> null)
                .exceptionallyCompose(
                        failure -> before.equals(cluster.image().mirrors().get(mirror))
                                ? CompletableFuture.failedFuture(failure)
                                : updateMirror(mirror, key, update));
    }

    @Override
    public void allowCleaning(String topic, Map<String, String> configs) {
        Parsed last = lastCleaning;
        Parsed parsed = last != null && last.configs().equals(configs)
                ? last
                : new Parsed(configs, TopicConfigs.logOptions(configs, Map.of()));
        lastCleaning = parsed;
        find(topic).ifPresent(local -> {
            cleaning.onCompared(local.id(), endOffsets(local));
            cleaning.allow(local.id(), parsed.options());
        });
    }

    private List<Long> endOffsets(TopicImage topic) {
        return IntStream.range(0, topic.partitions())
                .mapToObj(number -> partitions
                        .replica(topic.name(), number)
                        .filter(Partition::readable)
                        .map(replica -> replica.view().endOffset())
                        .orElse(0L))
                .toList();
    }

    @Override
    public void suspendCleaning(String topic) {
        find(topic).ifPresent(local -> cleaning.suspend(local.id()));
    }

    @Override
    public void hold(String mirror, Map<Uuid, List<CutHold>> holds) {
        partitions.hold(mirror, holds);
    }

    @Override
    public CutHold hold(MirrorPartition partition) {
        return cleaning.hold(cluster.image(), partition.topicId(), partition.partition());
    }

    private Optional<TopicImage> find(String topic) {
        return Optional.ofNullable(cluster.image().topics().get(topic));
    }
}
