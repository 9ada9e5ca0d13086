package io.kagami.sim.forward;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.fault.AimedFaults;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Node;
import java.util.Map;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The drain of a forwarded topic. */
class SwitchTest {
    @Test
    void aForwardWaitsForTheFirstFetchOfANewTopic() {
        ForwardWorld.simulate(world -> {
            world.source.links().forEach(link -> link.delay(500, 0));
            world.source.create("new", 1);
            ok(world.operator.start("new"));
            world.mirror.await("the alignment", () -> world.mirror.phase("new") == Phase.MIRRORING);

            ok(world.operator.forward("new"));
        });
    }

    @Test
    void aPauseThatOvertakesAForwardLeavesTheTopicUnforwarded() {
        ForwardWorld.simulate(world -> {
            world.source.links().forEach(link -> link.delay(500, 0));
            var forward = world.operator.async(() -> world.operator.forward(TOPIC));
            world.mirror.run(300);
            ok(world.operator.pause(TOPIC));

            assertThat(refusal(forward.join())).containsExactly(StatusCode.FORWARD_UNAVAILABLE);
            assertThat(world.stage()).isEqualTo(Stage.OFF);
        });
    }

    @Test
    void writesDuringTheSwitchAreHeld() {
        ForwardWorld.simulate(SwitchTest::writeDuringSwitch);
    }

    static void writeDuringSwitch(ForwardWorld world) {
        world.forward();
        Producer producer = world.newProducer(Producer.Kind.JAVA);
        world.writeAndFlush();
        producer.errors.clear();
        // This widens the gap between the proof and the stop.
        world.simulated.node(1).metadata().slow(200);
        world.onClose = () -> world.source.env.after(world.mirror.random.nextInt(200), producer::burst);
        world.drain();
        assertThat(producer.errors).isEmpty();
    }

    @Test
    void aRetryAfterTheSwitchIsADuplicate() {
        ForwardWorld.simulate(SwitchTest::retryAcrossSwitch);
    }

