package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.Stops.mirrored;
import static io.kagami.sim.mirror.Stops.receipt;
import static io.kagami.sim.mirror.Stops.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Drains, dry runs and lag reports with the default refresh interval, which leaves cached state stale. */
class DrainTest {
    private static void mirroring(Consumer<MirrorWorld> scenario) {
        simulate(1, 1, Map.of("mirror.metadata.refresh.interval.ms", ""), world -> {
            world.source.holes = 0;
            world.source.produce(world.source.create("t0", 1).partitions.get(0));
            world.startMirror();
            world.awaitEqual();
            world.run(2000);
            scenario.accept(world);
        });
    }

    /** Returns the number of new records. */
    private static long produce(MirrorWorld world) {
        SourceLog log = world.source.log("t0", 0);
        long before = log.end;
        world.source.produce(log);
        return log.end - before;
    }

    private static void throttle(MirrorWorld world) {
        world.source.throttleMs = 500;
        world.source.emptied = 1;
        world.run(2000);
    }

    private static double gauge(MirrorWorld world, String name, String... tags) {
        return world.world.node(1).mirrorGauge(name, tags);
    }

    private static String message(MirrorResponse response) {
        return response.topics().get(0).errorMessage();
    }

    private static Receipt.PartitionReceipt stop(MirrorWorld world, Permit... permits) {
        ok(world.operator.stop("t0", permits));
        return receipt(world, "t0").partitions().get(0);
    }

