package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SyncNotes;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Topic configs and retention, with the default refresh interval of 60 s, so that no scenario can rely on a periodic sync. */
class RetentionSyncTest extends PartitionScenarios {
    private static final String RETENTION = "retention.ms";
    private static final long HOUR_MS = 3_600_000;
    private static final String HOUR = Long.toString(HOUR_MS);
    private static final long SETTLE_MS = 7000;

    /** Retention takes a new record only after a sync that has begun later. */
    private static final long COMPARED_MS = 2 * 60_000 + SETTLE_MS;

    RetentionSyncTest() {
        settings.putAll(Map.of(
                "mirror.metadata.refresh.interval.ms", "",
                "mirror.num.replica.fetchers", "",
                "min.insync.replicas", "1",
                "log.retention.ms", HOUR,
                "log.retention.check.interval.ms", "1000"));
    }

    private void begin(int batches) {
        world.source.holes = 0;
        world.source.defaults.putIfAbsent(RETENTION, HOUR);
        mirror(batches);
        world.run(SETTLE_MS);
    }

    private void beginWithOwnRetention() {
        world.configs.put("topic.properties.exclude", "retention.*");
        begin(5);
        world.setTopicConfig("t0", RETENTION, "-1");
    }

    private void restart() {
        world.crash(false);
        world.run(SETTLE_MS);
    }

    private void deleteAllOnSource() {
        source.trim(source.end);
        world.run(SETTLE_MS);
    }

    private void shortenSourceRetention() {
        world.source.configs.put("t0", Map.of(RETENTION, "600000"));
    }

    /** Mirrors a record that is three hours old, and tells whether the destination's retention deletes it. The log must have no newer one. */
    private boolean deletesOldRecord() {
        source.appendAt(world.source.env.wallMs() - 3 * HOUR_MS);
        world.run(COMPARED_MS);
        assertThat(copy().end()).isEqualTo(source.end);
        return copy().start() == source.end;
    }

    /** Returns the differences in the receipt. */
    private List<String> stop() {
        ok(world.operator.stop("t0", Permit.FORCE));
        poll("the receipt", () -> !world.operator.receipts().isEmpty());
        return world.operator.receipts().get(0).differences();
    }

    private Map<String, String> overrides() {
        return world.topic("t0").configs();
    }

    private MirrorSync sync() {
        return world.operator.describe().syncs().stream()
                .filter(sync -> sync.name().equals("configs"))
                .findFirst()
                .orElseThrow();
    }

    private void assertKeepsAllAndStillCopies() {
        produce(5);
        world.run(SETTLE_MS);
        assertThat(world.phase("t0")).isEqualTo(Phase.MIRRORING);
        assertThat(copy().start()).isZero();
        assertThat(copy().end()).isEqualTo(source.end);
    }

    @Test
    void anOldRecordThatFollowsAnUnsyncedChangeStays() {
        simulate(() -> {
            begin(0);
            assertThat(deletesOldRecord()).isTrue();

            world.source.configs.put("t0", Map.of(RETENTION, "-1"));
            assertThat(deletesOldRecord()).isFalse();
        });
    }

    @Test
    void theShorterDefaultOfAnExcludedKeyDeletesNothing() {
        simulate(() -> {
            world.source.defaults.put(RETENTION, Long.toString(5 * HOUR_MS));
            world.configs.put("topic.properties.exclude", "retention.*");
            begin(0);
            assertThat(deletesOldRecord()).isFalse();
            world.setTopicConfig("t0", RETENTION, Long.toString(2 * HOUR_MS));
            world.await("the deletion", () -> copy().start() == source.end);
        });
    }

    @ParameterizedTest
    @CsvSource({"retention.ms, -1", "cleanup.policy, compact"})
    void theDefaultOfAnExcludedKeyDeletesNothingAfterAFailover(String key, String value) {
        simulate(() -> {
            world.source.defaults.put(key, value);
            world.configs.put("topic.properties.exclude", key);
            begin(0);
            assertThat(deletesOldRecord()).isFalse();
            world.source.stopAll();
            restart();
            stop();
            world.applications.alterConfig(ConfigResource.Type.TOPIC, "t0", "segment.ms", "1000");
            world.run(SETTLE_MS);
            world.applications.produce("t0", 0);
            world.run(SETTLE_MS);
            assertThat(copy().start()).isZero();
        });
    }

