package io.kagami.mirror.core.configs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RetentionRulesTest {
    private static final Map<String, String> DEFAULTS =
            Map.of("retention.ms", "1000", "retention.bytes", "1000", "cleanup.policy", "delete");

    /** The broker refuses the value "invalid". */
    private static DestinationConfigs topic(Map<String, String> overrides, String... excluded) {
        return new DestinationConfigs(
                overrides,
                DEFAULTS::get,
                Set.of(excluded)::contains,
                (key, value) -> value.equals("invalid") ? "refused" : null);
    }

    @Test
    void placeholdersAreAddedOnceAndOnlyForKeysThatNobodyHasSet() {
        assertThat(RetentionRules.placeholders(topic(Map.of("cleanup.policy", "compact"), "retention.bytes")))
                .isEqualTo(Map.of("retention.ms", "-1", RetentionRules.PLACEHOLDERS, "retention.ms"));
        assertThat(RetentionRules.placeholders(
                        topic(Map.of("retention.ms", "-1", RetentionRules.PLACEHOLDERS, "retention.ms"))))
                .isEmpty();
        assertThat(RetentionRules.placeholders(topic(DEFAULTS))).isEmpty();
    }

    @Test
    void aPlaceholderThatAClientHasChangedIsNoLongerOne() {
        DestinationConfigs topic = topic(Map.of(
                "retention.ms",
                "5",
                "retention.bytes",
                "-1",
                "cleanup.policy",
                "delete",
                RetentionRules.PLACEHOLDERS,
                "retention.bytes,retention.ms"));
        assertThat(RetentionRules.placeholderKeys(topic)).containsExactly("retention.bytes");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "delete.retention.ms",
                "segment.bytes=5",
                "retention.bytes=5",
                "cleanup.policy=invalid",
                "retention.ms=8"
            })
    void anInvalidEntryOfTheAcceptedConfigsIsLeftOut(String entry) {
        assertThat(RetentionRules.accepted(
                        topic(Map.of(RetentionRules.ACCEPTED, "retention.ms=7;" + entry), "retention.bytes")))
                .isEqualTo(Map.of("retention.ms", "7"));
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms, 1001, true",
        "retention.ms, 999, false",
        "retention.bytes, -1, true",
        "retention.bytes, 999, false",
        "cleanup.policy, compact, true",
        "cleanup.policy, delete, false"
    })
    void theDefaultOfAnExcludedKeyMustKeepWhatTheSourceKeeps(String key, String onSource, boolean removesMore) {
        EffectiveConfigs source = EffectiveConfigs.of(Map.of(key, onSource), Set.of());
        assertThat(RetentionRules.defaultRemovesMore(topic(Map.of(), key), source))
                .isEqualTo(removesMore);
        assertThat(RetentionRules.defaultRemovesMore(topic(Map.of()), source)).isFalse();
        assertThat(RetentionRules.defaultRemovesMore(topic(DEFAULTS, key), source))
                .isFalse();
    }

    @Test
    void theCleaningValuesOmitKeysThatTheBrokerDoesNotKnow() {
        assertThat(RetentionRules.cleaningValues(topic(Map.of("retention.ms", "5", "segment.bytes", "9"))))
                .isEqualTo(Map.of("retention.ms", "5", "retention.bytes", "1000", "cleanup.policy", "delete"));
    }
}
