package io.kagami.broker.bucket.round;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * With a fixed {@code cluster.id}, nodes that have lost all their directories form an empty cluster under the old ID. Its backup is then the newest
 * of that ID, but has none of the data.
 */
public final class LostCluster {
    private static final Logger LOG = LoggerFactory.getLogger(LostCluster.class);

    private LostCluster() {}

    /** The last point of an earlier backup of the image's cluster ID, if that has topics and the image does not continue its metadata. */
    public static Optional<PointKey> of(Points points, ClusterImage image) throws BucketException {
        List<PointKey> lastPoints = new ArrayList<>();
        for (String prefix : points.store().directories()) {
            if (prefix.startsWith(image.clusterId() + ".")
                    && !prefix.equals(image.bucket().prefix())) {
                points.list(prefix).stream()
                        .reduce((older, newer) -> newer)
                        .filter(last -> !image.bucket().isActive()
                                || last.timeMs() <= image.bucket().target().sinceMs())
                        .ifPresent(lastPoints::add);
            }
        }
        lastPoints.sort(Comparator.comparingLong(PointKey::timeMs).reversed());
        for (PointKey key : lastPoints) {
            if (isLost(points, key, image)) {
                return Optional.of(key);
            }
        }
        return Optional.empty();
    }

    /** An unreadable point must not keep the new backup from beginning, so it counts as lost. */
    private static boolean isLost(Points points, PointKey key, ClusterImage image) throws BucketException {
        try {
            ClusterImage old = PointState.withoutSecrets(points.read(key));
            return !continues(image, old) && !old.topics().keySet().stream().allMatch(OwnTopics::contains);
        } catch (BucketException e) {
            if (e.kind() != BucketException.Kind.UNSUPPORTED) {
                e.requireLoss();
            }
            LOG.debug("The point {} is unreadable", key.path(), e);
        } catch (IllegalStateException e) {
            LOG.debug("A later release has stored the point {}", key.path(), e);
        }
        return true;
    }

    /** Nodes can be replaced and topics deleted, so any shared random ID is proof. Mirror topics have their source's. */
    private static boolean continues(ClusterImage image, ClusterImage old) {
        return old.brokers().nodes().stream().anyMatch(node -> image.brokers()
                        .node(node.id())
                        .filter(now -> now.registration()
                                .directoryId()
                                .equals(node.registration().directoryId()))
                        .isPresent())
                || old.topics().values().stream()
                        .anyMatch(topic -> topic.mirror() == null
                                && image.topic(topic.id()).isPresent());
    }
}
