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
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What a cluster must observe while its bucket has the only copy of some records. */
public final class OnlyCopy {
    private static final int SAMPLES = 20;

    private OnlyCopy() {}

    /** Why a broker must not have this {@code bucket.url}, which is empty if it is unset. */
    public static Optional<Notice> refuses(ClusterImage image, String url) {
        BucketState bucket = image.bucket();
        return !bucket.url().equals(url) && bucket.onlyCopy()
                ? Optional.of(StatusCode.BUCKET_HAS_ONLY_COPY.of(
                        "url", bucket.url(), "topics", topics(image, bucket.heads())))
                : Optional.empty();
    }

    /** Names the topics with offloaded records. Without any, only pins can have the only copy. */
    public static String topics(ClusterImage image, Map<PartitionId, BucketHead> heads) {
        if (offloaded(heads).isEmpty()) {
            return "the salvage files with pins named " + Points.keptPinName("*");
        }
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

    /** Whether a pin under one of the cluster's prefixes keeps the records of a salvage or a handover. */
    static boolean hasPins(ObjectStore store, ClusterImage image) throws BucketException {
        return new Points(store)
                .pins().stream()
                        .anyMatch(pin -> pin.name().startsWith(Points.keptPinName(""))
                                && pin.point().prefix().startsWith(image.clusterId() + "."));
    }

    /** By storing this object, an operator confirms that an empty bucket is the right one. */
    static String emptiedMarker(ClusterImage image) {
        return image.clusterId() + ".emptied";
    }

    /** Whether the store is the one that the heads describe, and not a bare mount point or another server's bucket of the same name. */
    static boolean isIn(ObjectStore store, ClusterImage image) throws BucketException {
        List<ObjectKey> samples = offloaded(image.bucket().heads()).values().stream()
                .limit(SAMPLES)
                .map(BucketHead::chunks)
                .map(chunks -> chunks.pages().isEmpty()
                        ? chunks.recent().get(0).object().key()
                        : chunks.pages().get(0).copies().get(0))
                .toList();
        Points points = new Points(store);
        for (String prefix : samples.stream().map(ObjectKey::prefix).distinct().toList()) {
            if (!points.list(prefix).isEmpty()) {
                return true;
            }
        }
        for (String key : Stream.concat(samples.stream().map(ObjectKey::path), Stream.of(emptiedMarker(image)))
                .toList()) {
            try {
                store.read(key, 0, ByteBuffer.allocate(1));
                return true;
            } catch (BucketException e) {
                // An empty marker counts as damaged.
                if (e.requireLoss().kind() != BucketException.Kind.MISSING) {
                    return true;
                }
            }
        }
        return hasPins(store, image)
                || !points.pinsNamed(Points.inheritedPinName(image.bucket().prefix()))
                        .isEmpty();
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
                e.requireLoss();
                continue;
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
