package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A config mistake on the source. Each test begins with 30 mirrored records of three keys, in batches of three. */
class HeldRecordsTest extends PartitionScenarios {
    private static final Map<String, String> SHORT = Map.of("retention.ms", "1000");
    private static final Map<String, String> COMPACT = Map.of("cleanup.policy", "compact");
    private static final TopicPartition T0 = new TopicPartition("t0", 0);

    private Map<String, String> original;

    HeldRecordsTest() {
        settings.putAll(Map.of(
                "log.retention.check.interval.ms", "1000", "log.cleaner.backoff.ms", "1000", "log.roll.ms", "1000"));
    }

    private void simulate(int nodes, Map<String, String> configs, Runnable scenario) {
        simulate(1, nodes, () -> {
            original = configs;
            world.source.configs.put("t0", configs);
            create(1);
            append(10);
            world.startMirror();
            world.awaitEqual();
            settle();
            scenario.run();
        });
    }

    private void append(int batches) {
        for (int i = 0; i < batches; i++) {
            source.put(IntStream.range(0, 3)
                    .mapToObj(key -> new SimpleRecord(world.source.env.wallMs(), new byte[] {(byte) key}, new byte[10]))
                    .toArray(SimpleRecord[]::new));
        }
    }

    private void settle() {
        world.run(10_000);
    }

    private void change(Map<String, String> changes) {
        Map<String, String> configs = new HashMap<>(original);
        configs.putAll(changes);
        world.source.configs.put("t0", configs);
        settle();
    }

    private void revert() {
        change(Map.of());
    }

    private void deleteByMistake(long offset) {
        change(SHORT);
        source.trim(offset);
        revert();
    }

    private void compactOnSource() {
        while (source.history.size() > 6) {
            source.clean();
        }
    }

    private void drill() {
        ok(world.operator.stop("t0"));
        world.applications.produce("t0", 0);
    }

    private static List<Notice> causes(MirrorResponse response) {
        return ok(response).topics().get(0).causes();
    }

    /** Returns the notices of the dry run. */
    private List<Notice> restore() {
        List<Notice> preview = causes(world.operator.restore("t0", Permit.DRY_RUN));
        assertThat(causes(world.operator.restore("t0"))).containsAll(preview);
        assertThat(preview).anyMatch(notice -> notice.is(StatusCode.RESTORE_KEEPS_HELD));
        assertThat(preview)
                .filteredOn(notice -> notice.is(StatusCode.RESTORE_TRUNCATES))
                .extracting(notice -> notice.values().get("offsets"))
                .containsExactly("2");
        return preview;
    }

    /** How many of the first 30 records a consumer gets. */
    private long readable() {
        long count = 0;
        for (long offset = copy().start(); offset < 30; ) {
            long from = offset;
            RecordBatch batch = world.applications
                    .retry(() -> world.applications.records.fetch(T0, from, IsolationLevel.READ_UNCOMMITTED, 1))
                    .batches()
                    .get(0);
            for (Record record : batch) {
                count += record.offset() >= offset && record.offset() < 30 ? 1 : 0;
            }
            offset = batch.nextOffset();
        }
        return count;
    }

    private double gauge(String name) {
        return world.world.node(1).mirrorGauge(name);
    }

    private void assertHeld() {
        append(1);
        settle();
        assertThat(copy().end()).isEqualTo(source.end);
        assertThat(readable()).isEqualTo(30);
        assertThat(gauge("configs.held")).isPositive();
        assertThat(health().held()).anyMatch(notice -> notice.is(StatusCode.CONFIG_HELD));
        assertThat(world.operator.check("t0").findings())
                .anyMatch(finding -> finding.notice().is(StatusCode.CONFIG_HELD));
    }

    private void assertNotHeld() {
        assertThat(health().held()).isEmpty();
        assertThat(gauge("configs.held")).isZero();
        assertThat(gauge("topics.with.held.records")).isZero();
        assertThat(world.topic("t0").configs()).isEqualTo(original);
    }

