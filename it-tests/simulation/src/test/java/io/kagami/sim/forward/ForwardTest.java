package io.kagami.sim.forward;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.core.ProducerAlias;
import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.net.Network;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Forwarding before the drain, and its end without one. */
class ForwardTest {
    private static final int KAFKA_2_4_PRODUCE_VERSION = 8;

    @Test
    void aProducerIdOfTheSourceDoesNotCollide() {
        ForwardWorld.simulate(ForwardTest::collide);
    }

    static void collide(ForwardWorld world) {
        world.forward();
        new DirectWriter(world, world.newProducer(Producer.Kind.JAVA).id).start();
        world.requireWritten();
    }

    @ParameterizedTest
    @EnumSource(names = {"REJECTED", "UNACKNOWLEDGED", "LOST_RESPONSE", "LATE"})
    void noBatchOvertakesAFailedFirstBatch(WriteFault fault) {
        ForwardWorld.simulate(world -> failFirstBatch(world, fault));
    }

    /** The partition has no state for the producer, so it would accept any sequence. */
    static void failFirstBatch(ForwardWorld world, WriteFault fault) {
        world.forward();
        Producer producer = world.newProducer(Producer.Kind.JAVA);
        producer.write(1);
        world.flush();
        producer.delayResponses(500);
        world.failNextWrite(fault);
        for (int i = 0; i < 5; i++) {
            producer.write(0);
            world.mirror.run(100);
        }
        world.requireWritten();
        assertThat(producer.errors).isNotEmpty();
    }

    @Test
    void afterAFailoverNoBatchOvertakesAFirstBatchThatIsStuckElsewhere() {
        ForwardWorld.simulate(world -> {
            world.forward();
            ok(world.operator.stop(TOPIC));
            long end = world.applications.produce(TOPIC, 0) + 1;
            assertHeldBack(world, 1);
            assertThat(List.of(write(world, 0), write(world, 1))).containsExactly(end, end + 1);
        });
    }

