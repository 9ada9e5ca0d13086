package io.kagami.broker.metadata.core;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/** Metadata that has no registered nodes, dynamic configs, ACLs or incidents. */
public interface TopicsOnlyImage extends ClusterImage {
    @Override
    default TopicIndex topicIndex() {
        TopicIndex index = TopicIndex.EMPTY;
        for (TopicImage topic : topics().values()) {
            index = index.updated(null, topic);
        }
        return index;
    }

    @Override
    default Map<String, Map<String, String>> brokerConfigs() {
        return Map.of();
    }

    @Override
    default Map<String, Map<String, String>> groupConfigs() {
        return Map.of();
    }

    @Override
    default Map<String, Map<String, String>> subscriptions() {
        return Map.of();
    }

    @Override
    default Optional<String> topicLike(String name) {
        String likeness = name.replace('.', '_');
        return topics().keySet().stream()
                .filter(other -> other.replace('.', '_').equals(likeness))
                .findFirst();
    }

    @Override
    default Map<Uuid, RetiredTopic> retired() {
        return Map.of();
    }

    @Override
    default SecurityState security() {
        return SecurityState.EMPTY;
    }

    @Override
    default Brokers brokers() {
        return Brokers.NONE;
    }

    @Override
    default Incidents incidents() {
        return Incidents.NONE;
    }
}
