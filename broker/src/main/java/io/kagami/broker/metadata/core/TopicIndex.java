package io.kagami.broker.metadata.core;

import io.kagami.broker.node.PartitionHeap;
import io.kagami.mirror.ports.KeptRange;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Counts and subsets of an image's topics that would otherwise need a scan of all partitions. It is derived from the topics and never stored.
 * Immutable once {@link #updated} has returned it.
 */
public final class TopicIndex {
    static final TopicIndex EMPTY = new TopicIndex();

    /** The key of partitions without an assignment, which belong to the only node. */
    static final int UNASSIGNED = Integer.MIN_VALUE;

    private ChunkedMap<String, ChunkedMap<String, TopicImage>> byMirror = ChunkedMap.empty();
    private ChunkedMap<String, Integer> formerSources = ChunkedMap.empty();
    private ChunkedMap<String, Integer> forwardingMirrors = ChunkedMap.empty();
    private ChunkedMap<String, Boolean> irregular = ChunkedMap.empty();
    private ChunkedMap<String, Boolean> unreplicated = ChunkedMap.empty();
    private ChunkedMap<Integer, Integer> replicas = ChunkedMap.empty();
    private ChunkedMap<Integer, Integer> preferred = ChunkedMap.empty();
    private ChunkedMap<PartitionId, ChunkedMap<String, KeptRange>> kept = ChunkedMap.empty();
    private MirroredPartitions mirrored = MirroredPartitions.NONE;
    private int partitions;

    private TopicIndex() {}

    int partitions() {
        return partitions;
    }

    Map<String, TopicImage> topicsOf(String mirror) {
        return byMirror.getOrDefault(mirror, ChunkedMap.empty());
    }

    public boolean hasForwardedTopic(String mirror) {
        return forwardingMirrors.containsKey(mirror);
    }

    /** The {@link TopicImage#formerSource}s of all topics. */
    public Set<String> formerSources() {
        return formerSources.keySet();
    }

    /** The number of partitions that are {@link PartitionImage#hostedBy} the broker. */
    public int replicasOn(int broker) {
        return replicas.getOrDefault(broker, 0) + preferred.getOrDefault(UNASSIGNED, 0);
    }

    /** The heap that all partitions take on the broker. */
    public PartitionHeap heapOn(int broker) {
        return PartitionHeap.of(partitions, replicasOn(broker)).plus(mirrored.bytesOn(broker));
    }

    /** The number of partitions that the broker would lead if no topic were {@link #irregular}. */
    public int preferredOn(int broker) {
        return preferred.getOrDefault(broker, 0) + preferred.getOrDefault(UNASSIGNED, 0);
    }

    /** The topics with a partition that is being reassigned, has a replica outside its ISR, or is not led by its preferred replica. */
    Set<String> irregular() {
        return irregular.keySet();
    }

    /** The topics with a partition whose replication factor is 1. */
    public Set<String> unreplicated() {
        return unreplicated.keySet();
    }

    public boolean hasKeptRanges() {
        return !kept.isEmpty();
    }

    /** All kept ranges, including the empty ones. */
    public List<KeptRange> keptRanges() {
        return kept.values().stream()
                .flatMap(ranges -> ranges.values().stream())
                .toList();
    }

    public Collection<KeptRange> keptRangesOf(PartitionId origin) {
        return kept.getOrDefault(origin, ChunkedMap.empty()).values();
    }

    private ChunkedMap<PartitionId, ChunkedMap<String, KeptRange>> keptAfter(TopicImage before, TopicImage after) {
        KeptRange range = KeptLogs.rangeOf(after == null ? before : after).orElse(null);
        if (range == null) {
            return kept;
        }
        PartitionId origin =
                new PartitionId(range.origin().topicId(), range.origin().partition());
        ChunkedMap<String, KeptRange> earlier = kept.getOrDefault(origin, ChunkedMap.empty());
        ChunkedMap<String, KeptRange> ranges =
                after == null ? earlier.without(range.name()) : earlier.with(range.name(), range);
        return ranges.isEmpty() ? kept.without(origin) : kept.with(origin, ranges);
    }

    /** Takes two images of one topic name. The first is null for a creation, the second for a deletion. */
    TopicIndex updated(TopicImage before, TopicImage after) {
        List<PartitionImage> old = before == null ? List.of() : before.partitionImages();
        List<PartitionImage> now = after == null ? List.of() : after.partitionImages();
        TopicIndex next = new TopicIndex();
        next.byMirror = byMirrorAfter(before, after);
        next.formerSources = counted(formerSources, before, after, TopicImage::formerSource);
        next.forwardingMirrors =
                counted(forwardingMirrors, before, after, topic -> topic.role().isForwarded() ? topic.mirror() : null);
        next.kept = keptAfter(before, after);
        next.partitions = partitions - old.size() + now.size();
        next.replicas = replicas;
        next.preferred = preferred;
        next.mirrored = mirrored.updated(before, after);
        for (int i = 0; i < Math.max(old.size(), now.size()); i++) {
            List<Integer> from = i < old.size() ? old.get(i).replicas() : null;
            List<Integer> to = i < now.size() ? now.get(i).replicas() : null;
            if (from == null || !from.equals(to)) {
                next.count(from, -1);
                next.count(to, 1);
            }
        }
        boolean anyIrregular = false;
        boolean anyUnreplicated = false;
        for (PartitionImage partition : now) {
            anyIrregular |= isIrregular(partition);
            anyUnreplicated |= partition.replicationFactor() == 1;
        }
        String name = after == null ? before.name() : after.name();
        next.irregular = anyIrregular ? irregular.with(name, true) : irregular.without(name);
        next.unreplicated = anyUnreplicated ? unreplicated.with(name, true) : unreplicated.without(name);
        return next;
    }

    /** @param name under which a topic counts, or null */
    private static ChunkedMap<String, Integer> counted(
            ChunkedMap<String, Integer> counts,
            TopicImage before,
            TopicImage after,
            Function<TopicImage, String> name) {
        return plus(
                plus(counts, before == null ? null : name.apply(before), -1),
                after == null ? null : name.apply(after),
                1);
    }

    private static ChunkedMap<String, Integer> plus(ChunkedMap<String, Integer> counts, String name, int change) {
        if (name == null) {
            return counts;
        }
        int count = counts.getOrDefault(name, 0) + change;
        return count == 0 ? counts.without(name) : counts.with(name, count);
    }

    private static boolean isIrregular(PartitionImage partition) {
        List<Integer> assigned = partition.replicas();
        return !assigned.isEmpty()
                && (partition.reassigning()
                        || partition.isr().size() < assigned.size()
                        || partition.leader() != assigned.get(0));
    }

    private void count(List<Integer> assigned, int change) {
        if (assigned != null) {
            int first = assigned.isEmpty() ? UNASSIGNED : assigned.get(0);
            preferred = preferred.with(first, preferred.getOrDefault(first, 0) + change);
            for (Integer broker : assigned) {
                replicas = replicas.with(broker, replicas.getOrDefault(broker, 0) + change);
            }
        }
    }

    private ChunkedMap<String, ChunkedMap<String, TopicImage>> byMirrorAfter(TopicImage before, TopicImage after) {
        String from = before == null ? null : before.mirror();
        String to = after == null ? null : after.mirror();
        ChunkedMap<String, ChunkedMap<String, TopicImage>> all = byMirror;
        if (from != null && !from.equals(to)) {
            ChunkedMap<String, TopicImage> rest = all.get(from).without(before.name());
            all = rest.isEmpty() ? all.without(from) : all.with(from, rest);
        }
        return to == null
                ? all
                : all.with(to, all.getOrDefault(to, ChunkedMap.empty()).with(after.name(), after));
    }
}
