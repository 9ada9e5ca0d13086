package io.kagami.broker.mirror.core;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.LastPosition;
import java.util.List;

/** Which records of {@code __mirror_state} still belong to a topic. The others are ignored and deleted. */
public final class StoredKeys {
    private StoredKeys() {}

    public static boolean isCurrent(ClusterImage image, StoreKey key) {
        if (key instanceof StoreKey.OfLagClock of) {
            return image.mirrors().containsKey(of.mirror());
        }
        if (key instanceof StoreKey.OfFailover of) {
            return image.mirrors().containsKey(of.mirror());
        }
        TopicImage topic = image.topic(key.topicId()).orElse(null);
        if (topic == null || key.partition() >= topic.partitions()) {
            return false;
        }
        if (key instanceof StoreKey.OfSynced of) {
            return of.incarnation() == topic.incarnation() && of.mirror().equals(topic.mirror());
        }
        if (key instanceof StoreKey.OfLag of) {
            return of.incarnation() == topic.incarnation() && of.mirror().equals(topic.mirror());
        }
        if (key instanceof StoreKey.OfCuts of) {
            return of.incarnation() == topic.incarnation();
        }
        return !(key instanceof StoreKey.OfState of)
                || (of.incarnation() == topic.incarnation() && of.mirror().equals(topic.mirror()));
    }

    /** A position that is older than the topic belongs to an earlier one with the same id. */
    public static boolean isCurrent(ClusterImage image, StoreKey.OfPosition key, LastPosition position) {
        return isCurrent(image, key)
                && position.stopId() >= image.topic(key.topicId()).orElseThrow().incarnation();
    }

    /** Whether a topic was deleted or has left its mirror, so that records may have become obsolete. */
    public static boolean anyEnded(List<TopicChange> changes) {
        return changes.stream().anyMatch(change -> change.deletes() || leavesMirror(change));
    }

    private static boolean leavesMirror(TopicChange change) {
        return change.before() != null
                && change.before().mirror() != null
                && !change.before().mirror().equals(change.after().mirror());
    }
}