    @Test
    void aSubstituteIsNoOwnRetentionUntilAClientSetsIt() {
        simulate(() -> {
            world.source.defaults.put(RETENTION, "-1");
            world.configs.put("topic.properties.exclude", "retention.*");
            begin(5);
            deleteAllOnSource();
            long start = source.end;
            assertThat(copy().start()).isEqualTo(start);
            world.setTopicConfig("t0", RETENTION, "-1");
            produce(5);
            world.run(SETTLE_MS);
            deleteAllOnSource();
            assertThat(copy().start()).isEqualTo(start);
        });
    }

    @Test
    void aDefaultSourceHasNoDifferenceAndItsLogStartIsFollowed() {
        simulate(() -> {
            begin(0);
            assertThat(deletesOldRecord()).isTrue();
            produce(5);
            world.run(1000);
            deleteAllOnSource();
            assertThat(copy().start()).isEqualTo(source.end);
            assertThat(overrides()).isEmpty();
            assertThat(stop()).isEmpty();
        });
    }

    @Test
    void inheritedValuesAndTimestampConfigsOutliveTheStopAndARestart() {
        simulate(() -> {
            Map<String, String> inherited =
                    Map.of(RETENTION, "-1", "cleanup.policy", "compact", "min.compaction.lag.ms", "604800000");
            world.source.defaults.putAll(inherited);
            world.source.configs.put("t0", Map.of("message.timestamp.type", "LogAppendTime"));
            begin(5);
            assertThat(stop()).isEmpty();
            restart();
            assertThat(overrides())
                    .containsAllEntriesOf(inherited)
                    .containsEntry("message.timestamp.type", "LogAppendTime");
        });
    }

    @Test
    void aHigherMinimumIsrThanTheSourcesIsNoDifference() {
        simulate(() -> {
            world.source.defaults.put("min.insync.replicas", "1");
            begin(5);
            world.setTopicConfig("t0", "min.insync.replicas", "2");
            assertThat(stop()).isEmpty();
        });
    }

