package io.kagami.broker.metadata.core;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The newest {@link ClusterState#RETIRED_MAX} deleted topics.
 *
 * @param evictionOrder what is left of the last sort, oldest first. It may name topics that were created again since.
 */
record RetiredTopics(ChunkedMap<Uuid, RetiredTopic> byId, List<Map.Entry<Uuid, RetiredTopic>> evictionOrder) {
    static final RetiredTopics NONE = of(Map.of());

    static RetiredTopics of(Map<Uuid, RetiredTopic> byId) {
        return new RetiredTopics(ChunkedMap.from(byId), List.of());
    }

    RetiredTopics with(Uuid id, RetiredTopic topic) {
        RetiredTopics kept = byId.size() < ClusterState.RETIRED_MAX ? this : withoutOldest();
        return new RetiredTopics(kept.byId.with(id, topic), kept.evictionOrder);
    }

    RetiredTopics without(Uuid id) {
        return new RetiredTopics(byId.without(id), evictionOrder);
    }

    private RetiredTopics withoutOldest() {
        for (int i = 0; i < evictionOrder.size(); i++) {
            Map.Entry<Uuid, RetiredTopic> oldest = evictionOrder.get(i);
            if (oldest.getValue().equals(byId.get(oldest.getKey()))) {
                return new RetiredTopics(
                        byId.without(oldest.getKey()), evictionOrder.subList(i + 1, evictionOrder.size()));
            }
        }
        List<Map.Entry<Uuid, RetiredTopic>> sorted = byId.entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> entry.getValue().index()))
                .toList();
        return new RetiredTopics(byId, sorted).withoutOldest();
    }
}
