package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Fillers;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The push of a compacted topic with a long gap in its first partition, into a new topic. */
class FillerTest {
    private static void simulate(int nodes, Map<String, String> configs, Consumer<PushWorld> scenario) {
        PushWorld.simulate(nodes, world -> {
            world.configs.put("cleanup.policy", "compact");
            world.configs.putAll(configs);
            world.source.create(TOPIC, PushWorld.PARTITIONS);
            world.source.configs.put(TOPIC, new TreeMap<>(world.configs));
            world.source.produce(world.log(0));
            world.log(0).appendCompacted(TargetFillers.GAP, 0, 0);
            for (int i = 0; i < 20; i++) {
                world.source.produce(world.log(0));
                world.log(0).appendCompacted(30, 0, 0);
            }
            world.source.logs(TOPIC).forEach(world.source::produce);
            world.mirror.startMirror();
            world.mirror.awaitEqual();
            world.startAudits();
            world.drain();
            world.writer.write(8);
            world.source.delete(TOPIC);
            world.target.cleaners.enable(true);
            scenario.accept(world);
        });
    }

    private static void simulate(Consumer<PushWorld> scenario) {
        simulate(1, Map.of(), scenario);
    }

    private static Push push(PushWorld world) {
        return world.mirror.topic(TOPIC).push();
    }

    private static void awaitStage(PushWorld world, Stage stage) {
        world.mirror.await("the stage " + stage, () -> push(world).stage() == stage);
    }

    private static void handOver(PushWorld world) {
        assertThat(world.awaitPushed()).isEmpty();
        world.commitOffsets();
        world.handOver();
    }

    private static void pushUntilStuck(PushWorld world) {
        world.target.cleaners.dead = true;
        ok(world.operator.push(TOPIC));
        awaitStage(world, Stage.SWEEPING);
    }

    @Test
    void aSweepRunsByItselfAndLeavesOnlyTheRecords() {
        simulate(world -> {
            assertThat(codes(ok(world.operator.push(TOPIC)))).contains(StatusCode.PUSH_FILLERS);
            awaitStage(world, Stage.MEASURING);
            assertThat(TargetFillers.areIn(world.log(0))).isTrue();
            assertThat(TargetFillers.areAwaited(world.status(0))).isTrue();

            world.mirror.await("the sweep", () -> !push(world).hasFillers());
            assertThat(TargetFillers.areOnAnyReplica(world)).isFalse();
            world.writer.write(8);
            assertThat(world.awaitPushed()).isEmpty();
            assertThat(world.target.configs(TOPIC)).containsEntry("cleanup.policy", "delete");
            assertThat(world.log(0).history).hasSizeLessThan(100);
            handOver(world);
        });
    }

