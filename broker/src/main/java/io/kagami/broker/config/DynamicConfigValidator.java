package io.kagami.broker.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Validates dynamic broker config updates. Thread-safe. */
public interface DynamicConfigValidator {
    /** Bytes per second that all logs on their way to another data directory together may copy. */
    String MOVES_THROTTLE = "replica.alter.log.dirs.io.max.bytes.per.second";

    /** Bytes per second that a broker sends to throttled followers. */
    String LEADER_THROTTLE = "leader.replication.throttled.rate";

    /** Bytes per second that a broker fetches for its throttled replicas. */
    String FOLLOWER_THROTTLE = "follower.replication.throttled.rate";

    /** Rates that kafka-reassign-partitions sets and removes. As in Kafka, they are not keys of the server file. */
    List<String> THROTTLES = List.of(LEADER_THROTTLE, FOLLOWER_THROTTLE, MOVES_THROTTLE);

    /**
     * Why this may not be, as a sentence for the client; empty when it may.
     *
     * @param wanted all that would be changed of this broker, or of all brokers
     * @param together what would then be changed of this broker, by either
     */
    Optional<String> problem(Map<String, String> wanted, Map<String, String> together);

    /** Why this key may not get a new value. A value that an earlier release has stored for it stays, and blocks no other change. */
    default Optional<String> newValueProblem(String key) {
        return Optional.empty();
    }
}
