package io.kagami.broker.metadata.core;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Topics in which the broker keeps what it knows itself. Whoever makes them, and however, they must serve it: those of the coordinators are
 * compacted always, because a log that is deleted by age takes committed offsets and transactional ids along. Pure.
 */
public final class OwnTopics {
    /** Kafka's own key for tests, which may go below the smallest {@code segment.bytes}. */
    public static final String INTERNAL_SEGMENT_BYTES = "internal.segment.bytes";

    /** Beyond these the topic of a coordinator would not be compacted in time, or had more files than can be open. */
    private static final Map<String, Range> BOUNDS = Map.of(
            TopicConfig.SEGMENT_BYTES_CONFIG, new Range("16777216", "2147483647"),
            TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, new Range("0", "60000"),
            TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG, new Range("0", "0.9"),
            TopicConfig.FILE_DELETE_DELAY_MS_CONFIG, new Range("0", "60000"));

    private record Range(String min, String max) {
        /** The value itself when it is within; it was checked to be a number. */
        String nearest(String value) {
            double number = Double.parseDouble(value.trim());
            return number < Double.parseDouble(min) ? min : number <= Double.parseDouble(max) ? value : max;
        }
    }

    public static final String MIRROR_STATE = "__mirror_state";
    public static final String MIRROR_LEDGER = "__mirror_ledger";

    private static final String METADATA = "__cluster_metadata";
    private static final String MIRROR_PREFIX = "__mirror_";

    static final String KEPT_PREFIX = MIRROR_PREFIX + "kept_";

    private OwnTopics() {}

    /** The hidden topic of a {@linkplain KeptLogs kept range}. */
    public static boolean isKept(String name) {
        return name.startsWith(KEPT_PREFIX);
    }

    /** The own topics on which the broker depends. That of a kept range has an application's records instead, and can be as large. */
    public static boolean holdsState(String name) {
        return contains(name) && !isKept(name);
    }

    /** Names that nobody but the broker may use. */
    public static boolean reserved(String name) {
        return name.equals(METADATA) || name.startsWith(MIRROR_PREFIX);
    }

    /** Topics that clients do not write to. */
    public static boolean contains(String name) {
        return reserved(name) || Topic.isInternal(name);
    }

    /** Committed offsets, or transactional ids: clients may make these topics, with any number of partitions. */
    public static boolean ofCoordinator(String name) {
        return name.equals(Topic.GROUP_METADATA_TOPIC_NAME) || name.equals(Topic.TRANSACTION_STATE_TOPIC_NAME);
    }

    /** The overrides that hold of those that were set. */
    static Map<String, String> settings(String topic, Map<String, String> overrides) {
        if (!ofCoordinator(topic)) {
            return overrides;
        }
        Map<String, String> held = bounded(overrides);
        held.remove(INTERNAL_SEGMENT_BYTES);
        if (!keepsAll(held.get(TopicConfig.CLEANUP_POLICY_CONFIG))) {
            held.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT);
        }
        return Map.copyOf(held);
    }

    /** What holds for the topic where it has no overrides, of what was set for all topics of the broker. */
    public static Map<String, String> defaults(String topic, Map<String, String> ofBroker) {
        return ofCoordinator(topic) ? bounded(ofBroker) : ofBroker;
    }

    private static Map<String, String> bounded(Map<String, String> configs) {
        Map<String, String> bounded = new HashMap<>(configs);
        BOUNDS.forEach((key, range) -> bounded.computeIfPresent(key, (k, value) -> range.nearest(value)));
        return bounded;
    }

    /** Why these overrides may not be set; what is not among them is not asked about. */
    public static Optional<Refusal> refusal(String topic, Map<String, String> overrides) {
        if (!ofCoordinator(topic)) {
            return Optional.empty();
        }
        if (overrides.get(INTERNAL_SEGMENT_BYTES) != null) {
            return Optional.of(Refusal.of(
                    Errors.INVALID_CONFIG,
                    "Topic '" + topic + "' holds what the coordinators know: it does not take " + INTERNAL_SEGMENT_BYTES
                            + ", which can begin a file with each record."));
        }
        for (Map.Entry<String, Range> bound : new TreeMap<>(BOUNDS).entrySet()) {
            String value = overrides.get(bound.getKey());
            Range range = bound.getValue();
            if (value != null && !range.nearest(value).equals(value)) {
                return Optional.of(Refusal.of(
                        Errors.INVALID_CONFIG,
                        "Topic '" + topic
                                + "' holds what the coordinators know, compacted in time and in few files: its "
                                + bound.getKey() + " is between " + range.min + " and " + range.max + ", not " + value
                                + "."));
            }
        }
        String policy = overrides.get(TopicConfig.CLEANUP_POLICY_CONFIG);
        if (policy == null || keepsAll(policy)) {
            return Optional.empty();
        }
        return Optional.of(Refusal.of(
                Errors.INVALID_CONFIG,
                "Topic '" + topic + "' holds what the coordinators know: its cleanup.policy is compact, not '" + policy
                        + "'."));
    }

    private static boolean keepsAll(String policy) {
        return policy != null
                && Arrays.stream(policy.split(",", -1))
                        .map(String::strip)
                        .distinct()
                        .toList()
                        .equals(List.of(TopicConfig.CLEANUP_POLICY_COMPACT));
    }
}
