package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.RelayWorld.COMMAND_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.mirror.core.push.Push;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What Kafka's retention, cleaner, replication and clients find in a topic that a buffer has moved. */
class MovedTopicTest {
    private static final Map<String, String> UNTIERED =
            Map.of("remote.storage.enable", "false", "local.retention.ms", "-2", "local.retention.bytes", "-2");

    private static void simulate(Map<String, String> configs, Consumer<RelayWorld> scenario) {
        simulate(400_000, configs, scenario);
    }

    private static void simulate(int bufferBytes, Map<String, String> configs, Consumer<RelayWorld> scenario) {
        RelayWorld.simulate(1, Map.of("mirror.buffer.bytes", Integer.toString(bufferBytes)), world -> {
            world.mirror.configs.put("fetch.response.max.bytes", "50000");
            world.source.holes = 0;
            world.source.configs.put(TOPIC, new TreeMap<>(configs));
            world.nextTarget.cleaners.enable(true);
            scenario.accept(world);
        });
    }

    private static MirrorResponse plan(RelayWorld world) {
        world.startMirrors();
        world.mirror.run(5_000);
        return world.to.push(TOPIC, Permit.DRY_RUN);
    }

    private static void move(RelayWorld world) {
        ok(world.to.push(TOPIC));
        world.awaitRelayed();
        ok(world.from.drain(TOPIC, COMMAND_MS));
        ok(world.to.handOver(TOPIC, COMMAND_MS));
        world.assertIdentical();
    }

    private static void put(RelayWorld world, String key, int bytes) {
        world.log(0)
                .put(new SimpleRecord(
                        world.source.env.wallMs() - 60_000, key.getBytes(StandardCharsets.UTF_8), new byte[bytes]));
    }

    private static List<RecordBatch> batches(RelayWorld world) {
        return world.next.log(TOPIC, 0).history.values().stream()
                .map(SourceLog.Batch::decode)
                .toList();
    }

    private static List<String> receiptCodes(RelayWorld world) {
        return world.to.receipts().stream()
                .flatMap(receipt -> receipt.differenceCodes().stream())
                .map(Receipt.Difference::code)
                .toList();
    }

    private static Map<String, String> diff(MirrorResponse plan) {
        return ok(plan).topics().get(0).causes().stream()
                .filter(notice -> notice.is(StatusCode.PUSH_CONFIG_DIFF))
                .findFirst()
                .orElseThrow()
                .values();
    }

    private static void compactOneRecord(RelayWorld world) {
        put(world, "a", 1);
        world.log(0).appendCompacted(1, 0, 0);
        put(world, "b", 1);
    }

    /** The larger updates do not fit into the buffer, which must sweep before it has seen them all. */
    @ParameterizedTest
    @ValueSource(ints = {100, 30_000})
    void aSweepTakesEveryGapAndLeavesTheUpdatesBehindThem(int updateBytes) {
        simulate(Map.of("cleanup.policy", "compact", "segment.bytes", "1048576"), world -> {
            compactOneRecord(world);
            List<Long> closedSegment = new ArrayList<>();
            world.nextTarget.cleaners.beforePass = (log, activeOffset) -> closedSegment.add(activeOffset);
            IntStream.range(0, 25).forEach(update -> put(world, "a", updateBytes));
            assertThat(codes(ok(plan(world)))).doesNotContain(StatusCode.PUSH_HAS_MARKERS);

            move(world);

            assertThat(batches(world)).noneMatch(RecordBatch::isControlBatch);
            assertThat(world.nextTarget.cleaners.segmentBytesMax(world.next.log(TOPIC, 0)))
                    .isEqualTo(1 << 20);
            assertThat(closedSegment).as("the sweep ends with the gap").containsExactly(2L);
            assertThat(world.next.configs.get(TOPIC)).isEqualTo(world.source.configs.get(TOPIC));
            assertThat(receiptCodes(world)).isEmpty();
        });
    }

