package io.kagami.broker.bucket.round;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.Texts;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;

/** What a cluster must observe while its bucket has the only copy of some records. */
public final class OnlyCopy {
    private OnlyCopy() {}

    /** Why a broker must not have this {@code bucket.url}, which is empty if it is unset. */
    public static Optional<Notice> refuses(ClusterImage image, String url) {
        BucketState bucket = image.bucket();
        return !bucket.url().equals(url) && bucket.hasOffloaded()
                ? Optional.of(StatusCode.BUCKET_HAS_ONLY_COPY.of(bucket.url(), topics(image, bucket.heads())))
                : Optional.empty();
    }

    /** Names the topics with offloaded records. */
    public static String topics(ClusterImage image, Map<PartitionId, BucketHead> heads) {
        return Texts.some(offloaded(heads).keySet().stream()
                .flatMap(id -> image.topic(id.topicId()).stream())
                .map(TopicImage::name)
                .distinct()
                .sorted()
                .toList());
    }

    static Map<PartitionId, BucketHead> offloaded(Map<PartitionId, BucketHead> heads) {
        Map<PartitionId, BucketHead> found = new TreeMap<>(heads);
        found.values().removeIf(head -> !head.isOffloaded());
        return found;
    }

    /** Whether the store has any object under the prefixes of the offloaded chunks. Another server's bucket of the same name has none. */
    static boolean isIn(ObjectStore store, BucketState bucket) throws BucketException {
        Set<String> prefixes = new TreeSet<>();
        for (BucketHead head : offloaded(bucket.heads()).values()) {
            head.chunks()
                    .pages()
                    .forEach(page -> prefixes.add(page.copies().get(0).prefix()));
            head.chunks()
                    .recent()
                    .forEach(chunk -> prefixes.add(chunk.object().key().prefix()));
        }
        AtomicBoolean found = new AtomicBoolean(prefixes.isEmpty());
        for (String prefix : prefixes) {
            store.list(ObjectKey.directory(prefix), "", entry -> {
                found.set(true);
                return false;
            });
        }
        return found.get();
    }

    /**
     * Metadata that was recovered from a lagging voter can lack chunks whose records a replica has evicted. They come from the newest point.
     *
     * @param evictedEnds the local start offsets that lie above the offloaded ends
     */
    static List<HeadUpdate> forgotten(ObjectStore store, ClusterImage image, Map<PartitionId, Long> evictedEnds)
            throws BucketException {
        Points points = new Points(store);
        List<PointKey> keys = points.list(image.bucket().prefix());
        List<HeadUpdate> updates = new ArrayList<>();
        for (int i = keys.size() - 1; i >= 0; i--) {
            Point newest;
            try {
                newest = points.read(keys.get(i));
            } catch (BucketException e) {
                if (e.isLoss()) {
                    continue;
                }
                throw e;
            }
            evictedEnds.forEach((id, end) -> {
                BucketHead known = image.bucket().head(id);
                BucketHead stored = newest.head(id).withOffloadedEnd(end).withRevision(known.revision());
                if (stored.offloadedEnd() > known.offloadedEnd()) {
                    image.partition(id)
                            .ifPresent(partition ->
                                    updates.add(new HeadUpdate(id, partition.leaderEpoch(), stored, image.index())));
                }
            });
            break;
        }
        return updates;
    }
}
