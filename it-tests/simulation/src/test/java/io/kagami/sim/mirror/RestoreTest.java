package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Undoing a failover. Each test begins with t0 stopped at offset 30, and the group billing at offset 5. */
class RestoreTest {
    private static final TopicPartition T0 = new TopicPartition("t0", 0);
    private static final Map<String, String> COMPACTED = Map.of("cleanup.policy", "compact");

    private MirrorWorld world;

    private void simulate(Map<String, String> configs, Runnable scenario) {
        MirrorWorld.simulate(started -> {
            failOver(started, configs);
            scenario.run();
        });
    }

    private void failOver(MirrorWorld started, Map<String, String> configs) {
        world = started;
        world.configs.put("groups.exclude", "local");
        world.source.configs.put("t0", configs);
        world.source.create("t0", 1);
        produceOnSource(30);
        world.source.groups.commit("billing", "t0", 0, 5, -1);
        world.startMirror();
        world.awaitEqual();
        world.await("the synced offset", () -> offset("billing") == 5);
        ok(world.operator.stop("t0"));
    }

    private void produceOnSource(int records) {
        for (int i = 0; i < records; i++) {
            world.source
                    .log("t0", 0)
                    .put(new SimpleRecord(world.source.env.wallMs(), new byte[] {(byte) i}, new byte[10]));
        }
    }

    private void drill() {
        world.applications.produce("t0", 0);
        world.applications.begin("abandoned", "t0", 0);
        world.applications.commit("billing", "t0", 0, 20);
        world.applications.commit("drill", "t0", 0, 32);
        world.applications.records.deleteBefore(T0, 10);
        world.setTopicConfig("t0", "retention.ms", "-1");
        produceOnSource(10);
    }

    private long offset(String group) {
        return world.committed(group, "t0", 0);
    }

    private long firstOffsetFrom(long offset) {
        return world.applications
                .records
                .fetch(T0, offset, IsolationLevel.READ_UNCOMMITTED, 1)
                .batches()
                .get(0)
                .baseOffset();
    }

    private boolean isRestoring() {
        return world.topic("t0").permits().contains(Mark.RESTORE);
    }

    private static List<StatusCode> codes(MirrorResponse response) {
        return response.topics().get(0).causes().stream()
                .map(cause -> StatusCode.valueOf(cause.code()))
                .toList();
    }

    private List<StatusCode> restore() {
        MirrorResponse response = ok(world.operator.restore("all"));
        world.auditor.claims().checkRestored("t0", "local");
        return codes(response);
    }