    private static List<Long> offsets(RelayWorld world) {
        List<Long> offsets = new ArrayList<>();
        batches(world).forEach(batch -> batch.forEach(record -> offsets.add(record.offset())));
        return offsets;
    }

    /** The longest gap does not fit into one batch with the record before it. */
    @ParameterizedTest
    @CsvSource({"1,a,2", "60000,a,60001", "260000,a,260001", "260000,b,260002"})
    @Tag("full")
    void aSweepTakesNoRecordThatReplacesOneBeforeTheGap(int gap, String key, long sweptOffset) {
        simulate(Map.of("cleanup.policy", "compact", "segment.bytes", "1048576"), world -> {
            put(world, "a", 1);
            world.log(0).appendCompacted(gap, 0, 0);
            put(world, key, 1);
            put(world, "c", 1);
            ok(plan(world));

            move(world);

            assertThat(offsets(world)).containsExactly(0L, gap + 1L, gap + 2L);
            assertThat(world.nextTarget.cleaners.rolls(world.next.log(TOPIC, 0)))
                    .as("the padding begins a segment without a record only behind the longest gap")
                    .isEqualTo(gap < 260_000 ? List.of(sweptOffset) : List.of((long) gap, sweptOffset));
        });
    }

    @Test
    void aLeadingGapSharesItsSegmentWithTheFirstRecord() {
        simulate(Map.of("cleanup.policy", "compact", "segment.bytes", "1048576"), world -> {
            world.log(0).appendCompacted(20_000, 0, 0);
            put(world, "a", 1);
            put(world, "a", 1);
            ok(plan(world));

            move(world);

            assertThat(offsets(world)).containsExactly(20_000L, 20_001L);
            assertThat(world.nextTarget.cleaners.rolls(world.next.log(TOPIC, 0)))
                    .containsExactly(20_001L);
        });
    }

    @Test
    void aLeadingGapIsPaddedTogetherWithALastGapBehindTheFirstRecord() {
        simulate(Map.of("cleanup.policy", "compact", "segment.bytes", "1048576"), world -> {
            world.log(0).appendCompacted(1, 0, 0);
            put(world, "a", 1);
            world.log(0).appendCompacted(2, 0, 0);
            put(world, "b", 1);
            put(world, "c", 1);
            ok(plan(world));

            move(world);

            assertThat(offsets(world)).containsExactly(1L, 4L, 5L);
            assertThat(world.nextTarget.cleaners.rolls(world.next.log(TOPIC, 0)))
                    .containsExactly(4L);
        });
    }

    /** The record behind the gap must stay out of the sweep, because it would replace one that the source keeps. */
    @Test
    void theEmptyBatchThatASweepLeavesIsNoYoungerThanTheRecordsBeforeIt() {
        simulate(Map.of("cleanup.policy", "compact"), world -> {
            put(world, "a", 1);
            ok(plan(world));
            ok(world.to.push(TOPIC));
            world.awaitRelayed();
            List<RecordBatch> unswept = new ArrayList<>();
            world.nextTarget.cleaners.beforePass = (log, activeOffset) -> unswept.addAll(batches(world));

            world.log(0).appendCompacted(3, 0, 0);
            put(world, "a", 1);
            put(world, "b", 1);
            world.awaitRelayed();

            assertThat(unswept)
                    .filteredOn(batch -> batch.lastOffset() == 3)
                    .extracting(RecordBatch::maxTimestamp)
                    .containsOnly(0L);
            assertThat(offsets(world)).containsExactly(0L, 4L, 5L);
        });
    }

    @Test
    void gapsAmongTheLateRecordsOfAFinishedTopicGetNoFillers() {
        simulate(Map.of("cleanup.policy", "compact"), world -> {
            put(world, "a", 1);
            ok(plan(world));
            move(world);

            compactOneRecord(world);
            ok(world.to.push(TOPIC, Permit.OFF, Permit.FORCE));
            ok(world.to.push(TOPIC));
            world.awaitRelayed();

            assertThat(batches(world))
                    .filteredOn(RecordBatch::isControlBatch)
                    .extracting(RecordBatch::baseOffset)
                    .containsExactly(2L);
        });
    }