    @Test
    void retriesDoNotOvertakeAFirstBatchOnThePreviousLeader() {
        ForwardWorld.simulate(3, world -> {
            world.forward();
            world.mirror.run(30_000);
            Node previous =
                    world.simulated.node(world.mirror.topic(TOPIC).partition(0).leader());
            previous.stop().join();
            world.mirror.run(1_000);
            world.applications.client.refresh();
            long end = world.log(0).end;
            for (int retry = 0; retry < 5; retry++) {
                assertHeldBack(world, 1);
                world.mirror.run(5_000);
            }
            assertThat(List.of(write(world, 0), write(world, 1))).containsExactly(end, end + 1);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aProducerWithoutStateMayContinueItsSequence(boolean afterFailover) {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.mirror.run(30_000);
            if (afterFailover) {
                ok(world.operator.stop(TOPIC));
                world.mirror.run(5_000);
            }
            long end = world.applications.produce(TOPIC, 0) + 1;
            assertHeldBack(world, 40);
            assertThat(write(world, 40)).isEqualTo(end);
        });
    }

    private static void assertHeldBack(ForwardWorld world, int sequence) {
        assertRefused(world, Errors.NOT_ENOUGH_REPLICAS, () -> write(world, sequence));
    }

    @Test
    void producerIdsStayOutOfTheSourcesReachAfterAStop() {
        ForwardWorld.simulate(world -> {
            long first = world.newProducer(Producer.Kind.JAVA).id;
            assertThat(first).isBetween(1L << 48, 1L << 53);
            long ofAnotherKagami = first + (1L << 40);
            world.log(0).appendTransactional(ofAnotherKagami);
            world.mirror.awaitEqual();
            ok(world.operator.stop(TOPIC));
            assertThat(world.newProducer(Producer.Kind.JAVA).id).isEqualTo(first + 1);
        });
    }

    @Test
    void onlyTheSameBatchIsADuplicate() {
        ForwardWorld.simulate(world -> {
            world.forward();
            long timeMs = world.source.env.wallMs();
            long offset = write(world, 0, timeMs, 1);
            assertThat(write(world, 0, timeMs, 1)).isEqualTo(offset);
            assertRefused(world, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, () -> write(world, 0, timeMs, 2));
            assertRefused(world, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, () -> write(world, 0, timeMs + 1, 1));

            world.log(0).trim(offset + 1);
            world.mirror.awaitEqual();
            assertThat(write(world, 0, timeMs, 1))
                    .as("the source recognizes a deleted batch")
                    .isEqualTo(offset);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aProducerThatTheSourceHasForgottenMayRestartAtSequenceZero(boolean failOver) {
        ForwardWorld.simulate(world -> {
            world.forward();
            long nowMs = world.source.env.wallMs();
            long expiredMs = nowMs - 2 * Target.PRODUCER_EXPIRATION_MS;
            write(world, 0, expiredMs, 1);
            long last = write(world, 1, expiredMs, 2);
            world.target.expiryChecks = 1;
            assertThat(write(world, 0, nowMs, 3)).isEqualTo(last + 1);
            if (failOver) {
                ok(world.operator.stop(TOPIC));
            }
            assertThat(write(world, 1, nowMs, 4)).isGreaterThan(last + 1);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void afterTheDrainOnlyTheSameBatchIsADuplicate(boolean deleted) {
        ForwardWorld.simulate(world -> {
            world.forward();
            long timeMs = world.source.env.wallMs();
            long offset = write(world, 0, timeMs, 1);
            if (deleted) {
                world.log(0).trim(offset + 1);
                world.mirror.awaitEqual();
            }
            ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));
            world.mirror.run(60_000);
            assertThat(write(world, 0, timeMs, 1)).isEqualTo(offset);
            assertRefused(world, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, () -> write(world, 0, timeMs + 1, 2));
            assertRefused(
                    world,
                    Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
                    () -> world.applications.records.produce(
                            new TopicPartition(TOPIC, 0), null, batch(0, timeMs, 2), KAFKA_2_4_PRODUCE_VERSION));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 900})
    void aRedirectedProducersRetryIsStoredOnce(int replicationMs) {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.target.replicationMsMax = replicationMs;
            world.newRedirectedProducer(0);
            world.requireWritten();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aProducerThatStaysThroughAHandoverIsNotHeldByTheNextForward(int nodes) {
        ForwardWorld.simulate(nodes, world -> {
            world.forward();
            Producer producer = world.newProducer(Producer.Kind.JAVA);
            world.writeAndFlush();
            world.drain();
            ok(world.operator.push(TOPIC));
            ok(world.operator.handOver(TOPIC, ForwardWorld.DRAIN_MS));
            world.mirror.awaitEqual();
            world.forward();
            Write write = producer.write(0);
            world.flush();
            assertThat(write.attempts).as("a gap is refused once").isEqualTo(2);
        });
    }

    @Test
    void aPushNamesOnlyApplicationsAsRecentWriters() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.newProducer(Producer.Kind.JAVA);
            world.writeAndFlush();
            world.drain();
            ok(world.operator.push(TOPIC));
            ok(world.operator.handOver(TOPIC, ForwardWorld.DRAIN_MS));
            world.mirror.awaitEqual();
            world.forward();
            ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));
            SimpleRecord record = new SimpleRecord(world.source.env.wallMs(), new byte[1]);
            long alias =
                    ProducerAlias.of(5, world.mirror.topic(TOPIC).forwarding().namespace());
            for (long id : List.of(77L, alias)) {
                world.target.write(
                        world.log(0), MemoryRecords.withIdempotentRecords(Compression.NONE, id, (short) 0, 0, record));
            }
            world.target.write(world.log(1), MemoryRecords.withRecords(Compression.NONE, record));
            world.mirror.run(30_000);
            assertThat(ok(world.operator.push(TOPIC, Permit.RECREATE, Permit.DRY_RUN))
                            .topics()
                            .get(0)
                            .causes())
                    .contains(StatusCode.PUSH_RECENT_PLAIN_WRITERS.of())
                    .filteredOn(notice -> notice.is(StatusCode.PUSH_RECENT_WRITERS))
                    .flatMap(notice -> List.of(notice.values().get("producers").split(", ")))
                    .contains("77")
                    .doesNotContain(Long.toString(alias));
        });
    }

    @Test
    void thePreviewSaysThatRecordsCannotBeDeletedUntilTheDrain() {
        ForwardWorld.simulate(world -> {
            Runnable purge = () -> world.applications.records.deleteBefore(new TopicPartition(TOPIC, 0), 1);
            assertThat(codes(ok(world.operator.forward(TOPIC, Permit.DRY_RUN))))
                    .contains(StatusCode.FORWARD_NO_DELETIONS);
            world.forward();
            assertRefused(world, Errors.INVALID_REQUEST, purge);
            world.drain();
            purge.run();
            assertThat(world.log(0).start).isZero();
        });
    }

    @Test
    void aTopicThatIsDiscoveredLaterIsNamedUntilItIsForwarded() {
        ForwardWorld.simulate(world -> {
            world.source.create("t1", 1);
            world.mirror.awaitEqual();
            assertThat(codes(ok(world.operator.forward(TOPIC, Permit.DRY_RUN))))
                    .contains(StatusCode.FORWARD_NO_LATER_TOPICS);
            world.forward();
            world.source.create("t2", 1);
            world.mirror.awaitEqual();
            assertThat(world.operator.describe().health().notes())
                    .contains(StatusCode.LATER_TOPICS_READ_ONLY.of("topics", "t2"));
            world.mirror.run(2_000);
            ok(world.operator.forward("t2"));
            assertThat(codes(world.operator.describe().health().notes()))
                    .doesNotContain(StatusCode.LATER_TOPICS_READ_ONLY);
        });
    }

    /** One attempt of an idempotent producer. Returns the offset. */
    private static long write(ForwardWorld world, int sequence) {
        return write(world, sequence, world.source.env.wallMs(), 0);
    }

    private static long write(ForwardWorld world, int sequence, long timeMs, int value) {
        return world.applications.records.produce(new TopicPartition(TOPIC, 0), null, batch(sequence, timeMs, value));
    }

    private static MemoryRecords batch(int sequence, long timeMs, int value) {
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE, 7, (short) 0, sequence, new SimpleRecord(timeMs, new byte[] {(byte) value}));
    }

    @Test
    void aDrainWaitsForADirectWriterThatWritesRarely() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.mirror.run(10_000);
            world.source.produce(world.log(0));
            world.mirror.run(8_000);
            assertThat(refusal(world.operator.drain(TOPIC, 20_000))).contains(StatusCode.DIRECT_WRITERS);
            ok(world.operator.drain(TOPIC, 40_000));
        });
    }

    @Test
    void aFailoverKeepsWritesThatWereNotMirroredYet() {
        ForwardWorld.simulate(ForwardTest::failOverBeforeTheCopy);
    }

    static void failOverBeforeTheCopy(ForwardWorld world) {
        world.forward();
        Producer producer = world.newProducer(Producer.Kind.JAVA);
        world.writeAndFlush();
        world.source.intercept = (request, response) -> request instanceof FetchRequestData ? null : response;
        producer.write(0);
        world.mirror.run(1_000);
        assertThat(world.log(0).end).isGreaterThan(world.mirror.log(TOPIC, 0).end());
        world.source.stopAll();
        ok(world.operator.stop(TOPIC));
        world.requireWritten();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withoutTheSourceWritesAreRetriedUntilTheFailover(boolean hangs) {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.applications.admin.createTopic("local", 1, 1, Map.of());
            Producer producer = world.newProducer(Producer.Kind.JAVA);
            world.writeAndFlush();
            if (hangs) {
                world.source.links().forEach(Network.Link::cut);
            } else {
                world.source.stopAll();
            }
            Write first = producer.write(0);
            producer.start(1_000);
            for (int offset = 0; offset < 8; offset++) {
                long beforeMs = world.mirror.nowMs();
                assertThat(world.applications.produce("local", 0)).isEqualTo(offset);
                assertThat(world.mirror.nowMs() - beforeMs).isLessThan(500);
                world.mirror.run(5_000);
            }
            assertThat(first.isAcknowledged()).isFalse();
            assertThat(producer.errors).contains(Errors.NOT_ENOUGH_REPLICAS);
            assertThat(codes(world.describe().notes())).contains(StatusCode.FORWARD_UNAVAILABLE);

            ok(world.operator.stop(TOPIC));
            world.requireWritten();
        });
    }

    @Test
    void aTransactionIsRefusedUntilTheDrain() {
        ForwardWorld.simulate(world -> {
            world.forward();
            assertRefused(world, Errors.INVALID_REQUEST, () -> world.applications.begin("tx", TOPIC, 0));
            world.drain();
            world.applications.end(world.applications.begin("tx", TOPIC, 0), true);
        });
    }

    @Test
    void theTopicIsReadOnlyWhileForwardingIsOff() {
        ForwardWorld.simulate(world -> {
            assertThat(codes(ok(world.operator.forward(TOPIC, Permit.DRY_RUN)))).contains(StatusCode.FORWARD_PLAN);
            assertRefused(world, Errors.INVALID_REQUEST, () -> world.applications.produce(TOPIC, 0));
            world.forward();
            world.newProducer(Producer.Kind.JAVA);
            world.writeAndFlush();
            assertThat(refusal(world.operator.pause(TOPIC))).contains(StatusCode.TOPIC_FORWARDED);

            assertThat(codes(ok(world.operator.forward(TOPIC, Permit.OFF)))).contains(StatusCode.FORWARD_OFF);
            assertRefused(world, Errors.INVALID_REQUEST, () -> world.applications.produce(TOPIC, 0));
            assertThat(world.operator.describe().forwards()).isEmpty();
            world.source.produce(world.log(0));
            world.mirror.awaitEqual();

            world.forward();
            world.requireWritten();
        });
    }

    @Test
    void turningForwardingOffWarnsOfRecentWrites() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.newProducer(Producer.Kind.JAVA);
            world.writeAndFlush();
            assertThat(codes(ok(world.operator.forward(TOPIC, Permit.OFF, Permit.DRY_RUN))))
                    .containsExactly(StatusCode.FORWARD_OFF, StatusCode.FORWARD_IN_USE);
            assertThat(world.stage()).isEqualTo(Stage.OPEN);

            world.mirror.run(61_000);
            for (int repeat = 0; repeat < 2; repeat++) {
                assertThat(codes(ok(world.operator.forward(TOPIC, Permit.OFF))))
                        .containsExactly(StatusCode.FORWARD_OFF);
                assertThat(world.stage()).isEqualTo(Stage.OFF);
            }
        });
    }

    @Test
    void aPauseCancelsTheDrainAndForwardingContinues() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.newProducer(Producer.Kind.JAVA);
            var drain = world.operator.async(() -> world.operator.drain(TOPIC, 3_600_000));
            world.mirror.run(1_000);
            assertThat(refusal(world.operator.pause(TOPIC))).containsExactly(StatusCode.DRAIN_CANCELLED);
            assertThat(refusal(drain.join())).containsExactly(StatusCode.DRAIN_CANCELLED);
            world.mirror.run(20_000);
            assertThat(world.isStopped()).isFalse();
            world.requireOpen();
        });
    }

    @Test
    void anOffsetThatATruncatedSourceUsesAgainIsNotAcknowledged() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.source.produce(world.log(0));
            world.mirror.awaitEqual();
            world.source.intercept = (request, response) -> {
                if (response instanceof ProduceResponseData produce) {
                    produce.responses()
                            .forEach(topic -> topic.partitionResponses().forEach(each -> each.setBaseOffset(0)));
                }
                return response;
            };
            Producer producer = world.newProducer(Producer.Kind.JAVA);
            producer.write(0);
            world.flush();
            world.source.intercept = (request, response) -> response;
            world.requireWritten();
            assertThat(producer.errors).contains(Errors.REQUEST_TIMED_OUT);
        });
    }

    @Test
    void noTopicIsCreatedAutomaticallyUntilTheDrain() {
        ForwardWorld.simulate(world -> {
            Supplier<Errors> lookUp = () -> {
                var request = new MetadataRequestData()
                        .setAllowAutoTopicCreation(true)
                        .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName("forgotten")));
                world.applications.client.sendToAny(request, MetadataResponseData.class);
                world.mirror.run(1_000);
                return Errors.forCode(world.applications
                        .client
                        .sendToAny(request, MetadataResponseData.class)
                        .topics()
                        .find("forgotten")
                        .errorCode());
            };
            world.forward();
            assertThat(lookUp.get()).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
            world.drain();
            assertThat(lookUp.get()).isEqualTo(Errors.NONE);
        });
    }

    @Test
    void theSourceMustGrantWrite() {
        ForwardWorld.simulate(world -> {
            world.target.deny(ResourceType.TOPIC, AclOperation.WRITE);
            assertThat(refusal(world.operator.forward(TOPIC))).containsExactly(StatusCode.FORWARD_DENIED);
            assertThat(world.stage()).isEqualTo(Stage.OFF);

            world.target.allowAll();
            world.forward();
            world.target.deny(ResourceType.TOPIC, AclOperation.WRITE);
            Producer producer = world.newProducer(Producer.Kind.JAVA);
            Write write = producer.write(0);
            world.mirror.run(2_000);
            assertThat(write.isAcknowledged()).isFalse();
            assertThat(producer.errors).containsExactly(Errors.NOT_ENOUGH_REPLICAS);
            assertThat(codes(world.describe().notes())).contains(StatusCode.FORWARD_UNAVAILABLE);

            world.target.allowAll();
            world.requireWritten();
        });
    }

    private static void assertRefused(ForwardWorld world, Errors error, Runnable write) {
        long end = world.log(0).end;
        assertThatThrownBy(write::run)
                .isInstanceOfSatisfying(
                        RequestFailed.class, e -> assertThat(e.error()).isEqualTo(error));
        assertThat(world.log(0).end).isEqualTo(end);
    }
}