    @ParameterizedTest
    @CsvSource({"2000, true", "60000, false"})
    void aPreviewIsBlockedByTheProducersThatBlockTheDrain(long intervalMs, boolean blocked) {
        mirroring(world -> {
            produceEvery(world, intervalMs);
            assertThat(TargetWorld.codes(ok(world.operator.stop("t0", Permit.DRAIN, Permit.DRY_RUN)))
                            .contains(StatusCode.DRAIN_BLOCKED))
                    .isEqualTo(blocked);
            assertThat(Operator.errorOf(world.operator.drain("t0", 20_000)) != 0)
                    .isEqualTo(blocked);
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {8_000, 50_000})
    void aDrainWaitsUntilASlowProducerHasMissedTwoWrites(long intervalMs) {
        mirroring(world -> {
            for (int write = 0; write < 3; write++) {
                world.run(intervalMs);
                produce(world);
            }
            long lastMs = world.nowMs();
            assertThat(TargetWorld.codes(ok(world.operator.stop("t0", Permit.DRAIN, Permit.DRY_RUN))))
                    .contains(StatusCode.DRAIN_AWAITS_QUIET);
            assertThat(Operator.errorOf(world.operator.drain("t0", 7_000))).isNotZero();
            ok(world.operator.drain("t0", 120_000));
            assertThat(world.nowMs() - lastMs).isBetween(2 * intervalMs, 2 * intervalMs + 5_000);
        });
    }

    @Test
    void theReceiptOfADrainTrustsTheSyncOfAnEarlierCoordinator() {
        mirroring(world -> {
            world.operator.async(() -> world.operator.drain("t0", 30_000));
            world.world.node(1).data().slow(200);
            world.await("the stop", () -> world.topic("t0").stopping());
            world.source.stopAll();
            world.crash(false);
            world.run(20_000);
            assertThat(receipt(world, "t0").differences())
                    .containsExactly(StatusCode.CONFIGS_NOT_READ.of().text());
        });
    }

    private static void produceEvery(MirrorWorld world, long intervalMs) {
        produce(world);
        world.world.scheduler().after(intervalMs, () -> produceEvery(world, intervalMs));
    }

    @Test
    void aDrainUnderAQuotaCountsTheMissingRecordsAndWaitsForThem() {
        mirroring(world -> {
            throttle(world);
            String missing = produce(world) + " records are not mirrored";
            assertThat(message(world.operator.drain("all", 10_000))).contains("not drained within 10 s", missing);
            var drain = world.operator.async(() -> world.operator.drain("all", 90_000));
            world.run(45_000);
            assertThat(world.operator.describe().syncs())
                    .anyMatch(sync ->
                            sync.name().equals("drain") && sync.notes().get(0).contains(missing));
            world.source.throttleMs = 0;
            world.auditor.claims().checkDrained("t0", ok(drain.join()));
        });
    }

    @Test
    void aDrainIncludesNewPartitionsAndTopicsAndNamesTheOthers() {
        mirroring(world -> {
            world.source.addPartition("t0", world.source.topics.get("t0"));
            world.source.produce(world.source.log("t0", 1));
            world.source.produce(world.source.create("t1", 1).partitions.get(0));
            world.source.create("other", 1);
            assertThat(world.operator.stop("all", Permit.DRAIN, Permit.DRY_RUN).topics())
                    .extracting(TopicResult::topic)
                    .containsExactlyInAnyOrder("t0", "t1");
            MirrorResponse response = ok(world.operator.drain("all", 30_000));
            assertThat(response.topics()).hasSize(2);
            assertThat(response.warnings()).containsExactly("source topic other is not mirrored: it was not started");
            world.auditor.claims().checkDrained("t0", response);
            world.auditor.claims().checkDrained("t1", response);
        });
    }

    @Test
    void offsetsThatAMissingTopicAclHidesAreNotReportedAsGone() {
        mirroring(world -> {
            world.source.groups.commit("g", "t0", 0, 1, 0);
            world.await("the offset", () -> world.committed("g", "t0", 0) == 1);
            world.source.metadataError = Errors.TOPIC_AUTHORIZATION_FAILED;
            world.source.groups.committed.get("g").clear();
            world.run(70_000);
            assertThat(world.operator.describe().syncs().toString())
                    .contains("DESCRIBE on topic t0")
                    .doesNotContain("gone");
            world.source.metadataError = Errors.NONE;
            world.run(70_000);
            assertThat(world.operator.describe().syncs().toString()).contains("gone");
        });
    }

    @ParameterizedTest
    @CsvSource({"true, another command stopped it", "false, it is paused"})
    void aStopOrAPauseFailsADrain(boolean stop, String reason) {
        mirroring(world -> {
            var drain = world.operator.async(() -> world.operator.drain("all", 3_600_000));
            world.run(100);
            ok(stop ? world.operator.stop("t0", Permit.FORCE) : world.operator.pause("t0"));
            assertThat(refusal(drain.join(), "t0")).contains(reason);
        });
    }

    @Test
    void aDrainNamesRecordsThatOnlyTheDestinationHasDeleted() {
        simulate(1, 1, Map.of("log.retention.check.interval.ms", "1000"), world -> {
            world.source.configs.put("t1", Map.of("retention.ms", "1000"));
            SourceLog log = mirrored(world);
            world.await("the deletion", () -> world.log("t1", 0).start() == log.end);
            assertThat(ok(world.operator.drain("t1", 30_000)).warnings())
                    .singleElement()
                    .asString()
                    .contains("lacks the offsets [0, " + log.end + ") of partition 0");
        });
    }

    @Test
    void aThrottledPartitionShowsItsStallAndAStopCountsItsLoss() {
        mirroring(world -> {
            throttle(world);
            long missing = produce(world);
            world.run(25_000);
            assertThat(world.operator.status("t0", 0).lag()).isEqualTo(-1);
            assertThat(world.operator.describe().health().notes())
                    .contains(StatusCode.STALL_THROTTLED.of().with("partitions", "t0-0"));
            assertThat(gauge(world, "stalled.partitions", "reason", "throttled"))
                    .isOne();
            assertThat(gauge(world, "lag")).isEqualTo((double) missing);
            Receipt.PartitionReceipt row = stop(world);
            assertThat(row.recordsBehind()).isEqualTo(missing);
            assertThat(row.sourceSilent()).isFalse();
        });
    }

    @Test
    void aRefusedPartitionNeverReportsALagOfZero() {
        mirroring(world -> {
            world.source.refused = Errors.TOPIC_AUTHORIZATION_FAILED;
            produce(world);
            world.run(3000);
            for (int i = 0; i < 100; i++) {
                world.run(200);
                assertThat(world.operator.status("t0", 0).lag()).isNotZero();
                assertThat(gauge(world, "lag")).isNotZero();
            }
            assertThat(world.operator.describe().health().notes())
                    .anyMatch(notice(StatusCode.MISSING_ACL))
                    .anyMatch(note -> note.code().startsWith("STALL_"));
            assertThat(stop(world, Permit.FORCE)).matches(row -> row.recordsBehind() != 0 || row.sourceSilent());
        });
    }

    @Test
    void metricsCountPausedPartitionsAndSurviveARestartWithoutTheSource() {
        mirroring(world -> {
            assertThat(gauge(world, "lag")).isZero();
            assertThat(gauge(world, "source.up")).isOne();
            ok(world.operator.pause("t0"));
            world.run(1000);
            double missing = (double) produce(world);
            world.run(20_000);
            assertThat(gauge(world, "topic.lag", "topic", "t0"))
                    .isEqualTo(missing)
                    .isEqualTo(gauge(world, "lag"));
            assertThat(gauge(world, "lag.unknown.partitions")).isOne();
            assertThat(gauge(world, "caught.up.age.seconds")).isBetween(20.0, 25.0);

            world.source.stopAll();
            world.crash(false);
            world.run(10_000);
            assertThat(gauge(world, "source.up")).isZero();
            assertThat(gauge(world, "caught.up.age.seconds")).isGreaterThan(9);
        });
    }

    @Test
    void dryRunsChangeNothing() {
        mirroring(world -> {
            throttle(world);
            long missing = produce(world);
            assertThat(message(world.operator.stop("all", Permit.DRY_RUN)))
                    .contains("would become writable; its lag is " + missing);
            world.source.create("other", 2);
            assertThat(message(world.operator.start("other", Permit.DRY_RUN)))
                    .startsWith("would be created with 2 partitions");
            assertThat(world.topic("other")).isNull();
            assertThat(world.phase("t0")).isEqualTo(Phase.MIRRORING);

            world.source.throttleMs = 0;
            stop(world);
            assertThat(message(world.operator.start("t0", Permit.DRY_RUN, Permit.TRUNCATE_LOCAL)))
                    .contains("would become read-only", "would be truncated");
            world.run(2000);
            assertThat(world.phase("t0")).isEqualTo(Phase.STOPPED);
        });
    }

    @Test
    void aPausedPartitionReportsItsLastPolledBacklogWhenTheSourceIsDown() {
        mirroring(world -> {
            ok(world.operator.pause("t0"));
            world.run(1000);
            long missing = produce(world);
            world.run(10_000);
            world.source.stopAll();
            world.run(10_000);
            assertThat(world.operator.status("t0", 0).sourceOffset()).isEqualTo(world.source.log("t0", 0).end);
            Receipt.PartitionReceipt row = stop(world);
            assertThat(row.recordsBehind()).isEqualTo(missing);
            assertThat(row.sourceSilent()).isTrue();
        });
    }

    @Test
    void aDrainWarnsOfATopicThatWasStoppedWithoutOne() {
        mirroring(world -> {
            stop(world);
            assertThat(world.operator.drain("all", 30_000).warnings())
                    .singleElement()
                    .asString()
                    .contains("t0 was stopped earlier without a drain");
        });
    }

    @Test
    void aRollbackWithoutNewRecordsSaysThatNoneWasRemoved() {
        mirroring(world -> {
            stop(world, Permit.DRAIN);
            ok(world.operator.start("t0"));
            world.awaitEqual();
            assertThat(world.ledger()).singleElement().asString().contains("no application record was removed");
        });
    }
}
