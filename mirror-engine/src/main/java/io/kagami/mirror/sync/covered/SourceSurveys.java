package io.kagami.mirror.sync.covered;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.sync.core.SourceSurvey;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.UnusableListing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/** Reads the source's topics, and then the end offsets of all partitions that the mirror has or is going to copy. Used on the mirror's loop only. */
record SourceSurveys(MirrorContext mirror, SourceCluster source) {
    /** Completes with {@link SourceSurvey#FAILED} without the source's metadata, which {@link SourceCluster} reports itself. */
    CompletableFuture<SourceSurvey> read(List<LocalTopic> topics, long atMs) {
        return Stages.of(result -> request(topics, mirror.config().includesPatterns(), atMs, result));
    }

    private void request(List<LocalTopic> topics, boolean listed, long atMs, CompletableFuture<SourceSurvey> result) {
        Set<String> names = new TreeSet<>(mirror.config().includedNames());
        topics.forEach(topic -> names.add(topic.name()));
        source.metadata(
                listed ? null : names, metadata -> readEnds(topics, metadata, listed, atMs, result), failure -> {
                    if (listed && failure instanceof UnusableListing) {
                        request(topics, false, atMs, result);
                    } else {
                        result.complete(SourceSurvey.FAILED);
                    }
                });
    }

    private void readEnds(
            List<LocalTopic> topics,
            ClusterMetadata metadata,
            boolean listed,
            long atMs,
            CompletableFuture<SourceSurvey> result) {
        Map<String, LocalTopic> local = topics.stream().collect(Collectors.toMap(LocalTopic::name, topic -> topic));
        Map<String, Integer> counts = new HashMap<>();
        List<SourceKey> keys = new ArrayList<>(SourceKey.of(topics));
        for (ClusterMetadata.Topic found : metadata.topics().values()) {
            LocalTopic copy = local.get(found.name());
            if (found.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
                    || (copy != null && !source.same(SourceKey.of(copy, 0)))) {
                counts.put(found.name(), 0);
            } else if (found.errorCode() != Errors.NONE.code()) {
                counts.put(found.name(), SourceSurvey.UNKNOWN_COUNT);
            } else {
                counts.put(found.name(), found.partitions().size());
                if (copy != null || (!found.internal() && mirror.covers(found.name()))) {
                    IntStream.range(
                                    copy == null ? 0 : copy.partitions(),
                                    found.partitions().size())
                            .forEach(partition -> keys.add(new SourceKey(found.name(), found.topicId(), partition)));
                }
            }
        }
        EndOffsets.read(source, keys, read -> {
            Map<PartitionName, Long> ends = new HashMap<>();
            read.forEach((key, end) -> ends.put(new PartitionName(key.topic(), key.partition()), end.offset()));
            result.complete(new SourceSurvey(atMs, listed, counts, ends));
        });
    }
}