    @Test
    void aFinishedTopicKeepsWhatItsSourceHasPurgedSince() {
        simulate(Map.of(), world -> {
            put(world, "a", 1);
            put(world, "b", 1);
            ok(plan(world));
            move(world);

            put(world, "late", 1);
            world.log(0).trim(2);
            ok(world.to.push(TOPIC, Permit.OFF, Permit.FORCE));
            ok(world.to.push(TOPIC));
            world.awaitRelayed();
            world.mirror.run(180_000);
            ok(world.from.drain(TOPIC, COMMAND_MS));
            ok(world.to.handOver(TOPIC, COMMAND_MS));

            assertThat(world.next.log(TOPIC, 0).start).isZero();
            assertThat(offsets(world)).containsExactly(0L, 1L, 2L);
        });
    }

    @Test
    void markersAreWrittenWhereASweepWouldLeaveAnEmptySegment() {
        simulate(Map.of("cleanup.policy", "compact"), world -> {
            world.log(0).appendTransactional(900);
            world.log(0).endTransaction(900, false);
            world.log(0).appendCompacted(5, 0, 0);
            put(world, "a", 1);
            assertThat(codes(ok(plan(world)))).contains(StatusCode.PUSH_HAS_MARKERS);

            move(world);

            assertThat(batches(world)).filteredOn(RecordBatch::isControlBatch).hasSize(7);
        });
    }

    @Test
    void acceptedMarkersStandForGapsThatNoCleanerCanTake() {
        simulate(Map.of("cleanup.policy", "compact"), world -> {
            compactOneRecord(world);
            world.nextTarget.cleaners.enable(false);
            assertThat(refusal(plan(world))).contains(StatusCode.PUSH_NEEDS_CLEANER);

            assertThat(codes(ok(world.to.push(TOPIC, Permit.ACCEPT_MARKERS)))).contains(StatusCode.PUSH_HAS_MARKERS);
            world.awaitRelayed();

            assertThat(batches(world)).anyMatch(RecordBatch::isControlBatch);
        });
    }

