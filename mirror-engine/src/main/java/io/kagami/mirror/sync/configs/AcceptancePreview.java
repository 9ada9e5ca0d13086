package io.kagami.mirror.sync.configs;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.sync.configs.core.DestinationConfigs;
import io.kagami.mirror.sync.configs.core.RetentionRules;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Finds what {@code recover --accept-config} removes, and changes nothing. Used on the mirror's loop only. */
public record AcceptancePreview(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, ConfigSync sync) {
    private static final int TOPICS_IN_FLIGHT = 2;
    /** The command must respond in time even with many large topics, or a silent source. */
    private static final long TIMEOUT_MS = 10_000;

    /** Completes with a notice for each topic that holds anything. It never fails. */
    public CompletableFuture<Map<String, Notice>> of(List<String> topics) {
        long deadlineMs = mirror.executor().elapsedMs() + TIMEOUT_MS;
        Map<String, Notice> counted = new HashMap<>();
        Notice late =
                StatusCode.ACCEPT_NOT_COUNTED.of("the count took too long; check the source, or select fewer topics");
        CompletableFuture<List<Void>> all = sync.sourceConfigs()
                .read(topics)
                .thenCompose(found -> mirror.flow()
                        .each(
                                topics.stream().filter(this::isHeld).toList(),
                                TOPICS_IN_FLIGHT,
                                name -> mirror.cluster()
                                        .topic(name)
                                        .filter(topic -> mirror.executor().elapsedMs() < deadlineMs)
                                        .map(topic -> count(topic).thenAccept(notice -> counted.put(name, notice)))
                                        .orElseGet(() -> completedFuture(null))));
        return mirror.flow()
                .within(TIMEOUT_MS, all, List.of())
                .thenApply(done -> topics.stream()
                        .filter(this::isHeld)
                        .collect(Collectors.toMap(topic -> topic, topic -> counted.getOrDefault(topic, late))));
    }

    private boolean isHeld(String topic) {
        return sync.held(topic, mirror.isRestoring(topic)).any();
    }

    private CompletableFuture<Notice> count(LocalTopic topic) {
        if (!mirror.cluster().supports(Feature.LAST_COPY)) {
            return completedFuture(StatusCode.ACCEPT_NOT_COUNTED.of("a node runs an earlier release"));
        }
        return Stages.map(
                removals(topic),
                count -> (count.exact() ? StatusCode.ACCEPT_REMOVES : StatusCode.ACCEPT_REMOVES_AT_MOST)
                        .of(count.records()),
                failure -> StatusCode.ACCEPT_NOT_COUNTED.of(Texts.reason(failure)));
    }

    private CompletableFuture<RemovalCount> removals(LocalTopic topic) {
        return cleaning(topic)
                .thenCompose(cleaning -> leaders.countRemovals(cleaning.sourceStarts(), cleaning.configs()));
    }

    /**
     * What removes a topic's records once its hold has ended.
     *
     * @param sourceStarts in the order of the partitions, the log start offsets that it would follow
     */
    public record Cleaning(Map<MirrorPartition, Long> sourceStarts, Map<String, String> configs) {}

    /** By the last read of the source's configs. It fails if the source does. */
    public CompletableFuture<Cleaning> cleaning(LocalTopic topic) {
        DestinationConfigs current =
                mirror.destinationConfigs(mirror.cluster().configs().overrides(topic.name()));
        DestinationConfigs accepted = sync.sourceConfigs()
                .last(topic.name())
                .map(last -> current.synced(last, true))
                .orElse(current);
        List<MirrorPartition> ids = mirror.partitionsOf(topic);
        return EndOffsets.readStarts(source, SourceKey.of(List.of(topic))).thenCompose(starts -> {
            Map<MirrorPartition, Long> followed = new LinkedHashMap<>();
            for (MirrorPartition id : ids) {
                EndOffsets.End start = starts.get(SourceKey.of(topic, id.partition()));
                if (start.error() != null) {
                    return CompletableFuture.failedFuture(new IOException(start.error()));
                }
                long copyStart = sync.sourceConfigs()
                        .startOffsets(topic.name())
                        .leftOut(id.partition())
                        .endOffset();
                followed.put(
                        id,
                        RetentionRules.hasOwnRetention(accepted) || start.offset() <= copyStart ? 0 : start.offset());
            }
            return completedFuture(new Cleaning(followed, RetentionRules.cleaningValues(accepted)));
        });
    }
}