    @Test
    @Tag("full")
    void compactionStaysHeldThroughEveryCommandAndTheLossOfNodes() {
        simulate(3, Map.of(), () -> {
            change(COMPACT);
            compactOnSource();
            assertHeld();
            revert();
            ok(world.operator.pause("t0"));
            world.crash(false);
            settle();
            ok(world.operator.resume("t0"));
            ok(world.operator.drain("t0", 30_000));
            ok(world.operator.start("t0"));
            assertHeld();
            drill();
            restore();
            assertHeld();
        });
    }

    @Test
    void aBrokerDefaultOfTheSourceIsHeldAlsoAfterPlaceholders() {
        simulate(1, Map.of(), () -> {
            world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
            world.crash(false);
            settle();
            world.source.defaults.putAll(COMPACT);
            world.source.configsError = Errors.NONE;
            assertHeld();
        });
    }

    /** The records of a non-empty topic have distinct keys. */
    @ParameterizedTest
    @CsvSource({
        "cleanup.policy, compact, 0, true",
        "retention.ms, 1000, 0, true",
        "cleanup.policy, compact, 5, true",
        "retention.bytes, 1000000, 5, true",
        "retention.bytes, 100, 5, false",
        "retention.ms, 900000, 5, false"
    })
    void aChangeThatWouldRemoveNoPresentRecordAppliesAtOnce(String key, String value, int batches, boolean applies) {
        simulate(() -> {
            original = Map.of(key, value);
            world.source.holes = 0;
            mirror(batches);
            settle();
            world.source.configs.put("t0", original);
            settle();
            if (applies) {
                assertNotHeld();
            } else {
                assertThat(health().held()).anyMatch(notice -> notice.is(StatusCode.CONFIG_HELD));
            }
        });
    }

    @Test
    void recordsThatAreNotCopiedYetCountAsPresent() {
        simulate(() -> {
            original = Map.of();
            mirror(0);
            settle();
            source.delayMs = 60_000;
            append(10);
            change(COMPACT);
            assertThat(copy().end()).isZero();
            assertThat(health().held()).anyMatch(notice -> notice.is(StatusCode.CONFIG_HELD));
        });
    }

