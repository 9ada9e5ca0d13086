package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.RelayWorld.COMMAND_MS;
import static io.kagami.sim.push.RelayWorld.GROUP;
import static io.kagami.sim.push.RelayWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A topic that is pushed while it is mirrored. */
class RelayTest {
    @Test
    void aHandoverFollowsTheDrainAndMovesTheGroups() {
        simulate(1, world -> {
            world.relay();
            world.write();
            world.source.groups.commit(GROUP, TOPIC, 0, 3, -1);
            assertThat(refusal(world.to.handOver(TOPIC, COMMAND_MS))).containsExactly(StatusCode.HANDOVER_OF_RELAYED);
            assertThat(refusal(world.from.forward(TOPIC))).containsExactly(StatusCode.TOPIC_PUSHED);
            assertThat(refusal(world.from.recover(TOPIC, Permit.RECOPY))).containsExactly(StatusCode.TOPIC_PUSHED);

            ok(world.from.drain(TOPIC, COMMAND_MS));
            ok(world.to.handOver(TOPIC, COMMAND_MS));

            world.assertIdentical();
            assertThat(world.offsetOnNext()).isEqualTo(3);
            assertThat(world.mirror.topic(TOPIC).role().isMirroredBy("next")).isTrue();
        });
    }

    @Test
    void addedPartitionsFollowThroughFailuresOnBothSides() {
        simulate(3, world -> {
            world.relay();
            world.source.addPartition(TOPIC, world.source.topics.get(TOPIC));
            world.write();
            world.mirror.crash(false);
            world.nextTarget.elect(world.next.log(TOPIC, 0));
            world.write();

            world.awaitRelayed();

            assertThat(world.next.logs(TOPIC)).hasSize(3);
        });
    }

    @Test
    void aTrialCommitOnTheTargetBlocksTheHandoverUnlessItIsForced() {
        simulate(1, world -> {
            world.relay();
            world.source.groups.commit(GROUP, TOPIC, 0, 3, -1);
            world.next.groups.commit(GROUP, TOPIC, 0, 7, -1);
            ok(world.from.drain(TOPIC, COMMAND_MS));

            assertThat(refusal(world.to.handOver(TOPIC, COMMAND_MS)))
                    .containsExactly(StatusCode.HANDOVER_TRIAL_COMMITS);
            assertThat(world.offsetOnNext()).isEqualTo(7);

            ok(world.to.handOver(TOPIC, COMMAND_MS, Permit.FORCE));
            assertThat(world.offsetOnNext()).isEqualTo(3);
        });
    }

    @Test
    void aTrialCommitIsReportedOnlyForItsTopicAndHoldsBackTheOthers() {
        simulate(1, world -> {
            String both = TOPIC + ",t1";
            world.source.create("t1", 1);
            world.source.produce(world.source.log("t1", 0), 3);
            world.relay();
            ok(world.to.push("t1"));
            world.source.groups.commit(GROUP, TOPIC, 0, 3, -1);
            world.source.groups.commit(GROUP, "t1", 0, 1, -1);
            world.next.groups.commit(GROUP, TOPIC, 0, 7, -1);
            ok(world.from.drain(both, COMMAND_MS));

            assertThat(world.to.handOver(both, COMMAND_MS).topics())
                    .extracting(TopicResult::topic, result -> codes(result.causes()))
                    .containsExactlyInAnyOrder(
                            tuple(TOPIC, List.of(StatusCode.HANDOVER_TRIAL_COMMITS)),
                            tuple("t1", List.of(StatusCode.HANDOVER_CANCELLED)));

            assertThat(ok(world.to.handOver(both, COMMAND_MS, Permit.FORCE)).topics())
                    .filteredOn(result -> codes(result.causes()).contains(StatusCode.HANDOVER_TRIAL_COMMITS))
                    .extracting(TopicResult::topic)
                    .containsExactly(TOPIC);
        });
    }