    @Test
    void aHandoverWaitsForTheFollowersWhileTheTopicIsWritable() {
        simulate(world -> {
            world.target.cleaners.followerDelayMsMax = 40_000;
            world.mirror.auditor.always(() -> assertThat(push(world) != null
                            && push(world).stage().isReadOnly()
                            && push(world).hasFillers())
                    .isFalse());
            ok(world.operator.push(TOPIC));
            world.handOver();
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"MEASURING", "SEALING", "SWEEPING"})
    void aSweepSurvivesTheKillOfEveryNode(Stage stage) {
        simulate(3, Map.of(), world -> {
            ok(world.operator.push(TOPIC));
            awaitStage(world, stage);
            world.simulated.nodes().forEach(node -> world.mirror.kill(node, false));
            world.mirror.restartAll();
            handOver(world);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"MEASURING", "SEALING", "SWEEPING"})
    void aPauseInterruptsASweep(Stage stage) {
        simulate(world -> {
            ok(world.operator.push(TOPIC));
            awaitStage(world, stage);
            ok(world.operator.pause(TOPIC));
            awaitStage(world, Stage.PUSHING);
            assertThat(world.target.configs(TOPIC)).containsEntry("cleanup.policy", "delete");
            ok(world.operator.resume(TOPIC));
            handOver(world);
        });
    }

    /** The second partition has no fillers, but is compacted too. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aRecordThatGoesWithTheFillersFailsThePartition(int partition) {
        simulate(world -> {
            world.target.cleaners.afterPass = cleaned -> Cleaner.expire(world.log(partition), 0);
            world.mayFail.add(partition);
            ok(world.operator.push(TOPIC));

            assertThat(codes(world.awaitPushed())).containsExactly(StatusCode.PUSH_DIFFERS);
            assertThat(refusal(world.operator.recover(TOPIC))).contains(StatusCode.PUSH_DIFFERS);
            assertThat(refusal(world.operator.handOver(TOPIC, 10_000, Permit.FORCE)))
                    .contains(StatusCode.PUSH_DIFFERS);

            world.target.cleaners.afterPass = cleaned -> {};
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            handOver(world);
        });
    }

    @Test
    void aDeadCleanerIsReportedAndBlocksOnlyTheHandover() {
        simulate(world -> {
            pushUntilStuck(world);
            assertThat(refusal(world.operator.handOver(TOPIC, 10_000, Permit.FORCE)))
                    .contains(StatusCode.NOT_HANDED_OVER);
            world.writer.produce(1);
            world.mirror.run(310_000);

            assertThat(codes(world.operator.describe().health().notes())).contains(StatusCode.PUSH_SWEEP_STALLED);
            assertThat(world.log(1).end).isEqualTo(world.audit(1).end());

            world.target.cleaners.dead = false;
            handOver(world);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theEndOfAPushNamesItsFillersAndTheNextPushSweepsThem(boolean forced) {
        simulate(world -> {
            pushUntilStuck(world);
            MirrorResponse off = forced
                    ? world.operator.push(TOPIC, Permit.OFF, Permit.FORCE)
                    : world.operator.push(TOPIC, Permit.OFF);
            assertThat(codes(ok(off))).contains(StatusCode.PUSH_FILLERS_LEFT);
            if (!forced) {
                world.requireConfigsRestored();
            }

            ok(world.operator.push(TOPIC));
            assertThat(push(world).hasFillers()).isTrue();
            world.target.cleaners.dead = false;
            handOver(world);
        });
    }

    @Test
    void fillersThatNoCleanerRemovesNeedARecreation() {
        simulate(world -> {
            pushUntilStuck(world);
            ok(world.operator.push(TOPIC, Permit.OFF));
            world.target.cleaners.enable(false);

            assertThat(refusal(world.operator.push(TOPIC))).contains(StatusCode.PUSH_FILLERS_UNSWEPT);
            assertThat(refusal(world.operator.push(TOPIC, Permit.RECREATE))).contains(StatusCode.PUSH_NEEDS_CLEANER);
            assertThat(codes(ok(world.operator.push(TOPIC, Permit.RECREATE, Permit.ACCEPT_MARKERS))))
                    .contains(StatusCode.PUSH_NO_FILLERS, StatusCode.PUSH_HOLES)
                    .doesNotContain(StatusCode.PUSH_SALVAGED);
            assertThat(push(world).target().sealBytes()).isZero();
        });
    }

    @Test
    void aCleanerThatCannotBeSeenIsTakenToRun() {
        simulate(world -> {
            world.target.deny(ResourceType.CLUSTER, AclOperation.DESCRIBE_CONFIGS);
            assertThat(codes(ok(world.operator.push(TOPIC)))).contains(StatusCode.PUSH_FILLERS);
            handOver(world);
        });
    }

    /** Fillers that stay would cost the target those records. */
    @Test
    void aCleanerThatCannotBeSeenGetsMarkersBehindTheTargetsOwnRecords() {
        PushWorld.simulate(world -> {
            world.source.create(TOPIC, PushWorld.PARTITIONS);
            world.source.configs.put(TOPIC, new TreeMap<>(Map.of("cleanup.policy", "compact")));
            world.source.logs(TOPIC).forEach(world.source::produce);
            world.mirror.startMirror();
            world.mirror.awaitEqual();
            world.startAudits();
            world.drain();
            world.target.cleaners.enable(true);
            world.target.deny(ResourceType.CLUSTER, AclOperation.DESCRIBE_CONFIGS);

            ok(world.operator.push(TOPIC));

            assertThat(push(world).target().sealBytes()).isZero();
        });
    }

    @Test
    void aCleanerThatIsOffGetsMarkers() {
        simulate(world -> {
            world.target.cleaners.enable(false);
            assertPlansMarkers(world);
        });
    }

    @Test
    void gapsAmongRecordsThatAreTooYoungToCompactGetMarkers() {
        simulate(
                1,
                Map.of("min.compaction.lag.ms", "600000"),
                world -> assertThat(codes(ok(world.operator.push(TOPIC, Permit.DRY_RUN, Permit.ACCEPT_MARKERS))))
                        .contains(StatusCode.PUSH_HAS_MARKERS));
    }

    /** A sweep up to that gap would remove updates that no cleaner has seen, and that a group may not have read. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOffsetGapOfAFailoverGetsMarkers(boolean cleaner) {
        PushWorld.simulate(1, world -> {
            world.source.create(TOPIC, PushWorld.PARTITIONS);
            world.source.configs.put(TOPIC, new TreeMap<>(Map.of("cleanup.policy", "compact")));
            SimpleRecord update = new SimpleRecord(world.source.env.wallMs(), new byte[1], new byte[1]);
            world.log(0).put(update);
            world.log(0).put(update);
            world.mirror.startMirror();
            world.mirror.awaitEqual();
            world.startAudits();
            ok(world.operator.stopWithGap(TOPIC, 500L));
            world.writer.produce(
                    0, Compression.NONE, new SimpleRecord(world.source.env.wallMs(), new byte[2], new byte[1]));
            world.source.delete(TOPIC);
            world.target.cleaners.enable(cleaner);

            assertThat(codes(ok(world.operator.push(TOPIC))))
                    .contains(StatusCode.PUSH_HOLES)
                    .doesNotContain(StatusCode.PUSH_FILLERS);
            assertThat(world.awaitPushed()).isEmpty();

            assertThat(push(world).partitions())
                    .extracting(PushProgress::fillers)
                    .containsOnly(Fillers.NONE);
        });
    }

    private static void assertPlansMarkers(PushWorld world) {
        assertThat(refusal(world.operator.push(TOPIC))).contains(StatusCode.PUSH_NEEDS_CLEANER);
        assertThat(codes(ok(world.operator.push(TOPIC, Permit.DRY_RUN, Permit.ACCEPT_MARKERS))))
                .contains(StatusCode.PUSH_NO_FILLERS, StatusCode.PUSH_HOLES)
                .doesNotContain(StatusCode.PUSH_FILLERS);
    }

    @Test
    void aTopicThatIsNoLongerCompactedIsNotSwept() {
        simulate(world -> {
            world.target.faults = request -> Target.appends(request) ? WriteFault.SLOW : WriteFault.NONE;
            ok(world.operator.push(TOPIC));
            world.mirror.await("the fillers", () -> push(world).hasFillers());
            world.setConfig("cleanup.policy", "delete");

            assertThat(world.poll(() ->
                            codes(world.operator.describe().health().notes()).contains(StatusCode.PUSH_SWEEP_STALLED)))
                    .isTrue();
            assertThat(push(world).stage()).isEqualTo(Stage.PUSHING);

            world.setConfig("cleanup.policy", "compact");
            handOver(world);
        });
    }

    /** Each partition keeps an offset back, whose segment must not hold up the others. */
    @Test
    void aBufferMovesMoreThanItHolds() {
        RelayWorld.simulate(1, Map.of("mirror.buffer.bytes", "200000"), world -> {
            world.mirror.configs.put("fetch.response.max.bytes", "50000");
            world.source.configs.put(TOPIC, new TreeMap<>(Map.of("cleanup.policy", "compact")));
            world.nextTarget.cleaners.enable(true);
            for (SourceLog log : world.source.logs(TOPIC)) {
                log.put(new SimpleRecord(1, new byte[0], new byte[0]));
                log.appendCompacted(TargetFillers.GAP, 0, 0);
                for (int key = 0; key < (log == world.log(0) ? 2 : 30); key++) {
                    log.put(new SimpleRecord(
                            1, new byte[] {(byte) key}, new byte[log == world.log(0) ? 80_000 : 20_000]));
                }
            }
            world.startMirrors();
            world.mirror.run(5_000);

            assertThat(codes(ok(world.to.push(TOPIC)))).contains(StatusCode.PUSH_FILLERS);
            ok(world.from.drain(TOPIC, RelayWorld.COMMAND_MS));
            ok(world.to.handOver(TOPIC, RelayWorld.COMMAND_MS));

            assertThat(RelayWorld.ends(world.next)).isEqualTo(RelayWorld.ends(world.source));
            world.assertIdentical();
        });
    }
}
