package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.GROUP;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.push.Push;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class HandoverTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void aTopicMakesTwoRoundTrips(int nodes) {
        simulate(nodes, world -> {
            world.configs.putAll(Map.of("message.timestamp.type", "LogAppendTime", "max.message.bytes", "2000"));
            world.mirrorTopic();
            for (int trip = 1; trip <= 2; trip++) {
                world.drain();
                world.writer.write(15);
                ok(world.operator.push(TOPIC));
                world.setConfig("retention.ms", trip + "000000000");
                world.writer.write(5);
                world.commitOffsets();
                world.handOver();
                assertThat(world.describe()).isEmpty();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 50, 120_000})
    @Tag("full")
    void aTopicOfNoMirrorIsHandedOver(int startOffset) {
        simulate(world -> {
            world.createLocalTopic(startOffset);
            world.writer.write(10);
            assertThat(refusal(world.operator.handOver(TOPIC, HANDOVER_MS))).contains(StatusCode.NOT_PUSHED);
            ok(world.operator.push(TOPIC));
            world.commitOffsets();
            world.handOver();
        });
    }

    @Test
    void aTopicOfAnotherMirrorIsHandedOver() {
        simulate(world -> {
            world.mirrorTopic();
            world.drain();
            world.writer.write(10);
            Operator other = new Operator(world.simulated, "n", world.mirror.auditor);
            ok(other.create(Map.of("bootstrap.servers", world.source.bootstrapServers())));
            ok(other.push(TOPIC));
            assertThat(refusal(world.operator.push(TOPIC))).contains(StatusCode.TOPIC_PUSHED);
            assertThat(Operator.errorOf(world.operator.start(TOPIC, Permit.TRUNCATE_LOCAL)))
                    .isNotZero();
            assertThat(Operator.errorOf(other.delete())).isNotZero();
            world.operator = other;
            world.handOver();
            assertThat(world.mirror.topic(TOPIC).mirror()).isEqualTo("n");
        });
    }

    @Test
    void noAcknowledgedRecordIsLeftBehind() {
        simulate(HandoverTest::writeDuringHandover);
    }

    static void writeDuringHandover(PushWorld world) {
        world.pushDrainedTopic();
        world.commitOffsets();
        var handover = world.operator.async(() -> world.operator.handOver(TOPIC, HANDOVER_MS));
        world.writer.writeInBackground(10, 100).join();
        world.mirror.await(
                "the group's offsets",
                () -> world.source.groups.committed.get(GROUP).values().stream()
                        .allMatch(commit -> commit.leaderEpoch() == -1));
        world.writer.writeInBackground(10, 100).join();
        ok(handover.join());
        world.requireHandedOver();
    }

    @Test
    void aTimeoutMakesTheTopicWritableAgain() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.commitOffsets();
            Applications.Transaction open = world.applications.begin("open", TOPIC, 0);
            assertTimesOut(world);
            world.applications.end(open, true);

            world.applications.join(GROUP, TOPIC);
            assertTimesOut(world);
            world.applications.leave(GROUP);

            world.source.groups.active.add(GROUP);
            assertThat(codes(world.operator.handOver(TOPIC, 5_000, Permit.DRY_RUN)))
                    .contains(StatusCode.HANDOVER_TARGET_GROUPS);
            assertThat(refusal(world.operator.handOver(TOPIC, 5_000))).isNotEmpty();
            world.requireWritable();
            world.source.groups.active.clear();
            world.handOver();
        });
    }

    private static void assertTimesOut(PushWorld world) {
        long beganMs = world.mirror.nowMs();
        assertThat(refusal(world.operator.handOver(TOPIC, 5_000))).contains(StatusCode.NOT_HANDED_OVER);
        assertThat(world.mirror.nowMs() - beganMs).isBetween(5_000L, 12_000L);
        world.requireWritable();
    }

    @Test
    void aPauseCancelsAHandover() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.commitOffsets();
            world.applications.join(GROUP, TOPIC);
            var handover = world.operator.async(() -> world.operator.handOver(TOPIC, HANDOVER_MS));
            world.mirror.run(5_000);
            assertThat(world.describe().orElseThrow().desiredState()).isEqualTo(PushState.HANDING_OVER.name());
            ok(world.operator.pause(TOPIC));
            assertThat(Operator.errorOf(handover.join())).isNotZero();
            world.requireWritable();
            ok(world.operator.resume(TOPIC));
            world.applications.leave(GROUP);
            world.handOver();
        });
    }

    @Test
    void oneBlockedTopicKeepsAllOnKagami() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.applications.admin.createTopic("u", 1, 1, Map.of());
            ok(world.operator.push("u"));
            Applications.Transaction open = world.applications.begin("open", "u", 0);

            assertThat(world.operator.handOver("all", 5_000).topics())
                    .hasSize(2)
                    .allMatch(topic -> topic.causes().get(0).is(StatusCode.NOT_HANDED_OVER));
            world.requireWritable();
            world.applications.end(open, true);
            assertThat(ok(world.operator.handOver("all", HANDOVER_MS)).topics()).hasSize(2);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void theOnlyCopyOfRecordsThatTheTargetHasDeletedIsKept(boolean duringPush) {
        simulate(world -> {
            world.mirrorTopic();
            world.drain();
            world.setConfig("retention.ms", "-1");
            world.mayFail.add(0);
            if (duringPush) {
                ok(world.operator.push(TOPIC));
                world.awaitPushed();
            }
            world.log(0).trim(2);

            assertThat(refusal(duringPush ? world.operator.handOver(TOPIC, HANDOVER_MS) : world.operator.push(TOPIC)))
                    .contains(StatusCode.PUSH_HISTORY_MISSING);
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            world.handOver();
            assertThat(world.log(0).start).isZero();
        });
    }

    @Test
    void recordsThatOnlyKagamiHasDeletedAreNamed() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.deleteRecords(0, world.log(0).end);

            assertThat(codes(world.operator.handOver(TOPIC, HANDOVER_MS, Permit.DRY_RUN)))
                    .contains(StatusCode.HANDOVER_OLDER_RECORDS);
            assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS))))
                    .contains(StatusCode.HANDOVER_OLDER_RECORDS);
        });
    }

    @Test
    void aTombstoneThatWasDeletedBeforeItsPushRevivesNoKey() {
        simulate(world -> {
            world.configs.put("cleanup.policy", "compact,delete");
            world.pushDrainedTopic();
            world.mayFail.add(0);
            ok(world.operator.pause(TOPIC));
            world.writer.produce(0);
            world.deleteRecords(0, world.log(0).end + 1);
            ok(world.operator.resume(TOPIC));

            assertThat(refusal(world.operator.handOver(TOPIC, HANDOVER_MS))).contains(StatusCode.PUSH_TOMBSTONES_GONE);
            world.source.configs.get(TOPIC).put("segment.ms", "5000");
            world.configs.put("segment.ms", "5000");
            Map<String, String> atDeletion = new HashMap<>();
            world.target.faults = request -> {
                if (request instanceof DeleteTopicsRequestData) {
                    atDeletion.putAll(world.source.configs.get(TOPIC));
                }
                return WriteFault.NONE;
            };
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            world.handOver();
            assertThat(atDeletion).isEqualTo(world.configs);
            assertThat(world.log(0).start).isEqualTo(world.audit(0).start());
        });
    }

    @Test
    void aGroupThatStayedOnTheTargetIsNotRewound() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.source.groups.active.add(GROUP);
            world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);

            assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS))))
                    .contains(StatusCode.HANDOVER_KEEPS_OFFSETS);
            assertThat(world.source
                            .groups
                            .committed
                            .get(GROUP)
                            .get(new PartitionName(TOPIC, 0))
                            .offset())
                    .isEqualTo(world.log(0).end);
        });
    }

    @Test
    void aGroupThatStayedOnTheTargetSkipsNoRecordThatKagamiLeftOut() {
        simulate(world -> {
            world.source.create(TOPIC, PushWorld.PARTITIONS);
            world.source.produce(world.log(0), 5);
            world.commitOnTarget(GROUP, 1);
            world.mirror.configs.put("topics.start.position", "latest");
            world.mirror.startMirror();
            world.mirror.await("the raised offset", () -> world.mirror.committed(GROUP, TOPIC, 0) == world.log(0).end);
            world.drain();
            ok(world.operator.push(TOPIC));
            assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS))))
                    .contains(StatusCode.HANDOVER_KEEPS_OFFSETS);
            assertThat(world.offsetOnTarget(GROUP)).isEqualTo(1);
        });
    }

    @Test
    void aFailoverNeedsForceUntilTheRecordsAreCopiedBack() {
        simulate(world -> {
            world.pushDrainedTopic();
            var handover = world.operator.async(() -> world.operator.handOver(TOPIC, HANDOVER_MS));
            world.source.links().forEach(link -> link.delay(200, 0));
            world.mirror.await("the standby", () -> world.mirror.topic(TOPIC).mirrored());
            world.source.stopAll();
            ok(handover.join());
            ok(world.operator.pause(TOPIC));
            world.mirror.run(2_000);
            assertThat(refusal(world.operator.stop(TOPIC))).containsExactly(StatusCode.STOP_OF_COPY_BACK);

            world.source.startAll();
            ok(world.operator.resume(TOPIC));
            world.mirror.await(
                    "the end of the mark",
                    () -> world.mirror.topic(TOPIC).permits().isEmpty());
            world.source.stopAll();
            ok(world.operator.stop(TOPIC));
        });
    }

    @Test
    void aTargetThatIsLostAfterTheDecisionCostsNoRecord() {
        simulate(world -> {
            world.pushDrainedTopic();
            long end = world.log(0).end;
            var handover = world.operator.async(() -> world.operator.handOver(TOPIC, HANDOVER_MS));
            world.source.links().forEach(link -> link.delay(200, 0));
            world.mirror.await(
                    "the decision", () -> world.mirror.topic(TOPIC).push().stage() == Push.Stage.HANDED_OVER);
            world.source.stopAll();

            assertThat(refusal(handover.join())).containsExactly(StatusCode.HANDOVER_PENDING);
            assertThat(refusal(world.operator.stop(TOPIC))).containsExactly(StatusCode.HANDOVER_PENDING);
            ok(world.operator.push(TOPIC, Permit.OFF, Permit.FORCE));
            assertThat(world.mirror.log(TOPIC, 0).end()).isEqualTo(end);
            world.requireWritable();
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"RESTORING", "HANDED_OVER"})
    @Tag("full")
    void aTargetThatLosesRecordsAfterTheComparisonGetsNoTopic(Push.Stage stage) {
        simulate(world -> shortenTargetAt(world, stage));
    }

    static void shortenTargetAt(PushWorld world, Push.Stage stage) {
        world.pushDrainedTopic();
        world.writer.produce(0);
        world.awaitPushed();
        long end = world.log(0).end;
        var handover = world.operator.async(() -> world.operator.handOver(TOPIC, HANDOVER_MS));
        world.source.links().forEach(link -> link.delay(200, 0));
        world.mirror.await("the stage", () -> world.mirror.topic(TOPIC).push().stage() == stage);
        world.mayFail.add(0);
        world.target.elect(world.log(0), world.log(0).history.lastKey());

        Violation.require(
                Operator.errorOf(handover.join()) != 0,
                Invariant.COMPLETE_HANDOVER,
                () -> "The handover has succeeded, but the target ends below " + end);
        if (stage == Push.Stage.HANDED_OVER) {
            ok(world.operator.push(TOPIC, Permit.OFF, Permit.FORCE));
        }
        assertThat(world.applications.produce(TOPIC, 0)).isEqualTo(end);
    }

    @Test
    @Tag("full")
    void noTopicIsReportedAsHandedOverBeforeTheLastOne() {
        simulate(world -> {
            String both = TOPIC + ",t1";
            world.pushDrainedTopic();
            world.applications.admin.createTopic("t1", 1, 1, Map.of());
            ok(world.operator.push("t1"));
            var handover = world.operator.async(() -> world.operator.handOver(both, HANDOVER_MS));
            world.source.links().forEach(link -> link.delay(200, 0));
            world.mirror.await(
                    "the decision", () -> world.mirror.topic("t1").push().stage() == Push.Stage.HANDED_OVER);
            var unavailable = world.source.topics.remove("t1");

            assertThat(refusal(handover.join()))
                    .containsExactly(StatusCode.HANDOVER_AWAITS_TOPIC, StatusCode.HANDOVER_PENDING);
            world.source.topics.put("t1", unavailable);
            assertThat(codes(ok(world.operator.handOver(both, HANDOVER_MS))))
                    .containsExactly(StatusCode.HANDED_OVER, StatusCode.HANDED_OVER);
        });
    }

    /** A step is a metadata record, or a change on the target. The last run has more steps than the handover. */
    @Test
    @Tag("full")
    void aHandoverSurvivesACrashAtEachStep() {
        AtomicBoolean crashed = new AtomicBoolean(true);
        int steps = 0;
        while (crashed.get()) {
            int step = ++steps;
            simulate(world -> crashed.set(crashAt(world, step)));
        }
        assertThat(steps).isGreaterThan(5);
    }

    private static boolean crashAt(PushWorld world, int step) {
        world.simulated.describe("The crash follows step " + step);
        world.configs.put("message.timestamp.type", "LogAppendTime");
        world.pushDrainedTopic();
        world.commitOffsets();
        Node node = world.simulated.node(1);
        AtomicInteger left = new AtomicInteger(step);
        Runnable onStep = () -> {
            if (left.decrementAndGet() == 0) {
                world.simulated.scheduler().after(0, node::kill);
            }
        };
        world.simulated.onImage(image -> onStep.run());
        world.target.faults = request -> {
            if (request instanceof OffsetCommitRequestData || request instanceof IncrementalAlterConfigsRequestData) {
                onStep.run();
            }
            return WriteFault.NONE;
        };
        var handover = world.operator.async(() -> world.operator.handOver(TOPIC, HANDOVER_MS));
        world.mirror.await("the response", handover::isDone);
        world.mirror.run(2_000);
        left.set(-1);
        boolean crashed = !node.running();
        world.mirror.restartAll();
        assertThat(world.awaitHandover()).isTrue();
        return crashed;
    }

    @Test
    void aHoldEndsWhenAHandoverHasReturnedItsRecords() {
        PushWorld.simulate(world -> {
            world.mirrorTopic();
            world.source.configs.get(TOPIC).put("retention.ms", "600000");
            world.log(0).trim(world.log(0).end);
            world.mirror.run(10_000);
            world.source.configs.get(TOPIC).remove("retention.ms");
            world.drain();
            assertThat(world.mirror.topic(TOPIC).configs()).containsKey(RetentionRules.START_HELD);

            ok(world.operator.push(TOPIC, Permit.RECREATE));
            world.handOver();
            world.mirror.run(10_000);

            assertThat(world.log(0).start).isZero();
            assertThat(world.mirror.log(TOPIC, 0).start()).isZero();
            assertThat(world.mirror.topic(TOPIC).configs()).doesNotContainKey(RetentionRules.START_HELD);
            assertThat(world.operator.describe().health().held()).isEmpty();
        });
    }
}
