package io.kagami.mirror.sync.configs.core;

import static io.kagami.mirror.core.configs.RetentionRules.COMPACTION_HELD;
import static io.kagami.mirror.core.configs.RetentionRules.POLICY;
import static io.kagami.mirror.core.configs.RetentionRules.SOURCE_POLICY;
import static io.kagami.mirror.core.configs.RetentionRules.START_HELD;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.configs.ConfigRules;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourcePolicyTest {
    private static final List<String> POLICIES = List.of("", "delete", "compact", "compact,delete");
    private static final List<String> LIMITS =
            List.of("retention.ms", "retention.bytes", "min.compaction.lag.ms", "delete.retention.ms");

    private static DestinationConfigs topic(Map<String, String> overrides) {
        return new DestinationConfigs(overrides, key -> null, key -> false, (key, value) -> null);
    }

    /** Each bit lowers one limit. */
    private static Map<String, String> configs(String policy, int lowered) {
        Map<String, String> configs = new HashMap<>(Map.of(POLICY, policy));
        for (int i = 0; i < LIMITS.size(); i++) {
            configs.put(LIMITS.get(i), (lowered >> i & 1) == 1 ? "10" : "20");
        }
        return configs;
    }

    /** The overrides after a sync. The holds stay, as they do if the source reverts a change. */
    private static Map<String, String> sync(Map<String, String> before, Map<String, String> onSource, boolean stores) {
        EffectiveConfigs source = EffectiveConfigs.of(onSource, onSource.keySet());
        HeldRecords held = topic(before).heldBy(source).plus(HeldRecords.marked(before));
        Map<String, String> after =
                new HashMap<>(topic(before).synced(source, false).overrides());
        after.put(START_HELD, Boolean.toString(held.deleted()));
        after.put(COMPACTION_HELD, Boolean.toString(held.compacted()));
        String policy = stores ? SourcePolicy.toStore(topic(after), source) : null;
        after.compute(SOURCE_POLICY, (key, previous) -> policy);
        return after;
    }

    private static DestinationConfigs release(Map<String, String> held) {
        Map<String, String> released = new HashMap<>(held);
        released.putAll(SourcePolicy.onRelease(topic(held)));
        released.putAll(Map.of(START_HELD, "false", COMPACTION_HELD, "false"));
        return topic(released);
    }

    private static boolean removesMore(DestinationConfigs topic, Map<String, String> than) {
        ConfigRules.Transition transition = new ConfigRules.Transition(than::get, topic::value, key -> false);
        return RetentionRules.CLEANING_KEYS.stream().anyMatch(transition::removes);
    }

    /** Format version 9 stored no policy of the source. */
    @ParameterizedTest
    @CsvSource({"true", "false"})
    void theEndOfAHoldRemovesOnlyWhatBothTheOldAndTheNewConfigsRemove(boolean stores) {
        for (String oldPolicy : POLICIES) {
            for (String newPolicy : POLICIES) {
                for (int bits = 0; bits < 1 << (2 * LIMITS.size()); bits++) {
                    Map<String, String> before = configs(oldPolicy, bits);
                    Map<String, String> onSource = configs(newPolicy, bits >> LIMITS.size());
                    DestinationConfigs released = release(sync(before, onSource, stores));
                    assertThat(removesMore(released, before) || removesMore(released, onSource))
                            .as("%s after %s and %s", released.overrides(), before, onSource)
                            .isFalse();
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "delete | compact | ''",
                "compact | delete | ''",
                "delete | compact,delete | delete",
                "compact | compact,delete | compact",
                "compact,delete | compact | compact",
                "compact,delete | delete | delete"
            })
    void theRulesThatTheSourceStillHasResume(String before, String onSource, String running) {
        Map<String, String> held = sync(configs(before, 0), configs(onSource, 0), true);
        assertThat(release(held).value(POLICY)).isEqualTo(running);
        assertThat(List.of(topic(held), release(held)))
                .map(topic -> SourcePolicy.suspension(topic).isPresent())
                .containsOnly(running.isEmpty());
    }

    @Test
    void thePolicyOfARevertedChangeResumes() {
        Map<String, String> held = sync(configs("compact", 0), configs("delete", 0), true);
        assertThat(release(sync(held, configs("compact", 0), true)).value(POLICY))
                .isEqualTo("compact");
    }
}