    @Test
    void aHeldPolicyDoesNotExpireWhatTheSourceNowKeeps() {
        simulate(1, Map.of("retention.ms", "40000"), () -> {
            change(COMPACT);
            world.run(40_000);
            assertHeld();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aRestoreKeepsHeldRecords(int nodes) {
        simulate(nodes, Map.of(), () -> {
            deleteByMistake(30);
            drill();
            restore();
            assertHeld();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"-1", "200000"})
    void aRestoreUndoesTheChangeOfADrillAndHoldsThatOfTheSource(String ofDrill) {
        simulate(1, Map.of("retention.ms", "900000"), () -> {
            drill();
            world.setTopicConfig("t0", "retention.ms", ofDrill);
            change(Map.of("retention.ms", "300000"));
            source.trim(20);
            restore();
            assertHeld();
            assertThat(world.topic("t0").configs()).containsEntry("retention.ms", "900000");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void heldRecordsOutlastARetentionGapAfterAFailover(boolean restores) {
        simulate(1, Map.of(), () -> {
            drill();
            append(5);
            change(SHORT);
            source.trim(42);
            if (restores) {
                restore();
            } else {
                ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
            }
            assertHeld();
            assertThat(world.ledger())
                    .anyMatch(entry -> entry.kind() == LedgerEntry.Kind.RETENTION_GAP
                            && entry.firstOffset() == 30
                            && entry.lastOffset() == 41);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 16})
    void aRecopyBeginsAboveTheHeldRecords(int sourceStart) {
        simulate(1, Map.of("cleanup.policy", "compact,delete", "min.compaction.lag.ms", "3600000"), () -> {
            deleteByMistake(sourceStart);
            drill();
            assertThat(restore()).anyMatch(notice -> notice.is(StatusCode.RESTORE_RECOPIES));
            assertHeld();
        });
    }

    @Test
    void aLogThatTheSourceHasCompactedFurtherIsNotCopiedAgain() {
        simulate(1, Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "3600000"), () -> {
            change(Map.of("min.compaction.lag.ms", "0"));
            compactOnSource();
            revert();
            drill();
            assertThat(restore()).anyMatch(notice -> notice.is(StatusCode.RESTORE_SKIPS_RECOPY));
            assertHeld();
            assertThat(world.ledger()).anyMatch(entry -> entry.kind() == LedgerEntry.Kind.COPY_SUSPECT);
        });
    }

    private static void assertRefused(Runnable request) {
        assertThatThrownBy(request::run)
                .isInstanceOfSatisfying(
                        RequestFailed.class, e -> assertThat(e.error()).isEqualTo(Errors.POLICY_VIOLATION));
    }

    private long deleteBefore(TopicPartition partition, long offset) {
        return world.applications.retry(() -> world.applications.records.deleteBefore(partition, offset));
    }

    private void removeByMistake(boolean compacts) {
        if (compacts) {
            change(COMPACT);
            compactOnSource();
            revert();
        } else {
            deleteByMistake(30);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, false", "1, true"})
    @Tag("full")
    void theClientsOfADrillCannotRemoveHeldRecords(int nodes, boolean compacts) {
        simulate(nodes, Map.of("retention.ms", "900000"), () -> {
            removeByMistake(compacts);
            drill();
            world.crash(false);
            settle();
            assertRefused(() -> deleteBefore(T0, 10));
            assertRefused(() -> world.setTopicConfig("t0", "retention.ms", "1000"));
            assertRefused(() -> world.setTopicConfig("t0", "retention.bytes", "1"));
            assertRefused(() -> world.setTopicConfig("t0", "cleanup.policy", "compact"));
            assertThat(deleteBefore(T0, 0)).isZero();
            world.setTopicConfig("t0", "retention.ms", "-1");
            world.setTopicConfig("t0", "retention.ms", "900000");
            restore();
            assertHeld();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOperatorEndsTheHoldOfAStoppedTopicAsItsReceiptSays(boolean compacts) {
        simulate(1, Map.of(), () -> {
            removeByMistake(compacts);
            drill();
            String marker = compacts ? RetentionRules.COMPACTION_HELD : RetentionRules.START_HELD;
            assertThat(world.operator.receipts().get(0).differences())
                    .anyMatch(text -> text.contains(marker + "=false"));
            world.setTopicConfig("t0", marker, "false");
            settle();
            assertThat(deleteBefore(T0, 30)).isEqualTo(30);
            world.setTopicConfig("t0", "retention.ms", "900000");

            assertThat(causes(world.operator.restore("t0")))
                    .noneMatch(notice -> notice.is(StatusCode.RESTORE_KEEPS_HELD));
            settle();
            assertNotHeld();
        });
    }

    @ParameterizedTest
    @CsvSource({
        "cleanup.policy, compact, true",
        "cleanup.policy, compact, false",
        "retention.bytes, 2000, true",
        "retention.bytes, 2000, false"
    })
    @Tag("full")
    void writesAfterAFailoverDisplaceNoRecordUntilTheHoldEnds(String key, String value, boolean restores) {
        simulate(1, Map.of(key, value, "min.cleanable.dirty.ratio", "0.01"), () -> {
            change(Map.of("cleanup.policy", "delete", "retention.ms", "1000"));
            source.trim(30);
            revert();
            ok(world.operator.stop("t0"));
            long held = readable();
            overwriteKeys();
            assertThat(gauge("topics.with.held.records")).isOne();
            assertThat(health().held()).anyMatch(notice -> notice.is(StatusCode.HELD_AFTER_STOP));
            assertThat(readable()).isPositive().isEqualTo(held);
            if (restores) {
                ok(world.operator.restore("t0"));
                settle();
                assertThat(readable()).isGreaterThanOrEqualTo(value.equals("compact") ? 3 : 30);
            } else {
                world.setTopicConfig("t0", RetentionRules.START_HELD, "false");
                settle();
                assertThat(readable()).isZero();
            }
        });
    }

    /** The source is gone, and no node remembers its configs. The old policy alone would leave none of the 30 records. */
    @ParameterizedTest
    @CsvSource({"delete, compact, false", "compact, delete, false", "delete, compact, true"})
    void theEndOfAHoldStartsNoPolicyThatTheSourceHasDropped(String before, String after, boolean deletesMirror) {
        simulate(1, Map.of("cleanup.policy", before, "retention.ms", "25000", "min.compaction.lag.ms", "25000"), () -> {
            change(Map.of("cleanup.policy", after));
            world.source.stopAll();
            world.crash(false);
            ok(world.operator.stop("t0", Permit.FORCE));
            overwriteKeys();
            assertThat(health().held()).anyMatch(notice -> notice.is(StatusCode.POLICY_SUSPENDED));
            if (deletesMirror) {
                assertThat(ok(world.operator.delete()).notices())
                        .anyMatch(notice -> notice.is(StatusCode.POLICY_SUSPENDED));
            } else {
                world.setTopicConfig("t0", RetentionRules.COMPACTION_HELD, "false");
                world.setTopicConfig("t0", RetentionRules.START_HELD, "false");
            }
            settle();
            assertThat(readable()).isEqualTo(30);
            if (!deletesMirror) {
                assertThat(gauge("configs.held")).isOne();
                assertThat(health().held()).noneMatch(notice -> notice.is(StatusCode.HELD_AFTER_STOP));
                world.setTopicConfig("t0", "cleanup.policy", after);
                settle();
                assertThat(readable()).isLessThanOrEqualTo(3);
                assertThat(health().held()).isEmpty();
            }
        });
    }

    @Test
    void anAcceptanceWithoutReadableConfigsLeavesNoDroppedPolicyForTheFailover() {
        simulate(1, Map.of("retention.ms", "30000"), () -> {
            change(COMPACT);
            world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
            ok(world.operator.recover("t0", Permit.ACCEPT_CONFIG));
            settle();
            ok(world.operator.stop("t0"));
            overwriteKeys();
            assertThat(readable()).isEqualTo(30);
        });
    }

    /** Writes the keys of the mirrored records again, in segments of their own. */
    private void overwriteKeys() {
        for (int i = 0; i < 4; i++) {
            SimpleRecord record = new SimpleRecord(world.source.env.wallMs(), new byte[] {(byte) i}, new byte[1000]);
            world.applications.retry(() ->
                    world.applications.records.produce(T0, null, MemoryRecords.withRecords(Compression.NONE, record)));
            world.run(2_000);
        }
        settle();
    }

    @Test
    void aRestoreReportsValuesThatADrillReplacedBeforeTheSourceDeletedThem() {
        simulate(1, COMPACT, () -> {
            ok(world.operator.stop("t0"));
            overwriteKeys();
            change(Map.of("cleanup.policy", "delete", "retention.ms", "1000"));
            source.trim(30);

            assertThat(List.of(world.operator.restore("t0", Permit.DRY_RUN), world.operator.restore("t0")))
                    .allMatch(response ->
                            causes(response).stream().anyMatch(notice -> notice.is(StatusCode.RESTORE_MISSES_VALUES)));
            assertThat(world.ledger())
                    .anyMatch(entry -> entry.kind() == LedgerEntry.Kind.COPY_SUSPECT && entry.lastOffset() == 29);
        });
    }

    private void assertRestoreMisses(boolean misses, long firstOffset, long lastOffset) {
        assertThat(List.of(world.operator.restore("t0", Permit.DRY_RUN), world.operator.restore("t0")))
                .map(response ->
                        causes(response).stream().anyMatch(notice -> notice.is(StatusCode.RESTORE_MISSES_RECORDS)))
                .containsOnly(misses);
        settle();
        assertThat(world.ledger())
                .filteredOn(entry -> entry.kind() == LedgerEntry.Kind.COPY_SUSPECT)
                .map(entry -> List.of(entry.firstOffset(), entry.lastOffset()))
                .isEqualTo(misses ? List.of(List.of(firstOffset, lastOffset)) : List.of());
    }

    /** The first six offsets were purged before the failover, so they are no loss. */
    @ParameterizedTest
    @CsvSource({"3, 12, 30, 11", "1, 21, 12, 11", "1, 32, 30, 29", "1, 6, 30, -1", "1, 12, 6, -1"})
    @Tag("full")
    void aRestoreReportsRecordsThatADrillDeletedBeforeTheSourceLostThem(
            int nodes, long drillStart, long sourceStart, long lastLost) {
        simulate(nodes, Map.of(), () -> {
            source.trim(6);
            settle();
            drill();
            deleteBefore(T0, drillStart);
            world.crash(false);
            change(SHORT);
            source.trim(sourceStart);
            assertRestoreMisses(lastLost >= 0, 6, lastLost);
        });
    }

    @ParameterizedTest
    @CsvSource({"11, 11, true", "12, 12, false", "11, 30, true", "-1, -1, true"})
    void aDeletionOnBothClustersIsALossUnlessAllGroupsAreKnownToHaveReadIt(long atStop, long atRestore, boolean lost) {
        simulate(1, Map.of(), () -> {
            commit("g", atStop);
            settle();
            drill();
            deleteBefore(T0, 12);
            source.trim(12);
            commit("g", atRestore);
            assertRestoreMisses(lost, 0, 11);
        });
    }

    @Test
    void anUnreadableGroupHidesNoLoss() {
        simulate(1, Map.of(), () -> {
            commit("g", 12);
            settle();
            drill();
            deleteBefore(T0, 12);
            source.trim(12);
            commit("late", 3);
            world.source.groups.loading.add("late");

            assertThat(causes(world.operator.restore("t0", Permit.DRY_RUN)))
                    .anyMatch(notice -> notice.is(StatusCode.RESTORE_MISSES_RECORDS));
            // The restore waits in vain for the group's offsets, and the finding must outlast the reviews of that time.
            assertThat(Operator.errorOf(world.operator.restore("t0"))).isNotZero();
            assertThat(world.ledger())
                    .anyMatch(entry -> entry.kind() == LedgerEntry.Kind.COPY_SUSPECT && entry.lastOffset() == 11);
        });
    }

    private void commit(String group, long offset) {
        if (offset >= 0) {
            world.source.groups.commit(group, "t0", 0, offset, -1);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms, 900000, 12, 30, true",
        "retention.ms, 60000, 12, 30, false",
        "retention.ms, 60000, 30, 12, false",
        "retention.bytes, 900000, 12, 12, true",
        "retention.bytes, 2000, 12, 12, false"
    })
    @Tag("full")
    void aRetentionOfTheDestinationExplainsOnlyWhatHasExpired(
            String key, String limit, long drillStart, long sourceStart, boolean lost) {
        settings.put("log.retention.check.interval.ms", "900000");
        simulate(1, Map.of(key, limit), () -> {
            ok(world.operator.alter("topic.properties.exclude", key));
            world.run(50_000);
            drill();
            deleteBefore(T0, drillStart);
            append(20);
            source.trim(sourceStart);
            assertRestoreMisses(lost, 0, 11);
        });
    }

    @ParameterizedTest
    @CsvSource({"log.retention.ms, 1000", "log.retention.bytes, 1", "log.cleanup.policy, compact"})
    @Tag("full")
    void aChangedBrokerDefaultRemovesNoHeldRecord(String key, String value) {
        simulate(1, Map.of(), () -> {
            world.source.defaults.putAll(
                    Map.of("cleanup.policy", "delete", "retention.ms", "604800000", "retention.bytes", "-1"));
            deleteByMistake(30);
            drill();
            world.applications.alterConfig(ConfigResource.Type.BROKER, "", key, value);
            settle();
            world.crash(false);
            settle();
            assertThat(readable()).isEqualTo(30);
            restore();
            assertHeld();
        });
    }

    @Test
    void aFullDiskIsFreedDespiteTheHold() {
        simulate(1, Map.of(), () -> {
            deleteByMistake(30);
            drill();
            world.applications.alterConfig(
                    ConfigResource.Type.BROKER, "", "log.disk.min.free.bytes", "1000000000000000");
            settle();
            assertThat(deleteBefore(T0, 10)).isEqualTo(10);
        });
    }

    @Test
    void kafkaStreamsPurgesDespiteTheHold() {
        String topic = "app-by-key-repartition";
        simulate(() -> {
            world.configs.put("topics.include", topic);
            source = world.source.create(topic, 1).partitions.get(0);
            append(10);
            world.startMirror();
            world.awaitEqual();
            world.source.configs.put(topic, SHORT);
            world.await("the hold", () -> world.topic(topic).configs().containsKey(RetentionRules.START_HELD));
            ok(world.operator.stop(topic));
            assertThat(deleteBefore(new TopicPartition(topic, 0), 10)).isEqualTo(10);
        });
    }

    @ParameterizedTest
    @CsvSource({"app, false", "another, true"})
    void aRestoreTakesADeletionForAPurgeOnlyIfTheApplicationReadsTheTopic(String group, boolean lost) {
        String topic = "app-join-subscription-response-topic";
        simulate(() -> {
            world.configs.put("topics.include", topic);
            source = world.source.create(topic, 1).partitions.get(0);
            append(10);
            world.source.groups.commit(group, topic, 0, 3, -1);
            world.startMirror();
            world.awaitEqual();
            settle();
            ok(world.operator.stop(topic));
            deleteBefore(new TopicPartition(topic, 0), 12);
            source.trim(12);
            assertThat(causes(world.operator.restore(topic, Permit.DRY_RUN)).stream()
                            .anyMatch(notice -> notice.is(StatusCode.RESTORE_MISSES_RECORDS)))
                    .isEqualTo(lost);
        });
    }

    @Test
    void aMistakeThatIsRevertedDuringAPauseIsHeld() {
        simulate(1, Map.of(), () -> {
            ok(world.operator.pause("t0"));
            deleteByMistake(30);
            ok(world.operator.resume("t0"));
            assertHeld();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHoldEndsIfTheSourceRemovedNothing(boolean compacts) {
        simulate(1, Map.of(), () -> {
            change(compacts ? COMPACT : SHORT);
            assertHeld();
            revert();
            assertNotHeld();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHoldEndsWhenItsRecordsHaveExpired(boolean compacts) {
        simulate(1, Map.of("retention.ms", "70000"), () -> {
            removeByMistake(compacts);
            assertHeld();
            assertThat(gauge("topics.with.held.records")).isOne();
            world.run(45_000);
            assertNotHeld();
        });
    }

    @ParameterizedTest
    @CsvSource({
        "cleanup.policy, compact, 0, 27, 3",
        "retention.ms, 1000, 0, 30, 1",
        "retention.ms, 900000, 16, 16, 1",
        "retention.bytes, 0, 0, 30, 1"
    })
    void anAcceptanceRemovesWhatItsDryRunHasCounted(
            String key, String value, long sourceStart, long removed, int nodes) {
        simulate(nodes, Map.of(), () -> {
            change(Map.of(key, value));
            source.trim(sourceStart);
            Notice count = StatusCode.ACCEPT_REMOVES.of("records", removed);
            assertThat(causes(world.operator.recover("t0", Permit.ACCEPT_CONFIG, Permit.DRY_RUN)))
                    .map(cause -> cause.with("keptId", null))
                    .containsExactly(count);
            settle();
            assertThat(readable()).isEqualTo(30);

            assertThat(causes(world.operator.recover("t0", Permit.ACCEPT_CONFIG)))
                    .containsExactly(count);
            source.put(new SimpleRecord(world.source.env.wallMs(), new byte[] {9}, new byte[1]));
            settle();
            assertThat(readable()).isEqualTo(30 - removed);
            original = Map.of(key, value);
            assertNotHeld();
        });
    }

    @Test
    void anAcceptanceDoesNotCoverALaterChange() {
        simulate(1, Map.of(), () -> {
            change(Map.of("retention.ms", "900000"));
            world.source.configsError = Errors.UNKNOWN_SERVER_ERROR;
            ok(world.operator.recover("t0", Permit.ACCEPT_CONFIG));
            change(SHORT);
            assertHeld();
            world.source.configsError = Errors.NONE;
            assertHeld();
        });
    }
}
