package io.kagami.mirror.sync.configs;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.loop.Windows;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.sync.configs.core.DestinationConfigs;
import io.kagami.mirror.sync.configs.core.RetentionRules;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Finds what {@code recover --accept-config} removes, and changes nothing. Used on the mirror's loop only. */
public record AcceptancePreview(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, ConfigSync sync) {
    private static final int TOPICS_IN_FLIGHT = 2;
    /** The command must respond in time even with many large topics, or a silent source. */
    private static final long TIMEOUT_MS = 10_000;

    /** Completes with a notice for each topic that holds anything. It never fails. */
    public CompletableFuture<Map<String, Notice>> of(List<String> topics) {
        CompletableFuture<Map<String, Notice>> result = new CompletableFuture<>();
        Map<String, Notice> counted = new HashMap<>();
        Notice late =
                StatusCode.ACCEPT_NOT_COUNTED.of("the count took too long; check the source, or select fewer topics");
        Runnable finish = () -> result.complete(topics.stream()
                .filter(this::isHeld)
                .collect(Collectors.toMap(topic -> topic, topic -> counted.getOrDefault(topic, late))));
        MirrorExecutor.Cancel timer = mirror.executor().after(TIMEOUT_MS, finish);
        sync.sourceConfigs()
                .read(
                        topics,
                        found -> Windows.run(
                                topics.stream().filter(this::isHeld).toList(),
                                TOPICS_IN_FLIGHT,
                                (name, next) -> mirror.cluster()
                                        .topic(name)
                                        .filter(topic -> !result.isDone())
                                        .ifPresentOrElse(
                                                topic -> count(topic, notice -> {
                                                    counted.put(name, notice);
                                                    next.run();
                                                }),
                                                next),
                                () -> {
                                    timer.cancel();
                                    finish.run();
                                }));
        return result;
    }

    private boolean isHeld(String topic) {
        return sync.held(topic, mirror.isRestoring(topic)).any();
    }

    private void count(LocalTopic topic, Consumer<Notice> then) {
        Consumer<String> failed = reason -> then.accept(StatusCode.ACCEPT_NOT_COUNTED.of(reason));
        if (!mirror.cluster().supports(Feature.LAST_COPY)) {
            failed.accept("a node runs an earlier release");
            return;
        }
        DestinationConfigs current =
                mirror.destinationConfigs(mirror.cluster().configs().overrides(topic.name()));
        DestinationConfigs accepted = sync.sourceConfigs()
                .last(topic.name())
                .map(last -> current.synced(last, true))
                .orElse(current);
        List<MirrorPartition> ids = mirror.partitionsOf(topic);
        EndOffsets.readStarts(
                source,
                ids.stream().map(id -> SourceKey.of(topic, id.partition())).toList(),
                starts -> {
                    Map<MirrorPartition, Long> followed = new LinkedHashMap<>();
                    for (MirrorPartition id : ids) {
                        EndOffsets.End start = starts.get(SourceKey.of(topic, id.partition()));
                        if (start.error() != null) {
                            failed.accept(start.error());
                            return;
                        }
                        long copyStart = sync.sourceConfigs()
                                .startOffsets(topic.name())
                                .leftOut(id.partition())
                                .endOffset();
                        followed.put(
                                id,
                                RetentionRules.hasOwnRetention(accepted) || start.offset() <= copyStart
                                        ? 0
                                        : start.offset());
                    }
                    leaders.countRemovals(
                            followed,
                            RetentionRules.cleaningValues(accepted),
                            count -> then.accept(
                                    (count.exact() ? StatusCode.ACCEPT_REMOVES : StatusCode.ACCEPT_REMOVES_AT_MOST)
                                            .of(count.records())),
                            failed);
                });
    }
}
