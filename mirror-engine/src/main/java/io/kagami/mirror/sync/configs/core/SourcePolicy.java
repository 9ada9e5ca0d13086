package io.kagami.mirror.sync.configs.core;

import static io.kagami.mirror.core.configs.ConfigRules.COMPACT;
import static io.kagami.mirror.core.configs.ConfigRules.DELETE;
import static io.kagami.mirror.core.configs.ConfigRules.rules;
import static io.kagami.mirror.core.configs.RetentionRules.POLICY;
import static io.kagami.mirror.core.configs.RetentionRules.SOURCE_POLICY;

import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A held topic keeps its previous {@code cleanup.policy}, which the source may have replaced. If the hold ends without the source's configs being
 * applied, neither policy may run: the previous one removes records that the source keeps, and nobody has accepted the new one. No other config needs
 * this, because a sync applies every longer retention and delay at once.
 */
public final class SourcePolicy {
    private SourcePolicy() {}

    /**
     * The value of {@link RetentionRules#SOURCE_POLICY} for a topic that has just been compared with the source. Null if the topic needs none.
     */
    public static String toStore(DestinationConfigs topic, EffectiveConfigs source) {
        List<String> actual = rules(topic.synced(source, true).value(POLICY));
        return HeldRecords.marked(topic).any() && !actual.equals(assumed(topic)) ? String.join(",", actual) : null;
    }

    /**
     * The config changes that must accompany the end of a hold. Empty if the source has every rule of the topic's policy.
     */
    public static Map<String, String> onRelease(DestinationConfigs topic) {
        if (!isReplaced(topic)) {
            return Map.of();
        }
        String policy = String.join(",", remaining(topic));
        return Map.of(POLICY, policy, SOURCE_POLICY, String.join(",", of(topic)));
    }

    /**
     * The config changes by which an operator accepts the hold of a stopped topic; empty if there is nothing to accept. A topic that would be left without
     * a policy gets the source's. A null value removes an override.
     */
    public static Map<String, String> onAcceptance(DestinationConfigs topic) {
        Map<String, String> changes = new TreeMap<>();
        HeldRecords held = HeldRecords.marked(topic);
        if (held.deleted()) {
            changes.put(RetentionRules.START_HELD, "false");
        }
        if (held.compacted()) {
            changes.put(RetentionRules.COMPACTION_HELD, "false");
        }
        if (suspension(topic).isPresent()) {
            changes.put(POLICY, String.join(",", of(topic)));
        } else if (isReplaced(topic)) {
            changes.put(POLICY, String.join(",", remaining(topic)));
        }
        if (!changes.isEmpty() && topic.overrides().containsKey(SOURCE_POLICY)) {
            changes.put(SOURCE_POLICY, null);
        }
        return changes;
    }

    /** Whether the topic is held, and its policy has a rule that the source has dropped. */
    public static boolean isReplaced(DestinationConfigs topic) {
        return !remaining(topic).equals(rules(topic.value(POLICY)));
    }

    /** Present if the end of a hold leaves the topic without a policy, or has left it so. */
    public static Optional<Notice> suspension(DestinationConfigs topic) {
        return remaining(topic).isEmpty() && !of(topic).isEmpty()
                ? Optional.of(StatusCode.POLICY_SUSPENDED.of("policy", String.join(",", of(topic))))
                : Optional.empty();
    }

    private static List<String> remaining(DestinationConfigs topic) {
        List<String> own = rules(topic.value(POLICY));
        return HeldRecords.marked(topic).any()
                ? own.stream().filter(of(topic)::contains).toList()
                : own;
    }

    private static List<String> of(DestinationConfigs topic) {
        String stored = topic.overrides().get(SOURCE_POLICY);
        return stored == null ? assumed(topic) : rules(stored);
    }

    /** A hold against a rule that the topic lacks shows that the source has started that rule, possibly in place of the topic's. */
    private static List<String> assumed(DestinationConfigs topic) {
        List<String> own = rules(topic.value(POLICY));
        HeldRecords held = HeldRecords.marked(topic);
        if (held.compacted() && !own.contains(COMPACT)) {
            return List.of(COMPACT);
        }
        return held.deleted() && !own.contains(DELETE) ? List.of(DELETE) : own;
    }
}
