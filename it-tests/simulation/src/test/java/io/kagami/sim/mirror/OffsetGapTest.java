package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.GroupDifference;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A failover that skips the offsets which the source may have used. */
class OffsetGapTest {
    private static final TopicPartition T1 = new TopicPartition("t1", 0);
    private static final Map<String, String> ONE_SHARD = Map.of("mirror.state.topic.num.partitions", "1");

    /** More than two indexes can hold. */
    private static final long HUGE = 5_000_000_000L;

    /** The group done has read all of t1, and the group slow has not. Returns the source's log of t1. */
    private static SourceLog mirrored(MirrorWorld world) {
        Stops.createTopics(world);
        SourceLog log = world.source.log("t1", 0);
        world.source.groups.commit("done", "t1", 0, log.end, -1);
        world.source.groups.commit("slow", "t1", 0, 1, -1);
        world.startMirror();
        world.awaitEqual();
        world.await("the synced offsets", () -> world.committed("done", "t1", 0) == log.end);
        world.run(12_000);
        return log;
    }

    private static Receipt.Gap gap(MirrorWorld world) {
        return Stops.receipt(world, "t1").partitions().get(0).offsetGap();
    }

    private static long firstRecordFrom(MirrorWorld world, long from) {
        for (long offset = from; ; ) {
            long next = offset;
            List<RecordBatch> batches = world.applications
                    .retry(() -> world.applications.records.fetch(T1, next, IsolationLevel.READ_COMMITTED, 1))
                    .batches();
            assertThat(batches).as("batches from offset %d", offset).isNotEmpty();
            if (!batches.get(0).isControlBatch()) {
                return batches.get(0).baseOffset();
            }
            offset = batches.get(0).nextOffset();
        }
    }

    private static long endOfEpoch(MirrorWorld world, int epoch) {
        OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
        request.topics()
                .add(new OffsetForLeaderTopic()
                        .setTopic("t1")
                        .setPartitions(List.of(new OffsetForLeaderPartition().setLeaderEpoch(epoch))));
        return world.applications
                .client
                .send(world.leader("t1", 0).id(), request, OffsetForLeaderEpochResponseData.class)
                .topics()
                .find("t1")
                .partitions()
                .get(0)
                .endOffset();
    }

