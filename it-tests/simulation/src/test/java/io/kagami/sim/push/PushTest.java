package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A running push. The static scenarios also serve {@link PushMutantsTest}. */
class PushTest {
    private static final int IN_FLIGHT_MAX = 5;

    @ParameterizedTest
    @EnumSource(names = {"REJECTED", "UNACKNOWLEDGED", "LOST_RESPONSE", "LATE"})
    @Tag("full")
    void aFailedWriteIsNotRepeated(WriteFault fault) {
        simulate(world -> failWrites(world, fault));
    }

    static void failWrites(PushWorld world, WriteFault fault) {
        world.pushDrainedTopic();
        for (ApiKeys api : List.of(ApiKeys.PRODUCE, ApiKeys.WRITE_TXN_MARKERS)) {
            world.target.expiryChecks = 1;
            world.writer.oldBatches = 1;
            atRequest(world, api, 1, () -> fault);
            world.writer.produce(0);
            world.writer.transact(0, false);
            world.writer.produce(0);
            assertThat(world.awaitPushed()).isEmpty();
        }
    }

    @Test
    @Tag("full")
    void noBatchOvertakesARejectedOneAfterTheProducerStateHasExpired() {
        simulate(PushTest::rejectOldRecords);
    }

    static void rejectOldRecords(PushWorld world) {
        world.pushDrainedTopic();
        world.target.expiryChecks = 1;
        for (int share : List.of(1, 0)) {
            world.writer.oldBatches = 1;
            world.writer.produce(0);
            world.awaitPushed();
            world.writer.oldBatches = share;
            atRequest(world, ApiKeys.PRODUCE, 1, () -> WriteFault.REJECTED);
            stream(world, 10);
            assertThat(world.awaitPushed()).isEmpty();
        }
        assertThat(world.target.expiries).isPositive();
    }

    @Test
    @Tag("full")
    void aForeignWriteStopsThePushWithinFiveBatches() {
        simulate(PushTest::writeBetweenBatches);
    }

    static void writeBetweenBatches(PushWorld world) {
        world.pushDrainedTopic();
        AtomicLong foreignEnd = new AtomicLong();
        atRequest(world, ApiKeys.PRODUCE, 3, () -> {
            world.writeForeign(0);
            foreignEnd.set(world.log(0).end);
            return WriteFault.NONE;
        });
        stream(world, 60);
        List<Notice> failures = world.awaitPushed();
        int misplaced = world.log(0).history.tailMap(foreignEnd.get()).size();
        Violation.require(
                misplaced <= IN_FLIGHT_MAX,
                Invariant.IDENTICAL_PUSH,
                () -> misplaced + " batches follow the foreign write");
        assertThat(codes(failures)).containsExactly(StatusCode.PUSH_FOREIGN_WRITE);
    }

    @Test
    void aForeignWriteFailsAnIdlePartitionUntilTheTopicIsRecreated() {
        simulate(world -> {
            world.pushDrainedTopic();
            long offset = world.log(1).end;
            world.writeForeign(1);
            world.mirror.run(10_000);
            assertThat(world.status(1).error().values()).containsEntry("offset", Long.toString(offset));
            assertThat(codes(world.operator.describe().health().notes())).contains(StatusCode.PUSH_FAILED);

            world.mirror.crash(false);
            assertThat(codes(world.awaitPushed())).containsExactly(StatusCode.PUSH_FOREIGN_WRITE);
            assertThat(refusal(world.operator.handOver(TOPIC, 5_000, Permit.FORCE)))
                    .isNotEmpty();
            world.requireWritable();
            assertThat(refusal(world.operator.recover(TOPIC))).contains(StatusCode.PUSH_FOREIGN_WRITE);

            ok(world.operator.push(TOPIC, Permit.RECREATE));
            assertThat(world.salvaged(1)).containsKey(offset);
            assertThat(world.awaitPushed()).isEmpty();
            world.handOver();
        });
    }