    /** The restart makes the node rebuild the producer's state from its log. */
    static void retryAcrossSwitch(ForwardWorld world) {
        world.forward();
        Producer producer = world.newProducer(Producer.Kind.LIBRDKAFKA);
        world.writeAndFlush();
        producer.losesResponse = () -> true;
        Write write = producer.write(0);
        ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));
        world.mirror.run(2_000);
        world.mirror.crash(false);
        producer.losesResponse = () -> false;
        world.requireDrained();
        assertThat(write.offset).isLessThan(world.log(0).end);
    }

    @Test
    void aRetryAfterAnOffsetGapIsADuplicate() {
        ForwardWorld.simulate(world -> {
            world.forward();
            Producer producer = world.newProducer(Producer.Kind.LIBRDKAFKA);
            world.writeAndFlush();
            producer.losesResponse = () -> true;
            Write write = producer.write(0);
            world.mirror.run(2_000);
            ok(world.operator.stopWithGap(TOPIC, 3_000_000_000L));
            world.mirror.crash(false);
            producer.losesResponse = () -> false;
            world.requireWritten();
            assertThat(write.offset).isBetween(0L, world.log(0).end - 1);
            assertThat(world.mirror.log(TOPIC, 0).end()).isGreaterThan(3_000_000_000L);
        });
    }

    @Test
    void aDeposedLeaderStopsForwarding() {
        ForwardWorld.simulate(3, SwitchTest::drainWithoutTheLeader);
    }

    /** The old leader never learns of the close, and gets a write after the drain. */
    static void drainWithoutTheLeader(ForwardWorld world) {
        world.forward();
        Producer producer = world.newProducer(Producer.Kind.NOT_IDEMPOTENT, 2_000);
        world.writeAndFlush();
        Node old = world.mirror.leader(TOPIC, 0);
        AimedFaults faults = new AimedFaults(world, world.simulated.scheduler().newRandom());
        faults.cutFromQuorum(old, () -> {
            assertThat(faults.isDeposedAfter(old, 0, 15_000)).isTrue();
            world.operator.via(
                    world.mirror.leader(TOPIC, 0), () -> ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS)));
            producer.pinned = old;
            producer.write(0);
            world.mirror.run(2_000);
            producer.pinned = null;
        });
        faults.awaitEnd();
        world.requireDrained();
    }

    @Test
    void theSwitchWaitsForAnUnansweredWrite() {
        ForwardWorld.simulate(
                world -> assertThat(drainBeforeWrite(world, WriteFault.LATE)).isZero());
    }

    @Test
    void aWriteThatOutlastsTheFenceStaysOnTheSource() {
        ForwardWorld.simulate(world ->
                assertThat(drainBeforeWrite(world, WriteFault.VERY_LATE)).isOne());
    }

    static int drainBeforeWrite(ForwardWorld world, WriteFault fault) {
        world.forward();
        Producer producer = world.newProducer(Producer.Kind.NOT_IDEMPOTENT);
        world.mirror.run(12_000);
        world.failNextWrite(fault);
        producer.write(0);
        world.audit.onLongDelay();
        world.flush();
        ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));
        return world.requireDrained();
    }

    @ParameterizedTest
    @ValueSource(longs = {RecordBatch.NO_PRODUCER_ID, 77})
    @Tag("full")
    void aDirectWriterFailsTheDrainAndIsNamed(long producerId) {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.newProducer(Producer.Kind.JAVA).start(2_000);
            world.newProducer(Producer.Kind.NOT_IDEMPOTENT).start(1_000);
            world.mirror.run(5_000);
            assertThat(world.describe().forwardedRecords()).isPositive();
            assertThat(world.describe().directRecords()).isZero();

            DirectWriter direct = new DirectWriter(world, producerId);
            direct.start();
            MirrorResponse response = world.operator.drain(TOPIC, 12_000);
            assertThat(refusal(response)).containsExactly(StatusCode.NOT_DRAINED, StatusCode.DIRECT_WRITERS);
            assertThat(response.topics().get(0).causes().get(1).values())
                    .containsEntry("producerIds", Long.toString(producerId));
            assertThat(Notice.join(response.topics().get(0).causes()))
                    .containsOnlyOnce(response.topics().get(0).causes().get(1).cause());
            assertThat(world.describe().directProducers()).containsExactly(producerId);
            world.requireOpen();

            direct.stop();
            world.drain();
        });
    }

    @Test
    void aPreviewClaimsATimeoutOnlyWhileADirectWriterRuns() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.newProducer(Producer.Kind.JAVA);
            DirectWriter direct = new DirectWriter(world, 77);
            direct.start();
            world.mirror.run(5_000);
            assertThat(codes(ok(world.operator.stop(TOPIC, Permit.DRAIN, Permit.DRY_RUN))))
                    .contains(StatusCode.DRAIN_BLOCKED, StatusCode.DIRECT_WRITERS)
                    .doesNotContain(StatusCode.DRAIN_AWAITS_QUIET);

            direct.stop();
            assertThat(codes(ok(world.operator.stop(TOPIC, Permit.DRAIN, Permit.DRY_RUN))))
                    .contains(StatusCode.DRAIN_AWAITS_QUIET, StatusCode.DIRECT_WRITERS)
                    .doesNotContain(StatusCode.DRAIN_BLOCKED);
            ok(world.operator.stop(TOPIC, Permit.DRAIN));
            world.requireDrained();
        });
    }

    @Test
    void anOpenTransactionOnTheSourceFailsTheDrain() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.newProducer(Producer.Kind.JAVA);
            world.log(0).appendTransactional(900);
            assertThat(refusal(world.operator.drain(TOPIC, 15_000))).contains(StatusCode.TRANSACTIONAL_WRITERS);
            assertThat(world.describe().transactionalProducers()).containsExactly(900L);
            world.requireOpen();

            world.log(0).endTransaction(900, true);
            world.drain();
        });
    }

    @Test
    void forwardingReopensIfTheSourceFailsDuringTheSwitch() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.newProducer(Producer.Kind.JAVA).start(2_000);
            world.onClose = world.source::stopAll;
            assertThat(refusal(world.operator.drain(TOPIC, 14_000))).contains(StatusCode.NOT_DRAINED);
            assertThat(world.closes).isPositive();
            world.source.startAll();
            world.requireOpen();
            world.requireWritten();
        });
    }

    /** The source still has the state of the producer's first alias, without the sequences that Kagami appended itself. */
    @Test
    void aProducerContinuesThroughASecondMigration() {
        ForwardWorld.simulate(world -> {
            world.forward();
            Producer producer = world.newProducer(Producer.Kind.JAVA);
            world.writeAndFlush();
            world.drain();

            ok(world.operator.push(TOPIC));
            ok(world.operator.handOver(TOPIC, ForwardWorld.DRAIN_MS));
            world.mirror.awaitEqual();
            assertThat(world.stage()).isEqualTo(Stage.OFF);

            world.forward();
            world.writeAndFlush();
            producer.start(2_000);
            world.drain();
        });
    }

    @Test
    void aTransactionalProducerBlocksTheDrainForAsLongAsItIsNamed() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.log(0).appendTransactional(900);
            world.log(0).endTransaction(900, true);
            assertThat(refusal(world.operator.drain(TOPIC, 20_000))).contains(StatusCode.TRANSACTIONAL_WRITERS);
            assertThat(ok(world.operator.drain(TOPIC, 30_000)).warnings()).isEmpty();
        });
    }

    @Test
    void turningForwardingOffCancelsTheDrain() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.source.groups.active.add("g");
            var drain = world.operator.async(() -> world.operator.drain(TOPIC, 60_000));
            world.mirror.run(15_000);
            ok(world.operator.forward(TOPIC, Permit.OFF));
            assertThat(refusal(drain.join())).containsExactly(StatusCode.DRAIN_CANCELLED);
        });
    }

    @Test
    void anExcludedTopicKeepsForwardingUntilItsDrain() {
        ForwardWorld.simulate(world -> {
            world.forward();
            world.newProducer(Producer.Kind.JAVA);
            ok(world.operator.alter("topics.exclude", TOPIC));
            world.mirror.run(70_000);
            world.requireOpen();
            world.drain();
        });
    }

    @Test
    void aDrainDoesNotWarnOfTheTopicsOfAnotherMirror() {
        ForwardWorld.simulate(world -> {
            ok(world.operator.alter("topics.include", TOPIC));
            world.source.create("other", 1);
            Operator second = new Operator(world.simulated, "n", world.mirror.auditor);
            ok(second.create(Map.of("bootstrap.servers", world.source.bootstrapServers())));
            ok(second.start("other"));
            assertThat(ok(world.operator.drain("all", 30_000)).warnings()).isEmpty();
        });
    }
}
