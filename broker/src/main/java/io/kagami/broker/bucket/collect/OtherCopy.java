package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Tells which records of a point another point has too. Equal topic IDs and offsets prove nothing, because a cluster that was recovered
 * from an earlier point uses the later offsets again. It does so in higher leader epochs, so two logs that share a batch share all before it.
 */
public final class OtherCopy {
    private final ObjectStore store;
    private final BucketReader reader;
    private final Point other;
    private final ClusterImage otherImage;
    /** Empty for a pin that has only heads. */
    private final Optional<ClusterImage> image;

    public OtherCopy(ObjectStore store, Point point, Point other) {
        this.store = store;
        this.reader = new BucketReader(store);
        this.other = other;
        this.otherImage = PointState.withoutSecrets(other);
        this.image = PointState.imageOf(point);
    }

    /** The partitions whose records up to that end offset the other point has, in objects that exist. */
    public Set<PartitionId> covered(Map<PartitionId, BucketHead> heads, ToLongFunction<BucketHead> end)
            throws BucketException {
        Map<PartitionId, BucketHead> copies = new HashMap<>();
        for (Map.Entry<PartitionId, BucketHead> head : heads.entrySet()) {
            BucketHead copy = other.heads().get(head.getKey());
            if (copy != null && covers(head.getKey(), copy, head.getValue(), end.applyAsLong(head.getValue()))) {
                copies.put(head.getKey(), copy);
            }
        }
        if (!copies.isEmpty()) {
            ObjectCheck.findMissing(
                    store,
                    other.key().prefix(),
                    Map.copyOf(copies),
                    fault -> copies.remove(fault.use().partition()));
        }
        return copies.keySet();
    }

    private boolean covers(PartitionId id, BucketHead copy, BucketHead head, long end) throws BucketException {
        boolean cleaned = copy.facts().compactedTo() > head.facts().compactedTo();
        if ((copy.startOffset() > head.startOffset() || cleaned) && !sharesHistory(id)) {
            return false;
        }
        if (copy.startOffset() >= end) {
            return true;
        }
        if (copy.endOffset() < end
                || copy.facts()
                        .lost()
                        .minus(head.facts().lost())
                        .within(head.startOffset(), end)
                        .any()) {
            return false;
        }
        if (cleaned && copy.facts().compactedTo() >= end) {
            return true;
        }
        try {
            return reader.lastBatchBelow(id, head, end).equals(reader.lastBatchBelow(id, copy, end));
        } catch (BucketException e) {
            e.requireLoss();
            return false;
        }
    }

    /**
     * What the other cluster's retention and compaction have removed is no loss, provided that it once had the same log. An independent mirror of
     * the same source has the same topic IDs, but may never have had the older records.
     */
    private boolean sharesHistory(PartitionId id) {
        return image.filter(own -> own.clusterId().equals(otherImage.clusterId())
                        || own.incidents().recoveryIndex() > 0
                        || otherImage.incidents().recoveryIndex() > 0)
                .flatMap(own -> own.topic(id.topicId()))
                .map(TopicImage::incarnation)
                .filter(created -> otherImage
                        .topic(id.topicId())
                        .filter(topic -> topic.incarnation() == created)
                        .isPresent())
                .isPresent();
    }
}