    @Test
    @Tag("full")
    void recordsThatTheTargetHasLostArePushedAgainOnRequest() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.mayFail.add(0);
            world.target.elect(world.log(0), world.log(0).history.lastKey());
            assertThat(codes(world.awaitPushed())).containsExactly(StatusCode.PUSH_TARGET_TRUNCATED);
            ok(world.operator.recover(TOPIC));
            assertThat(world.awaitPushed()).isEmpty();
        });
    }

    @Test
    void pushedRecordsThatKagamiHasLostFailThePush() {
        PushWorld.simulateWithoutFlushes(world -> {
            world.pushDrainedTopic();

            world.mayFail.addAll(List.of(0, 1));
            // A power loss may also keep everything.
            for (int left = 10; left > 0 && world.mirror.log(TOPIC, 0).end() == world.log(0).end; left--) {
                world.awaitPushed();
                world.simulated.node(1).data().volume().sync();
                stream(world, 30);
                world.awaitPushed();
                world.mirror.crash(true);
            }
            assertThat(world.mirror.log(TOPIC, 0).end()).isLessThan(world.log(0).end);
            world.startAudits();
            stream(world, 60);
            assertThat(codes(world.awaitPushed())).containsOnly(StatusCode.PUSH_DIFFERS);
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            assertThat(world.salvaged(0)).isNotEmpty();
            world.handOver();
        });
    }

    /** Kagami has nothing to compare it with, as if it had compacted the record after the push. */
    @ParameterizedTest
    @EnumSource(names = {"NONE", "LOST_RESPONSE"})
    void aRecordInACompactionGapFailsThePush(WriteFault fault) {
        simulate(world -> {
            world.source.create(TOPIC, PARTITIONS);
            world.source.configs.put(TOPIC, Map.of("cleanup.policy", "compact"));
            for (int key = 0; key < 2; key++) {
                world.log(0).appendCompacted(3 * key, 0, 0);
                world.log(0).put(new SimpleRecord(world.source.env.wallMs(), new byte[key], new byte[1]));
            }
            world.mirror.startMirror();
            world.mirror.awaitEqual();
            world.startAudits();
            world.drain();
            world.source.topics.clear();

            world.mayFail.add(0);
            atRequest(world, ApiKeys.PRODUCE, 2, () -> {
                SourceLog log = world.log(0);
                int leader = log.leader;
                world.target.elect(log, log.end - 1);
                log.lead(leader, 1);
                return fault;
            });
            ok(world.operator.push(TOPIC, Permit.ACCEPT_MARKERS));
            assertThat(codes(world.awaitPushed())).containsExactly(StatusCode.PUSH_DIFFERS);
            assertThat(refusal(world.operator.recover(TOPIC))).contains(StatusCode.PUSH_DIFFERS);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "LOST_RESPONSE"})
    @Tag("full")
    void aMarkerInPlaceOfALostRecordIsNotTakenForCompaction(WriteFault fault) {
        simulate(world -> {
            world.configs.put("cleanup.policy", "compact");
            world.mirrorTopic();
            world.drain();
            for (int aborted = 0; aborted < 4; aborted++) {
                world.writer.transact(0, false);
            }

            world.mayFail.add(0);
            SourceLog log = world.log(0);
            long lost = log.history.lastKey();
            world.target.faults = request -> {
                if (request instanceof WriteTxnMarkersRequestData markers
                        && markers.markers()
                                .get(0)
                                .topics()
                                .get(0)
                                .partitionIndexes()
                                .contains(0)
                        && markers.markers().get(0).topics().get(0).name().equals(TOPIC)
                        && log.history.lastKey() == lost) {
                    int leader = log.leader;
                    world.target.elect(log, lost);
                    log.lead(leader, 1);
                    return fault;
                }
                return WriteFault.NONE;
            };
            ok(world.operator.push(TOPIC));
            assertThat(world.awaitPushed()).hasSize(1);
            assertThat(refusal(world.operator.recover(TOPIC))).contains(StatusCode.PUSH_DIFFERS);
        });
    }

    @Test
    void anUnconfirmedRecordThatKagamiHasCompactedNeedsANewTopic() {
        simulate(world -> {
            world.configs.putAll(
                    Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01", "segment.ms", "200"));
            world.createLocalTopic(0);
            ok(world.operator.push(TOPIC));
            world.awaitPushed();
            Runnable update = () -> {
                world.writer.produce(
                        0,
                        Compression.NONE,
                        new SimpleRecord(
                                world.source.env.wallMs(),
                                new byte[1],
                                Long.toString(world.mirror.nowMs()).getBytes(StandardCharsets.UTF_8)));
                world.mirror.run(3_000);
            };
            atRequest(world, ApiKeys.PRODUCE, 1, () -> WriteFault.LOST_RESPONSE);
            update.run();
            ok(world.operator.push(TOPIC, Permit.OFF));
            for (int i = 0; i < 4; i++) {
                update.run();
            }

            assertThat(refusal(world.operator.push(TOPIC))).contains(StatusCode.PUSH_UNVERIFIABLE);
            ok(world.operator.push(TOPIC, Permit.RECREATE, Permit.ACCEPT_MARKERS));
            assertThat(world.awaitPushed()).isEmpty();
        });
    }

    @Test
    void aReplacedTopicFailsThePush() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.mayFail.addAll(List.of(0, 1));
            world.source.create(TOPIC, PARTITIONS);
            assertThat(codes(world.awaitPushed())).containsOnly(StatusCode.PUSH_TARGET_REPLACED);
            assertThat(world.source.logs(TOPIC)).allMatch(log -> log.end == 0);
        });
    }

    @Test
    void theThrottleLimitsTheRate() {
        simulate(world -> {
            world.mirror.configs.put("throttle.rate", "500000");
            world.createLocalTopic(0);
            for (int i = 0; i < 12; i++) {
                world.writer.produce(
                        i % PARTITIONS,
                        Compression.NONE,
                        new SimpleRecord(world.source.env.wallMs(), new byte[500_000]));
            }
            ok(world.operator.push(TOPIC));
            long beganMs = world.mirror.nowMs();
            world.awaitPushed();
            assertThat(world.mirror.nowMs() - beganMs).isBetween(7_000L, 18_000L);
        });
    }

    @Test
    void aPausedOrEndedPushWritesNothingAndContinuesLater() {
        simulate(world -> {
            world.configs.put("message.timestamp.type", "LogAppendTime");
            world.pushDrainedTopic();
            ok(world.operator.pause(TOPIC));
            assertThat(codes(ok(world.operator.push(TOPIC))))
                    .containsExactly(StatusCode.ALREADY_PUSHED, StatusCode.TOPIC_PAUSED);
            assertSilent(world);
            assertThat(world.status(0).state()).isEqualTo(PushState.PAUSED.name());
            ok(world.operator.resume(TOPIC));
            world.awaitPushed();

            ok(world.operator.push(TOPIC, Permit.OFF));
            assertSilent(world);
            assertThat(world.describe()).isEmpty();
            world.requireConfigsRestored();
            ok(world.operator.push(TOPIC));
            world.handOver();
        });
    }

    /** Without batches in between, the target still remembers sequence 0 from the start of the push, as a replica can after an expiry. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theSequenceWrapsAround(boolean collides) {
        simulate(world -> {
            SimpleRecord record = new SimpleRecord(world.source.env.wallMs(), new byte[1]);
            world.createLocalTopic(0);
            ok(world.operator.push(TOPIC));
            pushSingly(world, record, collides ? 1 : 8);
            ok(world.operator.pause(TOPIC));
            world.writer.produce(0, Compression.NONE, record);
            long producerId = world.mirror.topic(TOPIC).push().target().producerId();
            SourceLog log = world.log(0);
            log.put(MemoryRecords.withIdempotentRecords(
                    log.end, Compression.NONE, producerId, (short) 0, Integer.MAX_VALUE - 2, log.epoch, record));
            ok(world.operator.resume(TOPIC));
            world.awaitPushed();

            pushSingly(world, record, 5);
            world.writer.transact(0, false);

            assertThat(world.awaitPushed()).isEmpty();
            assertThat((int) log.history.lastEntry().getValue().decode().producerEpoch())
                    .isEqualTo(collides ? 1 : 0);
        });
    }

    private static void pushSingly(PushWorld world, SimpleRecord record, int batches) {
        for (int i = 0; i < batches; i++) {
            world.writer.produce(0, Compression.NONE, record);
            world.awaitPushed();
        }
    }

    @Test
    void aDeniedWriteNeedsARecoverAndNoNewTopic() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.mayFail.add(0);
            world.target.deny(ResourceType.TOPIC, AclOperation.WRITE);
            world.writer.produce(0);
            assertThat(codes(world.awaitPushed())).containsExactly(StatusCode.PUSH_DENIED);
            world.target.allowAll();

            assertThat(refusal(world.operator.push(TOPIC, Permit.RECREATE))).containsExactly(StatusCode.PUSH_DENIED);
            ok(world.operator.recover(TOPIC));
            assertThat(world.awaitPushed()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void historyThatHasExpiredOnBothClustersIsNoDifference() {
        simulate(world -> {
            world.configs.put("retention.ms", "60000");
            world.mirrorTopic();
            world.drain();
            world.mirror.run(56_000);
            world.log(0).trim(world.log(0).end);
            world.writer.write(6);
            assertThat(codes(ok(world.operator.push(TOPIC)))).contains(StatusCode.PUSH_HISTORY_DELETED);
            ok(world.operator.pause(TOPIC));
            world.mirror.crash(false);

            assertThat(world.operator
                            .cli("mirrors", "verify", MirrorWorld.MIRROR)
                            .exitCode())
                    .isZero();
            ok(world.operator.resume(TOPIC));
            ok(world.operator.handOver(TOPIC, HANDOVER_MS));
        });
    }

    @Test
    @Tag("full")
    void aChangedRecordFailsVerify() {
        simulate(world -> {
            world.pushDrainedTopic();
            assertThat(world.operator
                            .cli("mirrors", "verify", MirrorWorld.MIRROR)
                            .exitCode())
                    .isZero();
            changeRecord(world);
            assertThat(world.operator
                            .cli("mirrors", "verify", MirrorWorld.MIRROR)
                            .exitCode())
                    .isNotZero();
            assertThat(codes(world.awaitPushed())).containsExactly(StatusCode.PUSH_DIFFERS);
        });
    }

    @Test
    @Tag("full")
    void aChangedRecordFailsTheHandover() {
        simulate(PushTest::handOverChangedRecord);
    }

    static void handOverChangedRecord(PushWorld world) {
        world.pushDrainedTopic();
        changeRecord(world);
        MirrorResponse response = world.operator.handOver(TOPIC, HANDOVER_MS);
        assertThat(world.awaitHandover()).isFalse();
        assertThat(refusal(response)).contains(StatusCode.PUSH_DIFFERS);
    }

    /** Keeps the offsets and the producer, and lets other batches follow, so that only a full comparison finds it. */
    private static void changeRecord(PushWorld world) {
        world.writer.produce(0);
        world.awaitPushed();
        SourceLog.Batch changed = world.log(0).history.lastEntry().getValue();
        stream(world, 30);
        world.awaitPushed();
        world.mayFail.add(0);
        MemoryRecords.readableRecords(ByteBuffer.wrap(changed.bytes()))
                .batches()
                .forEach(batch -> batch.setMaxTimestamp(TimestampType.LOG_APPEND_TIME, world.source.env.wallMs()));
    }

    private static void assertSilent(PushWorld world) {
        long end = world.log(0).end;
        world.writer.produce(0);
        world.mirror.run(6_000);
        assertThat(world.log(0).end).isEqualTo(end);
    }

    /** Writes several batches per round trip to the target. */
    private static void stream(PushWorld world, int batches) {
        world.source.links().forEach(link -> link.delay(40, 0));
        for (int i = 0; i < batches; i++) {
            world.writer.produce(0);
            world.mirror.run(15);
        }
    }

    private static void atRequest(PushWorld world, ApiKeys api, int number, Supplier<WriteFault> fault) {
        AtomicInteger seen = new AtomicInteger();
        world.target.faults = request ->
                request.apiKey() == api.id && seen.incrementAndGet() == number ? fault.get() : WriteFault.NONE;
    }

    @Test
    void aDisplacedBatchIsNotAmongTheTargetsOwnRecords() {
        simulate(world -> {
            writeBetweenBatches(world);
            SourceLog log = world.log(0);
            long producerId = log.history.lastEntry().getValue().decode().producerId();
            long foreign = Long.parseLong(world.status(0).error().values().get("offset"));
            List<Long> own = new ArrayList<>();
            log.history.tailMap(foreign).values().stream()
                    .map(SourceLog.Batch::decode)
                    .filter(batch -> batch.producerId() != producerId)
                    .forEach(batch -> batch.forEach(record -> own.add(record.offset())));
            assertThat(own)
                    .as("pushed batches follow the foreign write")
                    .isNotEmpty()
                    .doesNotContain(log.end - 1);

            ok(world.operator.push(TOPIC, Permit.RECREATE));

            assertThat(world.salvaged(0).keySet()).containsExactlyElementsOf(own);
        });
    }
}
