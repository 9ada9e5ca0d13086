package io.kagami.protocol.use;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Recognizes the internal topics of Kafka Streams. Kafka neither marks them nor records their application, and the application may override all their
 * configs. Only their names are fixed, so Kafka's own reset tool goes by these too.
 */
public final class StreamsTopics {
    public static final String CHANGELOG_SUFFIX = "-changelog";

    /** A foreign-key join has two repartition topics. They have the join's name if it has one, and otherwise a number. */
    private static final Pattern REPARTITION = Pattern.compile(".+-(repartition"
            + "|subscription-(registration|response)-topic"
            + "|KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\\d+-topic)");

    private StreamsTopics() {}

    public static boolean isChangelog(String topic) {
        return topic.endsWith(CHANGELOG_SUFFIX);
    }

    /** Kafka Streams purges such a topic after it has read it. Use {@link #isRepartitionOf} where the topic's groups are known. */
    public static boolean isRepartition(String topic) {
        return REPARTITION.matcher(topic).matches();
    }

    /** The longest of the known application IDs that begins the name of an internal topic. */
    public static Optional<String> application(String topic, Predicate<String> known) {
        if (isChangelog(topic) || isRepartition(topic)) {
            for (int end = topic.lastIndexOf('-'); end >= 0; end = topic.lastIndexOf('-', end - 1)) {
                if (known.test(topic.substring(0, end))) {
                    return Optional.of(topic.substring(0, end));
                }
            }
        }
        return Optional.empty();
    }

    /** The application ID is both the ID of the group and the prefix of its internal topics. */
    public static boolean isRepartitionOf(String group, String topic) {
        return topic.startsWith(group + "-") && isRepartition(topic);
    }
}
