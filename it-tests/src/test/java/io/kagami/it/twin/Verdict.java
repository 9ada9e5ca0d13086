package io.kagami.it.twin;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** All differences and refusals of a run. */
final class Verdict {
    enum Kind {
        /** A command has failed for a topic that it had accepted. */
        FAILED,
        /** The recipe gives no reason for the code of a refusal. */
        FALSE_REFUSAL,
        /** The destination's topic was changed before a refusal. */
        LATE_REFUSAL,
        /** The command does not name a difference that is allowed. */
        UNANNOUNCED,
        MISSING,
        PARTITIONS,
        START,
        /** The old cluster has lost records that only the new one had deleted. */
        HISTORY,
        END,
        RECORDS,
        MARKERS,
        SEARCH,
        GROUP,
        SHARE_GROUP,
        SHARE_POLL,
        BYSTANDER,
        CONFIG,
        REPLICAS_IN_SYNC,
        RIGHTS
    }

    private final Map<String, Set<String>> differences = new TreeMap<>();
    private final Map<String, Set<String>> refusedByCode = new TreeMap<>();

    synchronized void differs(Kind kind, String topic, String text) {
        differences.computeIfAbsent(topic, unused -> new TreeSet<>()).add(kind + ": " + text);
    }

    void differs(Kind kind, TopicPartition partition, String text) {
        differs(kind, partition.topic(), "partition " + partition.partition() + ": " + text);
    }

    <T> void compare(Kind kind, TopicPartition partition, T expected, T actual) {
        if (!expected.equals(actual)) {
            differs(kind, partition, actual + " instead of " + expected);
        }
    }

    synchronized void refused(String topic, String code) {
        refusedByCode.computeIfAbsent(code, unused -> new TreeSet<>()).add(topic);
    }

    synchronized Map<String, Integer> refusals() {
        Map<String, Integer> counts = new TreeMap<>();
        refusedByCode.forEach((code, topics) -> counts.put(code, topics.size()));
        return counts;
    }

    /** A paragraph for each topic that differs. */
    synchronized List<String> report(List<Recipe> recipes) {
        return recipes.stream()
                .filter(recipe -> differences.containsKey(recipe.name()))
                .map(recipe -> differences.get(recipe.name()).stream()
                        .collect(Collectors.joining("\n    ", recipe + "\n    ", "\n")))
                .toList();
    }
}