    @Test
    void aCompactionGapBlocksTheHandoverUnlessItIsForced() {
        simulate(3, world -> {
            world.source.configs.put(TOPIC, Map.of("cleanup.policy", "compact", "delete.retention.ms", "60000"));
            world.relay();
            ok(world.from.pause(TOPIC));
            world.mirror.run(120_000);
            world.source.holes = 0.9;
            world.write();
            ok(world.from.resume(TOPIC));
            world.awaitRelayed();
            ok(world.from.drain(TOPIC, COMMAND_MS));

            assertThat(refusal(world.to.handOver(TOPIC, COMMAND_MS))).containsExactly(StatusCode.PUSH_COMPACTION_GAP);

            ok(world.to.handOver(TOPIC, COMMAND_MS, Permit.FORCE));
        });
    }

    @Test
    void anUncleanElectionOnTheSourceFailsThePush() {
        simulate(1, world -> {
            world.relay();
            world.mirror.run(20_000);
            world.log(0).truncate(world.log(0).history.lastKey());
            world.source.elect(world.log(0));
            world.source.produce(world.log(0), 3);
            world.mirror.run(20_000);
            world.from.recover(TOPIC, Permit.TRUNCATE_LOCAL);

            world.poll(() -> world.pushed().get(0).error() != null);

            assertThat(codes(List.of(world.pushed().get(0).error()))).containsExactly(StatusCode.PUSH_DIFFERS);
            assertThat(refusal(world.to.recover(TOPIC))).contains(StatusCode.PUSH_DIFFERS);
            ok(world.to.push(TOPIC, Permit.RECREATE));
            world.awaitRelayed();
        });
    }

    @Test
    void theTargetFollowsTheDeletionsOfTheSource() {
        simulate(1, world -> {
            world.relay();
            world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
            world.log(0).trim(4);

            world.poll(() -> world.next.log(TOPIC, 0).start > 0);

            assertThat(world.next.log(TOPIC, 0).start).isEqualTo(4);
            world.write();
            world.awaitRelayed();
        });
    }

    @Test
    void theSourceIsNoTargetAndATopicHasOneTarget() {
        simulate(1, world -> {
            world.startMirrors();
            Operator same = new Operator(world.simulated, "same", world.mirror.auditor);
            ok(same.create(Map.of("bootstrap.servers", world.source.bootstrapServers())));
            assertThat(refusal(same.push(TOPIC))).containsExactly(StatusCode.PUSH_TO_SOURCE);

            ok(world.to.push("all"));
            assertThat(refusal(same.push(TOPIC))).containsExactly(StatusCode.TOPIC_PUSHED);

            ok(world.to.push(TOPIC, Permit.OFF));
            ok(world.to.push(TOPIC, Permit.OFF));
            assertThat(world.mirror.topic(TOPIC).role().isPushed()).isFalse();
        });
    }

    @Test
    void aTopicThatNothingPushesLeavesABufferToTheOthers() {
        simulate(1, Map.of("mirror.buffer.bytes", "300000"), world -> {
            for (int topic = 0; topic < 12; topic++) {
                SourceLog log =
                        world.source.create("t-unpushed" + topic, 1).partitions.get(0);
                log.appendTransactional(901);
                IntStream.range(0, 40).forEach(batch -> log.appendLarge(10_000));
            }
            world.startMirrors();
            world.mirror.run(10_000);
            assertThat(world.bufferedBytes()).isBetween(75_000L, 200_000L);
            world.write();

            ok(world.to.push(TOPIC));

            world.awaitRelayed();
            assertThat(world.bufferedBytes()).isLessThan(300_000);
        });
    }

    @Test
    void recordsThatSuddenlyGrowDoNotOverfillABuffer() {
        simulate(1, Map.of("mirror.buffer.bytes", "300000"), world -> {
            world.source.longLink(100, 100, 100);
            IntStream.range(0, 8).forEach(batch -> world.log(0).appendBatch(100, 10));
            IntStream.range(0, 2_000).forEach(batch -> world.log(0).appendLarge(2_000));
            world.startMirrors();

            world.mirror.run(60_000);

            assertThat(world.bufferedBytes()).isBetween(75_000L, 200_000L);
        });
    }
}
