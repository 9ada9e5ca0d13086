package io.kagami.it.twin;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * The generated properties of one topic.
 *
 * @param number of the topic in its run
 * @param seed decides the records and the offsets of the groups
 * @param batches of each partition's history
 * @param batchRecords the most that such a batch has
 * @param configs the topic's overrides in the end, but for {@code retention.bytes}
 */
record Recipe(
        int number,
        long seed,
        String name,
        int partitions,
        int batches,
        int batchRecords,
        String codec,
        Clock clock,
        Transactions transactions,
        Gaps gaps,
        Start start,
        SizeLimit sizeLimit,
        Set<Trait> traits,
        Map<String, String> configs) {

    /** The timestamps of the records. */
    enum Clock {
        NOW,
        HOURLY,
        DAILY,
        /** Hourly, in a random order. */
        SHUFFLED,
        FUTURE,
        NONE,
        /** Every other batch has none. */
        SOME,
        APPEND;

        /** The time between two batches of the past, or zero. */
        Duration step() {
            return switch (this) {
                case DAILY -> Duration.ofDays(1);
                case HOURLY, SHUFFLED -> Duration.ofHours(1);
                default -> Duration.ZERO;
            };
        }
    }

    enum Transactions {
        NONE,
        COMMITTED,
        SOME_ABORTED,
        /** One aborted transaction has many records that compress well. */
        LARGE_ABORT
    }

    /** The records that the cleaner has removed. */
    enum Gaps {
        NONE,
        FEW,
        MANY
    }

    /** The log start offset. */
    enum Start {
        ZERO,
        /** Anywhere in the first half of the history, mostly inside a batch. */
        INSIDE,
        /** Behind many deleted records. */
        FAR
    }

    /** How {@code retention.bytes} relates to the largest partition. */
    enum SizeLimit {
        NONE,
        ROOMY,
        TIGHT,
        /** Retention has deleted the first segment. */
        REACHED
    }

    enum Trait {
        /** Partition 0 ends with several segments of unique keys. */
        BULK,
        /** One record exceeds Kafka's default message size. */
        LARGE_RECORD,
        /** The active segment of a compacted topic has records that replace others. */
        UPDATES,
        /** {@code segment.ms} is set after the records were written. */
        LATE_ROLL_TIME,
        CONSUMER_GROUP,
        SHARE_GROUP,
        /** An ACL denies a user to read it. */
        DENY,
        /** The destination has that ACL in advance. */
        DENY_PREPARED,
        /** The destination has an empty topic of this name, with another retention. */
        PREPARED,
        /** It continues the topic of an earlier recipe. Only its {@link #UPDATES} replace the records of that one. */
        SEQUEL,
        /** Its retention deletes all records of that earlier recipe. */
        EXPIRES_PAST
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }

    Recipe without(Trait trait) {
        Set<Trait> others = traits.stream().filter(each -> each != trait).collect(Collectors.toSet());
        return new Recipe(
                number,
                seed,
                name,
                partitions,
                batches,
                batchRecords,
                codec,
                clock,
                transactions,
                gaps,
                start,
                sizeLimit,
                others,
                configs);
    }

    boolean isCompacted() {
        return configs.getOrDefault("cleanup.policy", "").contains("compact");
    }

    /** Whether the site cannot have the topic's {@code segment.bytes}, and must take its minimum. */
    boolean needsLargerSegments(Site site) {
        return !site.abilities().contains(Ability.SMALL_SEGMENTS)
                && configs.containsKey("segment.bytes")
                && Integer.parseInt(configs.get("segment.bytes")) < Site.SEGMENT_BYTES_MIN;
    }

    boolean isTiered() {
        return configs.containsKey("remote.storage.enable");
    }

    List<TopicPartition> topicPartitions() {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(name, partition))
                .toList();
    }

    String consumerGroup() {
        return "readers-" + number;
    }

    String shareGroup() {
        return "workers-" + number;
    }

    static List<String> names(List<Recipe> recipes) {
        return recipes.stream().map(Recipe::name).toList();
    }

    static List<TopicPartition> partitionsOf(List<Recipe> recipes) {
        return recipes.stream()
                .flatMap(recipe -> recipe.topicPartitions().stream())
                .toList();
    }

    static List<Recipe> with(Trait trait, List<Recipe> recipes) {
        return recipes.stream().filter(recipe -> recipe.has(trait)).toList();
    }
}
