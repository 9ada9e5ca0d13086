package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The source's end offsets as a failover begins. A partition that has caught up can still have producers, so they are read twice.
 *
 * @param latest by partition; without those that the source has not reported
 * @param still the topics whose partitions all had the same end offsets both times
 */
record StillEnds(Map<PartitionName, Long> latest, Set<String> still) {
    private static final StillEnds UNKNOWN = new StillEnds(Map.of(), Set.of());
    private static final long STILL_MS = 500;
    private static final long RESPONSE_MS = 1_000;

    /**
     * Never fails, and does not wait for a source that is known to be down. Used on the mirror's loop only.
     *
     * @param watched whether it matters if the topic is still
     */
    static CompletableFuture<StillEnds> read(
            MirrorContext mirror, SourceCluster source, List<LocalTopic> topics, Predicate<LocalTopic> watched) {
        if (!source.isReachable() || source.isWrongCluster()) {
            return CompletableFuture.completedFuture(UNKNOWN);
        }
        List<LocalTopic> again = topics.stream().filter(watched).toList();
        return ends(mirror, source, topics)
                .thenCompose(first -> first.isEmpty() || again.isEmpty()
                        ? CompletableFuture.completedFuture(new StillEnds(first, Set.of()))
                        : mirror.flow()
                                .delay(STILL_MS)
                                .thenCompose(later -> ends(mirror, source, again))
                                .thenApply(second -> compare(mirror, again, first, second)));
    }

    private static CompletableFuture<Map<PartitionName, Long>> ends(
            MirrorContext mirror, SourceCluster source, List<LocalTopic> topics) {
        Stream<PartitionName> partitions = topics.stream()
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .map(MirrorPartition::at);
        return mirror.flow().within(RESPONSE_MS, EndOffsets.known(mirror, source, partitions), Map.of());
    }

    private static StillEnds compare(
            MirrorContext mirror,
            List<LocalTopic> topics,
            Map<PartitionName, Long> first,
            Map<PartitionName, Long> second) {
        Map<PartitionName, Long> latest = new HashMap<>(first);
        second.forEach((at, end) -> latest.merge(at, end, Math::max));
        return new StillEnds(
                latest,
                topics.stream()
                        .filter(topic -> mirror.partitionsOf(topic).stream()
                                .map(MirrorPartition::at)
                                .allMatch(at ->
                                        first.containsKey(at) && first.get(at).equals(second.get(at))))
                        .map(LocalTopic::name)
                        .collect(Collectors.toSet()));
    }
}
