package io.kagami.mirror.kept.core;

import java.util.List;
import java.util.Set;

/**
 * What one survey has found.
 *
 * @param unknownTopics those whose logs may have other items, because a leader or the source has not responded
 * @param hasAllFiles whether every node has listed its files
 * @param sourceResponds false also if there was no reason to ask
 * @param topics the number of mirrored topics
 * @param logBytes of one replica of those
 */
public record Inventory(
        List<Item> items,
        Set<String> unknownTopics,
        boolean hasAllFiles,
        boolean sourceResponds,
        int topics,
        long logBytes) {

    /** Whether the survey would have found an item with this ID. */
    public boolean covers(String id) {
        return Item.isSaved(id)
                ? hasAllFiles || Item.keptIdOf(id).isPresent()
                : !unknownTopics.contains(Item.topicOf(id));
    }
}
