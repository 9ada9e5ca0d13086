package io.kagami.broker.metadata.core;

import java.util.ArrayList;
import java.util.List;

/**
 * A topic name whose image differs between two cluster images.
 *
 * @param before null if the topic is new
 * @param after null if the topic was deleted
 */
public record TopicChange(TopicImage before, TopicImage after) {
    /** In no particular order. For two states of one metadata log, the cost follows the size of the change rather than the number of topics. */
    public static List<TopicChange> between(ClusterImage before, ClusterImage after) {
        List<TopicChange> changes = new ArrayList<>();
        ChunkedMap.forEachChange(before.topics(), after.topics(), (old, now) -> changes.add(new TopicChange(old, now)));
        return changes;
    }

    /** The topics that are gone. A node that catches up from a snapshot can see a deletion and a creation under the same name in one step. */
    public static List<TopicImage> deleted(ClusterImage before, ClusterImage after) {
        return between(before, after).stream()
                .filter(TopicChange::deletes)
                .map(TopicChange::before)
                .toList();
    }

    public boolean deletes() {
        return before != null
                && (after == null || !after.id().equals(before.id()) || after.incarnation() != before.incarnation());
    }
}