    /** Each partition has skipped exactly that many offsets, on every replica. */
    private static void assertSkipped(MirrorWorld world, long offsets) {
        for (String topic : List.of("t0", "t1")) {
            for (Receipt.PartitionReceipt row : Stops.receipt(world, topic).partitions()) {
                long end = world.source.log(topic, row.partition()).end;
                assertThat(row.offsetGap()).isEqualTo(new Receipt.Gap(end, end + offsets, false));
                assertThat(row.endOffset()).isEqualTo(end + offsets);
                world.await(
                        "the replicas",
                        () -> world.world.nodes().stream()
                                .map(node -> world.auditor.log(node.id(), world.topic(topic), row.partition()))
                                .allMatch(log -> log != null && log.end() == end + offsets));
            }
        }
        assertThat(world.committed("done", "t1", 0)).isEqualTo(gap(world).endOffset());
        assertThat(world.committed("slow", "t1", 0)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 1_000, HUGE})
    @Tag("full")
    void aConsumerInsideTheGapReadsTheFirstNewRecord(long offsets) {
        MirrorWorld.simulate(1, 3, Map.of(), world -> {
            SourceLog log = mirrored(world);
            long end = log.end;
            world.source.stopAll();

            ok(world.operator.stopWithGap("all", offsets));

            assertSkipped(world, offsets);
            assertThat(Stops.receipt(world, "t1").groups())
                    .extracting(Receipt.GroupReceipt::group, Receipt.GroupReceipt::difference)
                    .containsExactlyInAnyOrder(tuple("done", null), tuple("slow", null));
            assertThat(world.applications.records.offset(
                            T1, ListOffsetsRequest.LATEST_TIMESTAMP, IsolationLevel.READ_COMMITTED))
                    .isEqualTo(end + offsets);
            assertThat(endOfEpoch(world, log.epoch)).isEqualTo(end);
            world.run(1_000);
            long laterMs = world.source.env.wallMs();
            assertThat(world.applications.produce("t1", 0)).isEqualTo(end + offsets);
            assertThat(world.applications.records.offset(T1, laterMs, IsolationLevel.READ_COMMITTED))
                    .isEqualTo(end + offsets);
            world.crash();
            for (long stored : List.of(end, end + offsets / 2, end + offsets)) {
                assertThat(firstRecordFrom(world, stored)).isEqualTo(end + offsets);
            }
            assertThat(world.operator.cli("storage", "scrub").exitCode()).isZero();
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void aKillAtAnyStepLeavesOneGap() {
        CrashPoint.sweep((world, crash) -> {
            mirrored(world);
            world.source.stopAll();
            crash.during(
                    () -> ok(world.operator.stopWithGap("all", HUGE)),
                    () -> Stops.all(world, Phase.STOPPED),
                    world.random.nextBoolean());
            ok(world.operator.stopWithGap("all", HUGE));
            ok(world.operator.stopWithGap("all", 2 * HUGE));
            assertSkipped(world, HUGE);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"t1", OwnTopics.MIRROR_STATE})
    @Tag("full")
    void anotherLeaderOrCoordinatorLeavesTheSameGap(String ledTopic) {
        MirrorWorld.simulate(2, 3, ONE_SHARD, world -> {
            mirrored(world);
            world.source.stopAll();
            world.world.nodes().forEach(node -> node.data().slow(20));
            world.operator.async(() -> world.operator.stopWithGap("all", HUGE));
            world.await(
                    "the operation", () -> !world.auditor.operations().running().isEmpty());
            world.run(world.random.nextInt(1_500));
            Node former = world.failOver(ledTopic, 0);
            world.await(
                    "the stop",
                    () -> world.topic("t1").desired() == Desired.STOPPED && Stops.all(world, Phase.STOPPED));
            former.start();
            world.restartAll();
            ok(world.operator.stopWithGap("all", 1L));
            assertSkipped(world, HUGE);
        });
    }

    @Test
    void theGapCountsFromTheSourcesLastKnownEndAfterARestart() {
        MirrorWorld.simulate(world -> {
            SourceLog log = mirrored(world);
            ok(world.operator.alter("throttle.rate", "1"));
            world.source.produce(log, 100);
            world.source.groups.commit("done", "t1", 0, log.end, -1);
            world.run(12_000);
            world.source.stopAll();
            world.crash(false);
            long mirroredEnd = world.log("t1", 0).end();
            assertThat(mirroredEnd).isLessThan(log.end);

            MirrorResponse preview = ok(world.operator.stopWithGap("t1", 500L, Permit.DRY_RUN));
            ok(world.operator.stopWithGap("t1", 500L, Permit.FORCE));

            assertThat(gap(world)).isEqualTo(new Receipt.Gap(mirroredEnd, log.end + 500, false));
            assertThat(Stops.result(preview, "t1").causes())
                    .filteredOn(cause -> cause.is(StatusCode.OFFSET_GAP_FORECAST))
                    .extracting(cause -> Long.parseLong(cause.values().get("offsets")))
                    .containsExactly(log.end + 500 - mirroredEnd);
            assertThat(Stops.receipt(world, "t1").groups())
                    .extracting(Receipt.GroupReceipt::difference)
                    .doesNotContain(GroupDifference.AHEAD);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void anEstimateCoversASourceThatGoesOnUnseen(boolean restart) {
        MirrorWorld.simulate(world -> {
            world.configs.remove("fetch.max.bytes");
            world.configs.remove("fetch.response.max.bytes");
            SourceLog log = mirrored(world);
            for (int second = 0; second < 15; second++) {
                log.appendBatch(200, 1);
                world.run(1_000);
            }
            world.source.stopAll();
            world.run(100_000);
            if (restart) {
                world.crash(false);
            }

            Operator.CliResult result =
                    world.operator.cli("mirrors", "failover", "m", "--topics", "all", "--offset-gap", "auto", "--yes");

            assertThat(result.exitCode()).as(result.err()).isZero();
            assertThat(gap(world).estimated()).isTrue();
            assertThat(gap(world).endOffset() - log.end).isBetween(200 * 100 * 4L, 200 * 100 * 10L);
            assertThat(Stops.receipt(world, "t0").partitions())
                    .extracting(row -> row.offsetGap().endOffset() - row.lastMirroredOffset())
                    .containsOnly(10_000L);
        });
    }

    @Test
    void anEstimateNeedsARate() {
        MirrorWorld.simulate(world -> {
            Stops.mirrored(world);
            world.crash(false);
            world.source.stopAll();

            assertThat(refusal(world.operator.stopWithGap("t1", null, Permit.FORCE, Permit.DRY_RUN)))
                    .containsExactly(StatusCode.OFFSET_GAP_RATE_UNKNOWN);
            assertThat(refusal(world.operator.stopWithGap("t1", null, Permit.FORCE)))
                    .containsExactly(StatusCode.OFFSET_GAP_RATE_UNKNOWN);
            assertThat(world.topic("t1").desired()).isEqualTo(Desired.MIRRORING);
            ok(world.operator.stopWithGap("t1", 50L, Permit.FORCE));
            assertThat(world.log("t1", 0).end()).isEqualTo(gap(world).startOffset() + 50);
        });
    }

    @Test
    void invalidRequestsChangeNothing() {
        MirrorWorld.simulate(world -> {
            mirrored(world);
            MirrorTopicsRequest withoutOption =
                    new MirrorTopicsRequest("m", List.of("t1"), List.of(), List.of()).withOffsetGap(5L);
            assertThat(List.of(
                            world.operator.stopWithGap("t1", 0L),
                            world.operator.stopWithGap("t1", -1L),
                            world.operator.stopWithGap("t1", OffsetGap.SIZE_MAX + 1),
                            world.operator.stopWithGap("t1", Long.MAX_VALUE),
                            world.operator.stopWithGap("t1", 5L, Permit.DRAIN),
                            world.operator.send(PrivateApi.STOP_MIRROR_TOPICS, withoutOption, MirrorResponse.class)))
                    .allSatisfy(response -> assertThat(errorOf(response)).isEqualTo(Errors.INVALID_REQUEST.code()));
            for (String value : List.of("0", "many", "99999999999999999999")) {
                assertThat(world.operator
                                .cli("mirrors", "failover", "m", "--topics", "t1", "--yes", "--offset-gap", value)
                                .exitCode())
                        .isEqualTo(2);
            }
            assertThat(codes(ok(world.operator.stopWithGap("t1", HUGE, Permit.DRY_RUN))))
                    .contains(StatusCode.OFFSET_GAP_FORECAST);
            world.assertEqual();

            ok(world.operator.stop("t1"));
            assertThat(refusal(world.operator.stopWithGap("t1", 5L))).containsExactly(StatusCode.OFFSET_GAP_MISSED);
        });
    }

    @Test
    void theReceiptNamesAGapThatTheSourceHasPassed() {
        MirrorWorld.simulate(world -> {
            SourceLog log = mirrored(world);
            ok(world.operator.pause("t1"));
            world.awaitPhase("t1", Phase.PAUSED);
            world.source.produce(log, 30);

            ok(world.operator.stopWithGap("t1", 5L));

            assertThat(Stops.receipt(world, "t1").differences())
                    .contains(StatusCode.OFFSET_GAP_EXCEEDED.of("names", 0).text());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"start", "restore", "restore after writes"})
    @Tag("full")
    void mirroringAgainRemovesTheGap(String how) {
        MirrorWorld.simulate(1, 3, Map.of(), world -> {
            SourceLog log = mirrored(world);
            long end = log.end;
            ok(world.operator.stopWithGap("t1", HUGE));
            assertThat(world.operator
                            .cli("mirrors", "verify", "m", "--topics", "t1")
                            .exitCode())
                    .isZero();
            world.source.produce(log, 5);
            if (how.endsWith("writes")) {
                world.applications.produce("t1", 0);
            }

            MirrorResponse result = ok(how.equals("start") ? world.operator.start("t1") : world.operator.restore("t1"));

            assertThat(codes(result).contains(StatusCode.RESTORE_TRUNCATES)).isEqualTo(how.endsWith("writes"));
            world.awaitEqual();
            assertThat(world.committed("done", "t1", 0)).isEqualTo(end);
            world.crash();
            world.awaitEqual();
            assertThat(world.operator.cli("mirrors", "verify", "m").exitCode()).isZero();
            ok(world.operator.stop("t1"));
            assertThat(world.applications.produce("t1", 0)).isEqualTo(log.end + 1);
        });
    }
}