    @Test
    void aLeadingGapBeforeRecordsThatAreTooYoungIsRefused() {
        simulate(Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "3600000"), world -> {
            world.log(0).appendCompacted(2, 0, 0);
            put(world, "a", 1);
            put(world, "b", 1);

            assertThat(refusal(plan(world))).contains(StatusCode.PUSH_NEEDS_CLEANER);
        });
    }

    @Test
    void anInterruptedSweepIsRepeatedAtTheSameOffset() {
        simulate(Map.of("cleanup.policy", "compact"), world -> {
            compactOneRecord(world);
            IntStream.range(0, 10).forEach(update -> put(world, "a", 200_000));
            ok(plan(world));
            world.nextTarget.cleaners.dead = true;
            ok(world.to.push(TOPIC));
            world.mirror.await(
                    "the sweep", () -> world.mirror.topic(TOPIC).push().stage() == Push.Stage.SWEEPING);
            ok(world.to.pause(TOPIC));
            world.mirror.run(10_000);
            ok(world.to.resume(TOPIC));
            world.mirror.run(30_000);

            assertThat(world.mirror.topic(TOPIC).push().stage()).isEqualTo(Push.Stage.SWEEPING);
            assertThat(world.next.log(TOPIC, 0).end).isLessThanOrEqualTo(5);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 3_600_000})
    void aCompactionLagAllowsFillersOnlyAmongOlderRecords(int lagMs) {
        simulate(Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", Integer.toString(lagMs)), world -> {
            compactOneRecord(world);
            MirrorResponse plan = plan(world);

            if (lagMs > 60_000) {
                assertThat(refusal(plan)).contains(StatusCode.PUSH_NEEDS_CLEANER);
            } else {
                move(world);
                assertThat(batches(world)).noneMatch(RecordBatch::isControlBatch);
            }
        });
    }

    /** The marker has the time of the push, so the target's cleaner would wait for the whole lag. */
    @Test
    void aGapBehindAMarkerGetsNoFillerUnderACompactionLag() {
        simulate(Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "1000"), world -> {
            world.log(0).appendTransactional(900);
            world.log(0).endTransaction(900, true);
            ok(plan(world));
            ok(world.to.push(TOPIC));
            world.awaitRelayed();

            compactOneRecord(world);
            world.awaitRelayed();

            assertThat(batches(world))
                    .filteredOn(RecordBatch::isControlBatch)
                    .extracting(RecordBatch::baseOffset)
                    .containsExactly(1L, 3L);
        });
    }

    private static void abortSmallRecords(RelayWorld world) {
        abortSmallRecords(world, 100);
    }

    private static void abortSmallRecords(RelayWorld world, int count) {
        SourceLog log = world.log(0);
        SimpleRecord[] records = new SimpleRecord[count];
        Arrays.fill(records, new SimpleRecord(world.source.env.wallMs(), null, new byte[0]));
        log.appendTransactional(900);
        log.put(MemoryRecords.withTransactionalRecords(
                log.end, Compression.NONE, 900, (short) 0, 1, log.epoch, records));
        log.endTransaction(900, false);
    }

    @Test
    void markersThatExceedTheSizeLimitAreRefusedByThePlan() {
        simulate(Map.of("retention.bytes", "5000"), world -> {
            put(world, "a", 1);
            abortSmallRecords(world);

            assertThat(refusal(plan(world))).contains(StatusCode.PUSH_EXCEEDS_RETENTION);
            assertThat(refusal(world.to.push(TOPIC))).contains(StatusCode.PUSH_EXCEEDS_RETENTION);
            assertThat(world.next.topics).isEmpty();
        });
    }

    @Test
    void laterMarkersAreRefusedByTheHandoverEvenAfterARestart() {
        simulate(Map.of("retention.bytes", "5000"), world -> {
            put(world, "a", 1);
            ok(plan(world));
            ok(world.to.push(TOPIC));
            abortSmallRecords(world);
            world.awaitRelayed();
            world.mirror.run(1_000);
            world.mirror.crash(false);
            world.awaitRelayed();
            ok(world.from.drain(TOPIC, COMMAND_MS));

            assertThat(refusal(world.to.handOver(TOPIC, COMMAND_MS))).contains(StatusCode.PUSH_EXCEEDS_RETENTION);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "compact,1048576,14000,true",
        "compact,1048576,12000,false",
        "compact,2097152,14000,false",
        "delete,1048576,14000,false"
    })
    void markersThatOverfillACompactedSegmentAreRefused(String policy, String bytes, int aborted, boolean refused) {
        simulate(4_000_000, Map.of("cleanup.policy", policy, "segment.bytes", bytes), world -> {
            put(world, "a", 1);
            put(world, "a", 1);
            abortSmallRecords(world, aborted);
            MirrorResponse plan = plan(world);

            if (refused) {
                assertThat(refusal(plan)).contains(StatusCode.PUSH_EXCEEDS_SEGMENT);
                assertThat(refusal(world.to.push(TOPIC))).contains(StatusCode.PUSH_EXCEEDS_SEGMENT);
                assertThat(world.next.topics).isEmpty();
            } else {
                ok(plan);
            }
        });
    }

    @Test
    void laterMarkersThatOverfillASegmentAreRefusedByTheHandover() {
        simulate(Map.of("cleanup.policy", "compact", "segment.bytes", "1048576"), world -> {
            put(world, "a", 1_000_000);
            ok(plan(world));
            ok(world.to.push(TOPIC));
            world.awaitRelayed();
            abortSmallRecords(world, 700);
            world.awaitRelayed();
            ok(world.from.drain(TOPIC, COMMAND_MS));

            assertThat(refusal(world.to.handOver(TOPIC, COMMAND_MS))).contains(StatusCode.PUSH_EXCEEDS_SEGMENT);
        });
    }

    @Test
    void aFullTopicWithCommittedTransactionsMovesAndIsNamed() {
        simulate(Map.of("retention.bytes", "1000"), world -> {
            for (int i = 0; i < 20; i++) {
                world.log(0).appendTransactional(900);
                world.log(0).endTransaction(900, true);
            }
            assertThat(codes(ok(plan(world))))
                    .contains(StatusCode.PUSH_HAS_MARKERS)
                    .doesNotContain(StatusCode.PUSH_TIMESTAMP_TYPE);
            ok(world.to.push(TOPIC));
            assertThat(world.nextTarget.configs(TOPIC)).containsEntry("segment.ms", "315360000000");

            move(world);

            assertThat(receiptCodes(world)).containsExactly("PUSH_HAS_MARKERS");
        });
    }

    @Test
    void appendTimesAreNamed() {
        simulate(Map.of(), world -> {
            MemoryRecords batch = MemoryRecords.withRecords(
                    0L, Compression.NONE, world.log(0).epoch, new SimpleRecord(1, new byte[1]));
            batch.batches().iterator().next().setMaxTimestamp(TimestampType.LOG_APPEND_TIME, world.source.env.wallMs());
            world.log(0).put(batch);
            assertThat(codes(ok(plan(world)))).contains(StatusCode.PUSH_TIMESTAMP_TYPE);

            move(world);

            assertThat(receiptCodes(world)).containsExactly("PUSH_TIMESTAMP_TYPE");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void emptyRecordsHaveATimestampOnlyIfTheRealOnesDo(boolean dated) {
        simulate(Map.of(), world -> {
            world.log(0).appendCompacted(500, 0, 0);
            world.log(0).trim(500);
            world.log(0).put(new SimpleRecord(dated ? world.source.env.wallMs() : -1, new byte[1]));
            ok(plan(world));

            move(world);

            assertThat(batches(world).get(0).maxTimestamp()).isEqualTo(dated ? 0 : -1);
        });
    }

    @Test
    void aShareGroupGetsItsBatchesAndTheRestIsMerged() {
        simulate(Map.of(), world -> {
            world.source.shares.enable();
            world.next.shares.enable();
            IntStream.range(0, 200).forEach(task -> put(world, "task", 1));
            Map<Long, Delivery> done = new TreeMap<>();
            LongStream.range(0, 180).forEach(offset -> done.put(offset, Delivery.ACKNOWLEDGED));
            world.source.shares.state("queue", TOPIC, 0).acknowledge(done, 0);
            world.source.shares.state("queue", TOPIC, 0).acknowledge(Map.of(), 0);
            world.startMirrors();

            ok(world.to.push(TOPIC));
            world.awaitRelayed();

            assertThat(batches(world))
                    .hasSizeLessThan(100)
                    .filteredOn(batch -> batch.lastOffset() >= 180)
                    .hasSize(20)
                    .allMatch(batch -> batch.countOrNull() == 1);
        });
    }

    @Test
    void aPolicyThatCapsMessagesGetsALowerLimit() {
        simulate(Map.of(), world -> {
            world.nextTarget.policy =
                    configs -> Long.parseLong(configs.getOrDefault("max.message.bytes", "0")) <= 10 << 20;
            put(world, "a", 1);
            ok(plan(world));

            move(world);

            assertThat(world.next.configs.get(TOPIC)).isEmpty();
        });
    }

    /** The first key belongs to the push, and the second to its handover. */
    @ParameterizedTest
    @CsvSource({"retention.ms,false", "retention.ms,true", "delete.retention.ms,false", "delete.retention.ms,true"})
    void theDryRunFindsWhatAPolicyRefuses(String key, boolean exists) {
        simulate(Map.of("delete.retention.ms", "5"), world -> {
            world.nextTarget.policy = configs -> !configs.containsKey(key);
            if (exists) {
                world.next.create(TOPIC, RelayWorld.PARTITIONS);
            }

            assertThat(refusal(plan(world))).contains(StatusCode.PUSH_CONFIGS_REFUSED);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTieredTopicArrivesTieredOrIsRefused(boolean targetTiers) {
        Map<String, String> tiered = Map.of("remote.storage.enable", "true", "local.retention.ms", "3600000");
        simulate(tiered, world -> {
            world.source.defaults.putAll(UNTIERED);
            world.next.defaults.putAll(UNTIERED);
            world.nextTarget.policy = configs -> targetTiers || !configs.containsKey("remote.storage.enable");
            put(world, "a", 1);
            MirrorResponse plan = plan(world);

            if (targetTiers) {
                move(world);
                assertThat(world.next.configs.get(TOPIC)).isEqualTo(tiered);
            } else {
                assertThat(refusal(plan)).contains(StatusCode.PUSH_UNTIERED);
            }
        });
    }

    @Test
    void thePlanNamesWhatChangesAndWhatDoesNotArrive() {
        simulate(Map.of("segment.bytes", "100000"), world -> {
            world.next.create(TOPIC, RelayWorld.PARTITIONS);
            world.next.configs.put(TOPIC, new TreeMap<>(Map.of("retention.ms", "31536000000")));

            assertThat(diff(plan(world)))
                    .containsEntry(
                            "changes",
                            "retention.ms from 31536000000 to 604800000, segment.bytes from 1073741824 to 1048576")
                    .containsEntry("omitted", "segment.bytes=100000 (the target's minimum is 1048576)");
        });
    }

    @Test
    void anEmptyTopicWithTooManyPartitionsIsNotCalledUnrelated() {
        simulate(Map.of(), world -> {
            world.next.create(TOPIC, RelayWorld.PARTITIONS + 1);
            assertThat(refusal(plan(world))).containsExactly(StatusCode.PUSH_MORE_PARTITIONS, StatusCode.PUSH_ORIGIN);

            world.next.produce(world.next.log(TOPIC, 0));
            assertThat(refusal(world.to.push(TOPIC))).containsExactly(StatusCode.PUSH_OTHER_TOPIC);
        });
    }

    @Test
    void aQuotaOfTheTargetIsShown() {
        simulate(Map.of(), world -> {
            IntStream.range(0, 40).forEach(record -> put(world, "a", 100_000));
            world.next.intercept = (request, response) ->
                    response instanceof ProduceResponseData produced ? produced.setThrottleTimeMs(20_000) : response;
            ok(plan(world));
            ok(world.to.push(TOPIC));

            assertThat(world.poll(() -> codes(world.pushed().get(0).notes()).contains(StatusCode.PUSH_QUOTA)))
                    .isTrue();
        });
    }

    /** The target is a former source, which Kagami no longer knows as one. */
    @Test
    void aRelayLeavesTheOlderRecordsThatOnlyTheTargetHas() {
        RelayWorld.simulate(1, world -> {
            world.source.holes = 0;
            world.next.create(TOPIC, RelayWorld.PARTITIONS);
            for (int offset = 0; offset < 6; offset++) {
                SimpleRecord record = new SimpleRecord(world.source.env.wallMs(), new byte[offset]);
                world.log(0).put(record);
                world.next.log(TOPIC, 0).put(record);
            }
            world.log(0).trim(4);
            world.startMirrors();
            world.mirror.run(5_000);

            ok(world.to.push(TOPIC));
            world.mirror.run(130_000);

            world.awaitRelayed();
            assertThat(world.next.log(TOPIC, 0).start).isZero();
        });
    }

    @Test
    void aContinuedRelayStillFollowsTheSourcesDeletions() {
        RelayWorld.simulate(1, world -> {
            world.relay();
            ok(world.to.push(TOPIC, Permit.OFF));
            ok(world.to.push(TOPIC));
            world.source.groups.commit(RelayWorld.GROUP, TOPIC, 0, world.log(0).end, -1);

            world.log(0).trim(4);

            assertThat(world.poll(() -> world.next.log(TOPIC, 0).start == 4)).isTrue();
        });
    }
}
