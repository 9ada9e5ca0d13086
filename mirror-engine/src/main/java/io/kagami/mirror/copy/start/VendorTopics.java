package io.kagami.mirror.copy.start;

import io.kagami.mirror.Texts;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The topics of other vendors that {@code topics.exclude} gets wrong. Adding them to its default would pause them in stored mirrors. */
public final class VendorTopics {
    /** They name what is known to be internal, because ksqlDB keeps its queries and state under _confluent-ksql-. */
    private static final List<String> INTERNAL_PATTERNS = List.of(
            "_confluent-(command|controlcenter|license|link|metadata|metrics|monitoring|quotas|secrets|telemetry|tier).*",
            "_confluent_.*",
            "_redpanda.*");

    private static final TopicSelector INTERNAL = TopicSelector.of(INTERNAL_PATTERNS, List.of());
    private static final String CONNECT_OFFSETS = "__amazon_msk_connect_offsets";

    static final Notice ADVICE = StatusCode.VENDOR_TOPICS.of(
            "patterns", TopicSelector.EXCLUDE_DEFAULT + "," + String.join(",", INTERNAL_PATTERNS));

    private VendorTopics() {}

    /** An explicit exclude list ends the advice. */
    static boolean isInternal(MirrorConfig config, String topic) {
        return !config.filters().containsKey(MirrorKey.TOPICS_EXCLUDE)
                && INTERNAL.under(config.prefix()).includes(topic);
    }

    /** Names the offsets topics of MSK Connect that only look internal. An earlier pattern that excludes them ends the warning. */
    public static Optional<Notice> excludedOffsets(MirrorConfig config, Collection<String> topics) {
        List<String> excluded = topics.stream()
                .filter(topic -> topic.startsWith(CONNECT_OFFSETS)
                        && TopicSelector.UNDERSCORED.equals(config.exclude().excludedBy(topic)))
                .sorted()
                .toList();
        // With a prefix, no filter can select them.
        return excluded.isEmpty() || !config.prefix().isEmpty()
                ? Optional.empty()
                : Optional.of(StatusCode.CONNECT_OFFSETS_EXCLUDED.of("topics", Texts.some(excluded)));
    }
}
