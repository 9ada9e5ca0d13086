package io.kagami.mirror.core.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.configs.UnsyncedConfigs;
import io.kagami.mirror.push.core.ConfigChanges;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PushConfigsTest {
    private static final String UNLIMITED = Long.toString(Long.MAX_VALUE);
    private static final String DIFFERENCE = "message.timestamp.difference.max.ms";
    private static final String BEFORE = "message.timestamp.before.max.ms";
    private static final String AFTER = "message.timestamp.after.max.ms";
    private static final String TIERED = "remote.storage.enable";

    private static final Map<String, String> DEFAULTS = Map.ofEntries(
            Map.entry("cleanup.policy", "delete"),
            Map.entry("retention.ms", "1000"),
            Map.entry("retention.bytes", "-1"),
            Map.entry("delete.retention.ms", "1000"),
            Map.entry("max.message.bytes", "600000"),
            Map.entry("message.timestamp.type", "CreateTime"),
            Map.entry(BEFORE, UNLIMITED),
            Map.entry(AFTER, UNLIMITED),
            Map.entry("min.compaction.lag.ms", "0"),
            Map.entry("max.compaction.lag.ms", UNLIMITED),
            Map.entry("segment.bytes", "1073741824"),
            Map.entry("segment.ms", "500"),
            Map.entry(TIERED, "false"),
            Map.entry("local.retention.ms", "-2"));

    private static final TargetConfigs NEW = new TargetConfigs(DEFAULTS, Set.of());

    private static TargetConfigs target(Map<String, String> overrides) {
        return NEW.with(overrides, NEW);
    }

    /** Kafka before 3.6. */
    private static TargetConfigs oldTarget() {
        Map<String, String> values = new HashMap<>(DEFAULTS);
        values.keySet().removeAll(Set.of(BEFORE, AFTER, TIERED));
        values.put(DIFFERENCE, UNLIMITED);
        return new TargetConfigs(values, Set.of());
    }

    private static DestinationConfigs local(Map<String, String> overrides, String... excluded) {
        return new DestinationConfigs(
                overrides,
                DEFAULTS::get,
                Set.of(excluded)::contains,
                (key, value) -> key.equals("segment.bytes") && Long.parseLong(value) < 1 << 20 ? "too small" : null);
    }

    /** This cluster's configs after a sync. */
    private static DestinationConfigs synced(Map<String, String> onSource, Set<String> overridden) {
        EffectiveConfigs source = EffectiveConfigs.of(onSource, overridden);
        Map<String, String> overrides =
                new HashMap<>(local(Map.of()).synced(source, true).overrides());
        overrides.compute(
                RetentionRules.SOURCE_CONFIGS, (key, none) -> UnsyncedConfigs.toStore(local(Map.of()), source));
        return local(overrides);
    }

    private static PushConfigs push(TargetConfigs before, DestinationConfigs local) {
        return new PushConfigs(new FinalConfigs(before.original(), local, false), 0);
    }

    private static Map<String, String> forPush(TargetConfigs before, DestinationConfigs local) {
        return push(before, local)
                .forPush(before, push(before, local).messageLimits().get(0));
    }

    private static Map<String, String> afterHandover(TargetConfigs before, DestinationConfigs local) {
        return afterHandover(before, push(before, local));
    }

    private static Map<String, String> afterHandover(TargetConfigs before, PushConfigs push) {
        Map<String, String> changes = push.forPush(before, push.messageLimits().get(0));
        TargetConfigs pushed = before.with(changes, NEW);
        return pushed.with(
                        new ConfigChanges(push, List.of()).remembering(changes).afterHandover(pushed), NEW)
                .overrides();
    }

    @Test
    void aPushSetsOnlyKnownKeysAndAHandoverUndoesThat() {
        Map<String, String> overrides = Map.of("cleanup.policy", "compact", "message.timestamp.type", "LogAppendTime");

        assertThat(forPush(target(overrides), local(overrides)))
                .isEqualTo(Map.of(
                        "retention.ms",
                        "-1",
                        "max.message.bytes",
                        "104857600",
                        "message.timestamp.type",
                        "CreateTime",
                        "cleanup.policy",
                        "delete",
                        "segment.ms",
                        "315360000000"));
        assertThat(afterHandover(target(overrides), local(overrides))).isEqualTo(overrides);
    }

    @Test
    void aPushWritesTheSegmentsThatTheTopicKeeps() {
        DestinationConfigs local = local(Map.of("segment.bytes", "1048576", "segment.ms", "1", "retention.ms", "1600"));
        FinalConfigs last = push(NEW, local).last();
        PushConfigs sweeping = new PushConfigs(last, PushConfigs.sealBytes(last));

        assertThat(forPush(NEW, local))
                .containsEntry("segment.bytes", "1048576")
                .containsEntry("segment.ms", "100");
        assertThat(sweeping.forSweep(NEW)).containsEntry("segment.bytes", "1048576");
        assertThat(forPush(NEW, local(Map.of()))).doesNotContainKeys("segment.bytes", "segment.ms");
    }

    @Test
    void theFillersOfAnEarlierReleaseStillFitIntoASegment() {
        FinalConfigs last = push(NEW, local(Map.of("segment.bytes", "1048576"))).last();

        assertThat(new PushConfigs(last, 1_052_684).forPush(NEW, 0)).containsEntry("segment.bytes", "1052684");
    }

    @Test
    void theLeastMessageLimitTakesAPaddedFiller() {
        FinalConfigs last = push(NEW, local(Map.of())).last();

        assertThat(new PushConfigs(last, 0).messageLimits())
                .startsWith(100L << 20, 50L << 20)
                .endsWith(600_000L);
        assertThat(new PushConfigs(last, 1_052_672).messageLimits()).endsWith(1_052_672L);
    }

    @Test
    void theTargetKeepsItsOwnTiering() {
        Map<String, String> own = Map.of(TIERED, "false", "local.retention.ms", "7");
        Map<String, String> tiered = Map.of(TIERED, "true", "local.retention.ms", "1");

        assertThat(afterHandover(target(own), synced(tiered, tiered.keySet()))).isEqualTo(own);
        assertThat(afterHandover(NEW, local(tiered))).isEmpty();
    }

    @Test
    void theSourcesTieringBeginsWithThePushAndOutlastsIt() {
        Map<String, String> tiered = Map.of(TIERED, "true", "local.retention.ms", "1");
        DestinationConfigs local = synced(tiered, Set.of(TIERED));
        Map<String, String> changes = forPush(NEW, local);
        TargetConfigs pushed = target(changes);

        assertThat(changes).containsAllEntriesOf(tiered);
        assertThat(afterHandover(NEW, local)).isEqualTo(tiered);
        assertThat(pushed.with(
                                new ConfigChanges(push(NEW, local), List.of())
                                        .remembering(changes)
                                        .afterPush(pushed),
                                NEW)
                        .overrides())
                .isEqualTo(Map.of(TIERED, "true"));
        assertThat(push(oldTarget(), local).last().lacksTiering()).isTrue();
        assertThat(push(NEW, local).last().lacksTiering()).isFalse();
    }

    @Test
    void smallAndInheritedSegmentsArriveAsFarAsTheTargetAllows() {
        DestinationConfigs local =
                synced(Map.of("segment.bytes", "100000", "segment.ms", "900"), Set.of("segment.bytes"));

        assertThat(afterHandover(NEW, local)).isEqualTo(Map.of("segment.bytes", "1048576", "segment.ms", "900"));
        assertThat(afterHandover(oldTarget(), local)).containsEntry("segment.bytes", "100000");
    }

    @Test
    void anOldTargetGetsTheLimitOfTimestampsUnderItsOldName() {
        DestinationConfigs local = synced(Map.of(DIFFERENCE, "5000"), Set.of(DIFFERENCE));

        assertThat(afterHandover(oldTarget(), local)).isEqualTo(Map.of(DIFFERENCE, "5000"));
        assertThat(afterHandover(oldTarget(), local(Map.of(AFTER, "5000")))).isEmpty();
    }

    @Test
    void aSweepLeavesTheRecordsThatTheTargetWouldNotCompact() {
        DestinationConfigs local = local(Map.of("cleanup.policy", "compact"));
        TargetConfigs lagging = target(Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "1"));

        assertThat(PushConfigs.toleratesSweep(push(NEW, local).last(), true)).isTrue();
        assertThat(PushConfigs.toleratesSweep(push(NEW, local).last(), false)).isFalse();
        assertThat(PushConfigs.toleratesSweep(push(lagging, local).last(), false))
                .isFalse();
    }

    @Test
    void changesSinceTheFailoverAreCarriedOverUnlessTheyAreExcluded() {
        Map<String, String> changed = Map.of("retention.ms", "9000", "segment.ms", "7", "unknown.to.kafka", "1");

        assertThat(afterHandover(NEW, local(changed))).isEqualTo(Map.of("retention.ms", "9000", "segment.ms", "7"));
        assertThat(push(NEW, local(changed)).last().shorterRetention()).isEmpty();
        assertThat(afterHandover(NEW, local(changed, "retention.ms"))).isEqualTo(Map.of("segment.ms", "7"));
        assertThat(push(NEW, local(changed, "retention.ms")).last().shorterRetention())
                .containsExactly("retention.ms");
    }

    @Test
    void aValueInAnotherSpellingIsInEffect() {
        TargetConfigs configs = target(Map.of("cleanup.policy", "compact,delete", "retention.ms", "-1"));

        assertThat(configs.lacking(Map.of("cleanup.policy", "compact, delete", "retention.ms", "5")))
                .containsOnlyKeys("retention.ms");
    }

    @Test
    void theConfigsOfEarlierReleasesAreRestored() {
        Map<String, String> overrides = Map.of("cleanup.policy", "compact");
        TargetConfigs before = target(overrides);
        PushConfigs push = push(before, local(overrides));
        assertThat(push.mayHaveLeft(before)).isFalse();

        for (Map<String, String> ofPush : List.of(
                Map.of("retention.ms", "-1", "max.message.bytes", "1200000", "min.compaction.lag.ms", UNLIMITED),
                Map.of(
                        "retention.ms",
                        "-1",
                        "max.message.bytes",
                        "104857600",
                        "segment.bytes",
                        "104857600",
                        "cleanup.policy",
                        "delete"))) {
            TargetConfigs pushed = before.with(ofPush, NEW);

            assertThat(push.mayHaveLeft(pushed)).isTrue();
            assertThat(pushed.with(new ConfigChanges(push, List.of()).afterPush(pushed), NEW)
                            .overrides())
                    .isEqualTo(overrides);
        }
    }

    @Test
    void aRelayKeepsAnOverrideThatEqualsTheDefaultOfTheTarget() {
        Map<String, String> overrides = Map.of("retention.ms", DEFAULTS.get("retention.ms"));

        assertThat(afterHandover(NEW, new PushConfigs(new FinalConfigs(NEW.original(), local(overrides), true), 0)))
                .isEqualTo(overrides);
        assertThat(afterHandover(NEW, local(overrides))).isEmpty();
    }
}
