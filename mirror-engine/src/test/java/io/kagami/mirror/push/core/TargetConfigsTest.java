package io.kagami.mirror.push.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.sync.configs.core.DestinationConfigs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TargetConfigsTest {
    private static final Map<String, String> DEFAULTS = Map.of(
            "cleanup.policy",
            "delete",
            "retention.ms",
            "1000",
            "max.message.bytes",
            "600000",
            "message.timestamp.type",
            "CreateTime",
            "min.compaction.lag.ms",
            "0",
            "segment.ms",
            "5");

    private static TargetConfigs target(Map<String, String> overrides) {
        return altered(new TargetConfigs(DEFAULTS, Set.of()), overrides);
    }

    private static TargetConfigs altered(TargetConfigs configs, Map<String, String> changes) {
        Map<String, String> overrides = configs.overrides();
        changes.forEach((key, value) -> overrides.compute(key, (same, before) -> value));
        Map<String, String> values = new HashMap<>(DEFAULTS);
        values.putAll(overrides);
        return new TargetConfigs(values, overrides.keySet());
    }

    private static DestinationConfigs local(Map<String, String> overrides, String... excluded) {
        return new DestinationConfigs(overrides, DEFAULTS::get, Set.of(excluded)::contains, (key, value) -> null);
    }

    private static Map<String, String> afterHandover(TargetConfigs before, DestinationConfigs local) {
        TargetConfigs pushed = altered(before, before.forPush(local));
        return altered(pushed, pushed.afterHandover(new TargetConfigs.Baseline(before.original(), List.of()), local))
                .overrides();
    }

    @Test
    void aPushSetsOnlyKnownKeysAndAHandoverUndoesThat() {
        Map<String, String> overrides = Map.of("cleanup.policy", "compact", "message.timestamp.type", "LogAppendTime");

        assertThat(target(overrides).forPush(local(overrides)))
                .isEqualTo(Map.of(
                        "retention.ms",
                        "-1",
                        "max.message.bytes",
                        "104857600",
                        "message.timestamp.type",
                        "CreateTime",
                        "cleanup.policy",
                        "delete"));
        assertThat(afterHandover(target(overrides), local(overrides))).isEqualTo(overrides);
    }

    @Test
    void theTargetKeepsItsOwnTiering() {
        Map<String, String> own = Map.of("remote.storage.enable", "false", "local.retention.ms", "7");

        assertThat(afterHandover(
                        target(own), local(Map.of("remote.storage.enable", "true", "local.retention.ms", "1"))))
                .isEqualTo(own);
    }

    @Test
    void changesSinceTheFailoverAreCarriedOverUnlessTheyAreExcluded() {
        Map<String, String> changed = Map.of("retention.ms", "9000", "segment.ms", "7", "unknown.to.kafka", "1");
        TargetConfigs before = target(Map.of());

        assertThat(afterHandover(before, local(changed))).isEqualTo(Map.of("retention.ms", "9000", "segment.ms", "7"));
        assertThat(before.shorterRetention(local(changed))).isEmpty();
        assertThat(afterHandover(before, local(changed, "retention.ms"))).isEqualTo(Map.of("segment.ms", "7"));
        assertThat(before.shorterRetention(local(changed, "retention.ms"))).containsExactly("retention.ms");
    }

    @Test
    void aValueInAnotherSpellingIsInEffect() {
        TargetConfigs configs = target(Map.of("cleanup.policy", "compact,delete", "retention.ms", "-1"));

        assertThat(configs.lacking(Map.of("cleanup.policy", "compact, delete", "retention.ms", "5")))
                .containsOnlyKeys("retention.ms");
    }

    @Test
    void theConfigsOfAFormat7PushAreRestored() {
        Map<String, String> overrides = Map.of("cleanup.policy", "compact");
        TargetConfigs before = target(overrides);
        TargetConfigs pushed = altered(
                before,
                Map.of(
                        "retention.ms",
                        "-1",
                        "max.message.bytes",
                        "1200000",
                        "min.compaction.lag.ms",
                        Long.toString(Long.MAX_VALUE)));
        assertThat(before.areOfPush(local(overrides))).isFalse();
        assertThat(pushed.areOfPush(local(overrides))).isTrue();
        assertThat(altered(
                                pushed,
                                pushed.afterPush(
                                        new TargetConfigs.Baseline(before.original(), List.of()), local(overrides)))
                        .overrides())
                .isEqualTo(overrides);
    }

    @Test
    void aRelayKeepsAnOverrideThatEqualsTheDefaultOfTheTarget() {
        TargetConfigs before = target(Map.of());
        Map<String, String> overrides = Map.of("retention.ms", before.values().get("retention.ms"));
        DestinationConfigs local = local(overrides);
        TargetConfigs pushed = altered(before, before.forPush(local));

        Map<String, String> changes =
                pushed.afterRelay(new TargetConfigs.Baseline(before.original(), List.of()), local);

        assertThat(altered(pushed, changes).overrides()).isEqualTo(overrides);
        assertThat(afterHandover(before, local)).isEmpty();
    }
}
