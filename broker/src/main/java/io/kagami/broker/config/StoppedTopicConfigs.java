package io.kagami.broker.config;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.sync.configs.core.SourcePolicy;
import io.kagami.protocol.status.Notice;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The rules for changing the configs of a topic that belongs to a mirror, but no longer follows its source. A null value in a change removes an override.
 *
 * @param defaults the broker's default for a topic config
 */
public record StoppedTopicConfigs(ClusterImage image, TopicImage topic, UnaryOperator<String> defaults) {
    private static final String POLICY = "cleanup.policy";

    /** The topic keeps its held records, unless the same request ends the hold. */
    public Optional<Notice> refusal(Map<String, String> changes) {
        DestinationConfigs after = after(changes);
        HeldRecords held = HeldRecords.marked(after);
        return held.any() && RetentionRules.removesMore(before(), after::value)
                ? Optional.of(held.afterStop())
                : Optional.empty();
    }

    /**
     * Adds what must be stored together with a client's changes.
     *
     * @param choosesPolicy whether the client has named the {@code cleanup.policy} that it wants
     */
    public Map<String, String> complete(Map<String, String> requested, boolean choosesPolicy) {
        Map<String, String> changes = new HashMap<>(requested);
        HeldRecords remaining = HeldRecords.marked(after(requested));
        if (choosesPolicy) {
            if (!remaining.any() && topic.configs().containsKey(RetentionRules.SOURCE_POLICY)) {
                changes.put(RetentionRules.SOURCE_POLICY, null);
            }
        } else if (HeldRecords.marked(before()).minus(remaining).any()) {
            changes.putAll(onRelease());
        }
        // With the synced retention and compaction, a restore can undo just a client's change.
        if (!topic.configs().containsKey(RetentionRules.ACCEPTED)
                && changes.keySet().stream().anyMatch(RetentionRules.CLEANING_KEYS::contains)) {
            changes.put(RetentionRules.ACCEPTED, RetentionRules.encodeAccepted(before()::value));
        }
        return changes;
    }

    /** The changes without which the end of the topic's hold would start a policy that the source has dropped. */
    public Map<String, String> onRelease() {
        return SourcePolicy.onRelease(before());
    }

    /** Present if the changes take the topic's policy away because its hold ends. */
    public Optional<Notice> suspension(Map<String, String> changes) {
        return "".equals(changes.get(POLICY)) ? SourcePolicy.suspension(before()) : Optional.empty();
    }

    private DestinationConfigs before() {
        return after(Map.of());
    }

    private DestinationConfigs after(Map<String, String> changes) {
        return new DestinationConfigs(
                ConfigEdits.after(topic.configs(), changes), defaults, key -> false, (key, value) -> null);
    }
}
