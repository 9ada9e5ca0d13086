package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.TopicListing;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Finds the source's topics and partitions that the mirror should have, and that a tracker lacks. Used on the mirror's loop only. */
final class UndiscoveredTopics {
    /** The cost of a response grows with its partitions, so a large source is not read in every round. */
    private static final long PAUSE_MS_PER_PARTITION = 10;

    private static final long PAUSE_MAX_MS = 10_000;
    private static final int NAMES_MAX = 100;

    private final MirrorContext mirror;
    private final SourceCluster source;
    /** The source's partition counts, by name. */
    private final Map<String, Integer> counts = new TreeMap<>();

    private long requestedAtMs = Long.MIN_VALUE;
    private long pauseMs;

    UndiscoveredTopics(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /** @param needed otherwise, a read only shows whether the topics that were found still exist */
    boolean isDue(boolean needed) {
        return (needed || !counts.isEmpty())
                && mirror.executor().elapsedMs() >= requestedAtMs + (needed ? pauseMs : PAUSE_MAX_MS);
    }

    CompletableFuture<Void> read() {
        long nowMs = mirror.executor().elapsedMs();
        return TopicListing.read(mirror, source, CutScope.mirrored(mirror))
                .thenAccept(listing -> onListing(listing, nowMs));
    }

    private void onListing(TopicListing listing, long atMs) {
        if (atMs < requestedAtMs) {
            return;
        }
        requestedAtMs = atMs;
        pauseMs = listing.extent() == TopicListing.Extent.INCOMPLETE ? PAUSE_MAX_MS : 0;
        counts.clear();
        for (String name : SourceCluster.userTopics(listing.metadata())) {
            int partitions = listing.metadata().topics().get(name).partitions().size();
            pauseMs = Math.min(pauseMs + PAUSE_MS_PER_PARTITION * partitions, PAUSE_MAX_MS);
            if (mirror.covers(name)) {
                counts.put(name, partitions);
            }
        }
    }

    /** Forgets the topics that the tracker has in full, and returns the first of the others. A recreated topic is one of those. */
    List<String> retainMissing(List<LocalTopic> tracked) {
        for (LocalTopic topic : tracked) {
            counts.computeIfPresent(
                    topic.name(),
                    (name, count) -> count <= topic.partitions() && source.same(SourceKey.of(topic, 0)) ? null : count);
        }
        return counts.keySet().stream().limit(NAMES_MAX).toList();
    }
}