    @Test
    void anExcludedValueThatDiffersIsNamedBeforeAndAfterTheStop() {
        simulate(() -> {
            world.source.defaults.put("min.insync.replicas", "2");
            begin(5);
            Notice excluded =
                    StatusCode.CONFIG_EXCLUDED.of("config", "min.insync.replicas", "source", 2, "destination", 1);
            assertThat(sync().details())
                    .isEqualTo(new SyncNotes(List.of(), List.of(excluded.with("topics", "t0")), List.of()));
            assertThat(world.operator.check("t0").findings())
                    .filteredOn(finding -> finding.kind().equals("SYNC"))
                    .extracting(MirrorFinding::severity)
                    .containsExactly(Severity.WARNING);
            assertThat(stop()).containsExactly(excluded.text());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHeldRetentionKeepsRecordsAcrossARestartUntilItIsAccepted(boolean reverted) {
        simulate(() -> {
            begin(5);
            shortenSourceRetention();
            deleteAllOnSource();
            assertThat(sync().state()).isEqualTo("CONFIG_HELD");
            if (reverted) {
                world.source.configs.remove("t0");
            }
            restart();
            assertKeepsAllAndStillCopies();
            assertThat(sync().state()).isEqualTo("CONFIG_HELD");
            assertThat(sync().details().differences()).isNotEmpty().allMatch(notice(StatusCode.CONFIG_HELD));
            ok(world.operator.recover("t0", Permit.ACCEPT_CONFIG));
            world.awaitEqual();
            assertThat(sync().notes()).isEmpty();
        });
    }

    @Test
    void aRetentionThatWasShortenedWhileTheBrokerWasDownIsHeld() {
        simulate(() -> {
            begin(5);
            shortenSourceRetention();
            source.trim(source.end);
            restart();
            assertKeepsAllAndStillCopies();
        });
    }

    @Test
    void withTheApplyPolicyNothingIsHeld() {
        simulate(() -> {
            world.configs.put("config.sync.destructive", "apply");
            begin(5);
            shortenSourceRetention();
            deleteAllOnSource();
            assertThat(copy().start()).isEqualTo(source.end);
        });
    }

    @Test
    void aDestinationWithItsOwnRetentionKeepsWhatTheSourceDeletes() {
        simulate(() -> {
            beginWithOwnRetention();
            deleteAllOnSource();
            world.source.elect(source);
            restart();
            assertKeepsAllAndStillCopies();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRetentionGapDeletesKeptRecordsOnlyOnRequest(boolean held) {
        simulate(() -> {
            if (held) {
                begin(5);
            } else {
                beginWithOwnRetention();
            }
            shortenSourceRetention();
            produce(5);
            deleteAllOnSource();
            assertThat(world.phase("t0")).isEqualTo(Phase.FAILED);
            assertThat(state().error())
                    .matches(notice(StatusCode.RETENTION_GAP_KEPT, "reason", held ? "is held" : "its own retention"));
            assertThat(copy().batches()).hasSize(5);
            ok(world.operator.recover("t0", Permit.TRUNCATE_LOCAL));
            produce(5);
            world.awaitEqual();
            assertThat(world.ledger()).anyMatch(entry -> entry.salvaged() != null);
        });
    }

    @Test
    void whileDescribeConfigsFailsTheLogStartWaitsAndCopyingContinues() {
        simulate(() -> {
            begin(5);
            world.source.configsError = Errors.UNKNOWN_SERVER_ERROR;
            deleteAllOnSource();
            assertKeepsAllAndStillCopies();
            world.source.configsError = Errors.NONE;
            world.run(SETTLE_MS);
            world.assertEqual();
        });
    }

    @Test
    void withoutTheAclTheStartWarnsAndPlaceholdersOutliveTheStop() {
        simulate(() -> {
            world.configs.remove("topics.include");
            world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
            create(1);
            world.startMirror();
            assertThat(message(ok(world.operator.start("t0")))).contains("DESCRIBE_CONFIGS");
            assertThat(deletesOldRecord()).isFalse();
            deleteAllOnSource();
            assertThat(copy().start()).isEqualTo(source.end);
            world.source.stopAll();
            restart();
            assertThat(String.join("; ", stop()))
                    .contains(StatusCode.CONFIGS_NOT_READ.of().text(), "retention.ms=-1");
            restart();
            assertThat(overrides()).containsEntry(RETENTION, "-1").containsEntry("retention.bytes", "-1");
        });
    }

    @Test
    void aStoredTopicGetsPlaceholdersWhichTheFirstReadReplacesWithoutAHold() {
        simulate(() -> {
            begin(5);
            world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
            restart();
            assertThat(overrides()).containsKey(RetentionRules.PLACEHOLDERS).containsEntry(RETENTION, "-1");
            world.source.configsError = Errors.NONE;
            restart();
            assertThat(overrides()).isEmpty();
            assertThat(sync().state()).isEqualTo("OK");
        });
    }

    @Test
    void theConfigsOfARecreatedSourceTopicDoNotReachTheOldCopy() {
        simulate(() -> {
            // The old copy stays in place, because this mirror keeps no ranges.
            world.configs.put("salvage", "false");
            begin(5);
            create(1);
            world.source.configs.put("t0", Map.of("cleanup.policy", "compact"));
            world.run(130_000);
            assertThat(world.phase("t0")).isEqualTo(Phase.FAILED);
            assertThat(overrides()).isEmpty();
        });
    }

    @Test
    void aRevokedAclSuspendsCleaning() {
        simulate(() -> {
            begin(0);
            assertThat(deletesOldRecord()).isTrue();
            world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
            world.run(60_000);
            assertThat(deletesOldRecord()).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "-1"})
    void aChangedBrokerDefaultIsOverriddenWhileTheSourceIsDown(String changed) {
        simulate(() -> {
            begin(5);
            world.source.stopAll();
            world.applications.alterConfig(ConfigResource.Type.BROKER, "", "log.retention.ms", changed);
            world.run(SETTLE_MS);
            assertThat(overrides()).isEqualTo(Map.of(RETENTION, HOUR));
            assertThat(copy().start()).isZero();
            assertThat(sync().notes()).isEmpty();
        });
    }

    @Test
    void aVendorsInternalTopicIsMirroredAndNamed() {
        simulate(() -> {
            world.configs.put("topics.include", ".*");
            world.source.create("_confluent-metrics", 1);
            world.source.create("_schemas", 1);
            begin(1);
            assertThat(health().notes())
                    .filteredOn(note -> note.is(StatusCode.VENDOR_TOPICS))
                    .extracting(note -> note.values().get(Notice.SUBJECTS))
                    .containsExactly("_confluent-metrics");
            assertThat(health().text()).doesNotContain("_schemas");
        });
    }

    @Test
    void kafkasInternalTopicIsSkippedSilentlyWithACustomExclusion() {
        simulate(() -> {
            world.configs.putAll(Map.of("topics.include", ".*", "topics.exclude", "pii-.*"));
            world.source.create("__consumer_offsets", 1);
            world.source.create("__mine", 1);
            world.startMirror();
            world.awaitPhase("__mine", Phase.MIRRORING);
            MirrorDescription mirror = world.operator.describe();
            assertThat(mirror.topics())
                    .extracting(MirrorTopicDescription::topic)
                    .containsExactly("__mine");
            assertThat(mirror.sourceStatus()).doesNotContain("__");
        });
    }
}