    @Test
    void undoesWritesDeletionsCommitsAndConfigChangesAsPreviewed() {
        simulate(Map.of(), () -> {
            drill();
            world.applications.commit("local", "t0", 0, 25);

            List<StatusCode> preview = codes(ok(world.operator.restore("all", Permit.DRY_RUN)));

            assertThat(world.writable("t0", 0)).isTrue();
            assertThat(world.ledger()).isEmpty();
            assertThat(restore())
                    .isEqualTo(preview)
                    .containsExactly(
                            StatusCode.RESTORE_TRUNCATES,
                            StatusCode.RESTORE_RECOPIES,
                            StatusCode.RESTORE_RESETS_OFFSETS,
                            StatusCode.RESTORE_DELETES_OFFSETS,
                            StatusCode.RESTORE_RESETS_CONFIGS);
            assertThat(offset("local")).isEqualTo(25);
            assertThat(world.ledger())
                    .filteredOn(entry -> entry.salvaged() != null)
                    .extracting(LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactly(tuple(30L, 32L), tuple(0L, 32L));
            assertThat(codes(ok(world.operator.restore("t0")))).containsExactly(StatusCode.NOTHING_TO_RESTORE);
            ok(world.operator.pause("t0"));
            assertThat(codes(ok(world.operator.restore("t0"))))
                    .containsExactly(StatusCode.NOTHING_TO_RESTORE, StatusCode.TOPIC_PAUSED);
            ok(world.operator.resume("t0"));
            world.auditor.claims().checkDrained("t0", ok(world.operator.drain("t0", 30_000)));
        });
    }

    /** Such partitions can catch up before the coordinator first looks, and no later fetch response names them. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void topicsThatAreIdleOnTheSourceAreRestored(int nodes) {
        MirrorWorld.simulate(1, nodes, Map.of("mirror.metadata.refresh.interval.ms", ""), started -> {
            started.source.create("t1", 3);
            started.source.evictsSessions = false;
            started.configs.put("fetch.wait.max.ms", "100");
            failOver(started, Map.of());
            ok(world.operator.stop("t1"));
            world.run(5_000);

            restore();

            assertThat(List.of(world.topic("t0"), world.topic("t1")))
                    .noneMatch(topic -> topic.permits().contains(Mark.RESTORE));
        });
    }

    @Test
    void aVerificationDoesNotCompareTheRecordsThatARestoreIsAboutToTruncate() {
        simulate(Map.of(), () -> {
            drill();
            var restore = world.operator.async(() -> world.operator.restore("t0"));
            world.await("the restore's start", this::isRestoring);
            world.source.epochsError = Errors.NOT_LEADER_OR_FOLLOWER;

            var verification = world.operator.verify("t0");

            assertThat(verification.ranges()).isEmpty();
            assertThat(verification.findings())
                    .anyMatch(finding -> finding.notice().is(StatusCode.ALIGNMENT_PENDING));
            world.source.epochsError = Errors.NONE;
            ok(restore.join());
        });
    }

    @Test
    void aPlainStartNamesWhatItLeavesDifferent() {
        simulate(Map.of(), () -> {
            drill();

            assertThat(codes(ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL))))
                    .containsExactly(
                            StatusCode.START_KEEPS_GAPS,
                            StatusCode.START_KEEPS_OFFSETS,
                            StatusCode.START_KEEPS_CONFIGS);
        });
    }

    @Test
    void onlyALogThatApplicationsHaveWrittenGetsAKeptRange() {
        simulate(Map.of(), () -> {
            restore();
            assertThat(world.auditor.image().topicIndex().keptRanges()).isEmpty();

            ok(world.operator.stop("t0"));
            world.applications.produce("t0", 0);
            restore();
            assertThat(world.auditor.image().topicIndex().keptRanges()).hasSize(1);
        });
    }

    @Test
    void aCompactedLogIsCopiedAgainOnlyIfItCanDiffer() {
        simulate(COMPACTED, () -> {
            assertThat(restore()).isEmpty();

            ok(world.operator.stop("t0"));
            world.applications.produce("t0", 0);
            assertThat(restore()).contains(StatusCode.RESTORE_RECOPIES);

            world.source.configs.put("t0", Map.of("cleanup.policy", "compact", "delete.retention.ms", "5000"));
            world.run(5_000);
            ok(world.operator.recover("t0", Permit.ACCEPT_CONFIG));
            world.run(1_000);
            ok(world.operator.stop("t0"));
            world.run(6_000);
            assertThat(restore()).contains(StatusCode.RESTORE_RECOPIES);
            assertThat(world.ledger()).extracting(LedgerEntry::kind).containsOnly(LedgerEntry.Kind.FAILBACK_CUT);
        });
    }

    @Test
    void recordsReturnThatWereCompactedUnderAPolicyWhichIsGoneAgain() {
        simulate(Map.of(), () -> {
            world.setTopicConfig("t0", "cleanup.policy", "compact");
            world.setTopicConfig("t0", "segment.ms", "1000");
            world.applications.records.produce(
                    T0,
                    null,
                    MemoryRecords.withRecords(
                            Compression.NONE,
                            new SimpleRecord(world.source.env.wallMs(), new byte[] {7}, new byte[1])));
            world.run(2_000);
            world.applications.produce("t0", 0);
            world.run(20_000);
            assertThat(firstOffsetFrom(7)).isEqualTo(8);
            world.setTopicConfig("t0", "cleanup.policy", null);

            assertThat(restore()).contains(StatusCode.RESTORE_RECOPIES);
            assertThat(firstOffsetFrom(7)).isEqualTo(7);
        });
    }

    @Test
    void theStopPositionCountsEvenIfCompactionHasRemovedEveryMirroredRecord() {
        simulate(COMPACTED, () -> {
            world.applications.commit("local", "t0", 0, 25);
            world.setTopicConfig("t0", "segment.ms", "1000");
            SimpleRecord[] updates = new SimpleRecord[30];
            Arrays.setAll(
                    updates, i -> new SimpleRecord(world.source.env.wallMs(), new byte[] {(byte) i}, new byte[1]));
            world.applications.records.produce(T0, null, MemoryRecords.withRecords(Compression.NONE, updates));
            world.run(2_000);
            world.applications.produce("t0", 0);
            world.await("the compaction", () -> firstOffsetFrom(0) >= 30);

            MirrorResponse response = ok(world.operator.restore("all"));
            assertThat(codes(response)).startsWith(StatusCode.RESTORE_TRUNCATES, StatusCode.RESTORE_RECOPIES);
            assertThat(response.topics().get(0).causes().get(0).values()).containsEntry("offsets", "32");
            assertThat(offset("local")).isEqualTo(25);
            world.auditor.claims().checkRestored("t0", "local");
        });
    }

    @Test
    void expiredRecordsAreNotCopiedAgain() {
        simulate(Map.of("retention.ms", "15000"), () -> {
            world.setTopicConfig("t0", "retention.ms", "-1");
            world.run(20_000);
            world.source.groups.commit("billing", "t0", 0, 31, -1);
            produceOnSource(1);
            world.applications.records.deleteBefore(T0, 10);

            assertThat(restore()).containsExactly(StatusCode.RESTORE_RESETS_CONFIGS);
        });
    }

    /** The destination has deleted ten records since the failover, which the source still has. */
    @ParameterizedTest
    @CsvSource({
        "retention.bytes, 100, false, false",
        "retention.bytes, 100, true, true",
        "retention.bytes, 100000, false, true",
        "retention.ms, -1, false, true",
        "retention.ms, 9000000000000000, false, true",
        "retention.ms, 15000, false, false",
        "cleanup.policy, compact, false, true"
    })
    void deletedRecordsAreCopiedAgainUnlessTheSourcesRetentionExplainsThem(
            String key, String value, boolean written, boolean copied) {
        simulate(Map.of(key, value), () -> {
            world.setTopicConfig("t0", "retention.ms", "-1");
            world.setTopicConfig("t0", "retention.bytes", "-1");
            world.setTopicConfig("t0", "cleanup.policy", "delete");
            world.run(20_000);
            if (written) {
                world.applications.produce("t0", 0);
            }
            world.applications.records.deleteBefore(T0, 10);

            assertThat(codes(ok(world.operator.restore("all", Permit.DRY_RUN))).contains(StatusCode.RESTORE_RECOPIES))
                    .isEqualTo(copied);
        });
    }

    @Test
    void anEmptiedLogAndADeletedTopicAreCopiedAgain() {
        simulate(Map.of(), () -> {
            world.source.log("t0", 0).trim(3);
            world.applications.commit("billing", "t0", 0, 5);
            world.applications.records.deleteBefore(T0, world.applications.produce("t0", 0) + 1);
            assertThat(restore()).containsExactly(StatusCode.RESTORE_RECOPIES);

            ok(world.operator.alter("topics.include", "other"));
            ok(world.operator.stop("t0"));
            world.applications.admin.deleteTopic("t0");
            assertThat(codes(ok(world.operator.restore("t0")))).containsExactly(StatusCode.RESTORE_CREATES);
            world.awaitEqual();
        });
    }

    @Test
    void aTopicThatIsStillConsumedNeedsForce() {
        simulate(Map.of(), () -> {
            world.applications.commit("billing", "t0", 0, 20);
            world.applications.join("billing", "t0");

            assertThat(codes(world.operator.restore("all"))).containsExactly(StatusCode.RESTORE_OF_ACTIVE);
            assertThat(world.writable("t0", 0)).isTrue();
            assertThat(codes(ok(world.operator.restore("all", Permit.FORCE))))
                    .containsExactly(StatusCode.RESTORE_SKIPS_GROUPS);
            assertThat(offset("billing")).isEqualTo(20);

            world.applications.leave("billing");
            world.await("the source's offset", () -> offset("billing") == 5);
        });
    }

    @Test
    void nothingChangesWithoutTheSourceOrWithAGlobAsExclusion() {
        simulate(Map.of(), () -> {
            MirrorTopicsRequest glob = new MirrorTopicsRequest(
                    MirrorWorld.MIRROR, List.of("all"), List.of("t*"), List.of(), "a", null, null);
            assertThat(errorOf(world.operator.command(PrivateApi.RESTORE_MIRROR_TOPICS, glob)))
                    .isEqualTo(Errors.INVALID_REQUEST.code());
            world.source.stopAll();

            assertThat(errorOf(world.operator.restore("all"))).isEqualTo(Errors.NETWORK_EXCEPTION.code());
            assertThat(world.writable("t0", 0)).isTrue();
        });
    }

    @Test
    void anUnfinishedRestoreIsNotReadyAndOutlastsAPauseAndItsOperation() {
        simulate(Map.of(), () -> {
            drill();
            world.source.groups.denied.add("billing");
            var operation = world.operator.async(() -> world.operator.restore("all"));
            world.awaitPhase("t0", Phase.MIRRORING);
            world.run(5_000);

            assertThat(world.operator.check("all").findings())
                    .anyMatch(finding -> finding.notice().is(StatusCode.RESTORE_PENDING));
            assertThat(codes(world.operator.stop("t0"))).containsExactly(StatusCode.RESTORE_PENDING);
            ok(world.operator.pause("t0"));
            assertThat(codes(operation.join())).containsExactly(StatusCode.TOPIC_PAUSED);
            assertThat(codes(world.operator.restore("t0", Permit.DRY_RUN))).containsExactly(StatusCode.TOPIC_PAUSED);

            world.source.groups.denied.clear();
            world.crash();
            ok(world.operator.resume("t0"));
            world.await("the end of the restore", () -> !isRestoring());
            world.auditor.claims().checkRestored("t0");
        });
    }

    @Test
    void aCrashAtAnyDiskChangeOnlyDelaysIt() {
        CrashPoint.sweep((started, crash) -> {
            failOver(started, Map.of("cleanup.policy", "compact,delete"));
            drill();

            crash.during(() -> world.operator.restore("all"), () -> !isRestoring(), world.random.nextBoolean());

            finishAfterFault();
        });
    }

    @Test
    @Tag("full")
    void aClusterLosesAnyNodeDuringIt() {
        MirrorWorld.simulate(2, 3, Map.of(), started -> {
            failOver(started, Map.of());
            drill();
            var operation = world.operator.async(() -> world.operator.restore("all"));
            world.run(world.random.nextInt(world.random.nextBoolean() ? 200 : 2_500));

            world.kill(world.world.node(1 + world.random.nextInt(3)), world.random.nextBoolean());
            world.await("the response", 400_000, operation::isDone);
            world.restartAll();

            finishAfterFault();
        });
    }

    /** A fault before the topic was marked leaves it stopped, and the operator repeats the command. */
    private void finishAfterFault() {
        world.await(
                "the end of the operation",
                () -> world.auditor.operations().running().isEmpty());
        if (!world.topic("t0").mirrored()) {
            ok(world.operator.restore("all"));
        }
        world.await("the end of the restore", () -> !isRestoring());
        world.awaitEqual();
        world.auditor.claims().checkRestored("t0");
    }

    @Test
    void aPatternLeavesOutADrainedTopicThatHasTakenWrites() {
        MirrorWorld.simulate(started -> {
            world = started;
            Stops.mirrored(world);
            ok(world.operator.drain("all", 30_000));
            world.applications.produce("t0", 1);

            MirrorResponse response = ok(world.operator.restore("all"));

            assertThat(response.topics()).extracting(result -> result.topic()).containsExactly("t1");
            assertThat(response.notices()).containsExactly(StatusCode.RESTORE_LEAVES_OUT.of("topics", "t0"));
            assertThat(world.writable("t0", 1)).isTrue();
            assertThat(codes(ok(world.operator.restore("t0")))).contains(StatusCode.RESTORE_TRUNCATES);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void aPatternLeavesOutATopicThatFailedOverMoreThanADayAgoAndHasTakenWrites(int nodes) {
        MirrorWorld.simulate(1, nodes, Map.of(), started -> {
            List.of("t-idle", "t-drilled", "t.moved").forEach(topic -> started.source.create(topic, 2));
            failOver(started, Map.of());
            ok(world.operator.stop("t-idle"));
            ok(world.operator.stop("t.moved"));
            world.applications.produce("t0", 0);
            world.applications.produce("t.moved", 1);
            setClocks(Duration.ofHours(23));
            assertThat(ok(world.operator.restore("all", Permit.DRY_RUN)).topics())
                    .hasSize(3);

            setClocks(Duration.ofHours(25));
            world.crash(false);
            world.run(20_000);
            ok(world.operator.stop("t-drilled"));
            world.applications.produce("t-drilled", 0);
            assertThat(List.of(
                            world.operator.restore("t.*", Permit.DRY_RUN), world.operator.restore("all", Permit.FORCE)))
                    .allSatisfy(response -> {
                        assertThat(ok(response).topics())
                                .extracting(result -> result.topic())
                                .containsExactlyInAnyOrder("t-idle", "t-drilled");
                        assertThat(response.notices())
                                .containsExactly(StatusCode.RESTORE_LEAVES_OUT.of("topics", "t.moved, t0"));
                    });
            assertThat(ok(world.operator.restore("all")).topics()).isEmpty();
            assertThat(world.writable("t0", 0)).isTrue();

            assertThat(codes(ok(world.operator.restore("t0")))).contains(StatusCode.RESTORE_TRUNCATES);
            assertThat(codes(ok(world.operator.restore("t\\.moved")))).contains(StatusCode.RESTORE_TRUNCATES);
            world.awaitEqual();
        });
    }

    private void setClocks(Duration ahead) {
        world.world.nodes().forEach(node -> node.machine().setClock(ahead.toMillis()));
    }
}
