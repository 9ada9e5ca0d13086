package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.GROUP;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A handover replaces only the offsets that the push has seen or committed, and its dry run says the same. */
class HandoverGroupsTest {
    private static final Set<StatusCode> OF_OFFSETS = Set.of(
            StatusCode.HANDOVER_REWINDS,
            StatusCode.HANDOVER_KEEPS_OFFSETS,
            StatusCode.HANDOVER_OFFSETS_CHANGED,
            StatusCode.HANDOVER_OFFSETS_UNCHECKED);

    private static void assertHandover(PushWorld world, long offset, StatusCode named) {
        List<StatusCode> expected = Stream.ofNullable(named).toList();
        assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS, Permit.DRY_RUN))))
                .filteredOn(OF_OFFSETS::contains)
                .isEqualTo(expected);
        assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS))))
                .filteredOn(OF_OFFSETS::contains)
                .isEqualTo(expected);
        assertThat(world.offsetOnTarget(GROUP)).isEqualTo(offset);
    }

    /** The mirror has synced offset 1. */
    @ParameterizedTest
    @CsvSource({
        // a tail, Kafka's offset at the disaster and during the push, Kagami's, the result
        "false, 3, , 4, 4,",
        "true, 3, , 4, 4,",
        "false, 3, , 2, 2, HANDOVER_REWINDS",
        "true, 99, , 2, 2, HANDOVER_REWINDS",
        "false, 3, , 1, 3, HANDOVER_KEEPS_OFFSETS",
        "false, 99, , 1, 1, HANDOVER_REWINDS",
        "false, 1, 0, 1, 0, HANDOVER_KEEPS_OFFSETS",
        "false, 1, 0, 3, 0, HANDOVER_OFFSETS_CHANGED",
        "false, 1, 2, 3, 2, HANDOVER_OFFSETS_CHANGED",
        "true, 1, 4, 3, 4, HANDOVER_OFFSETS_CHANGED"
    })
    @Tag("full")
    void onlyAnOffsetThatThePushHasSeenIsReplaced(
            boolean tail, long before, Long during, long own, long result, StatusCode named) {
        simulate(world -> {
            world.mirrorTopic();
            world.mirror.await("the sync", () -> world.mirror.committed(GROUP, TOPIC, 0) == 1);
            world.failOver(() -> {
                world.commitOnTarget(GROUP, before);
                if (tail) {
                    world.source.produce(world.log(0));
                }
            });
            world.applications.commit(GROUP, TOPIC, 0, own);
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            if (during != null) {
                world.commitOnTarget(GROUP, during);
            }

            assertHandover(world, result, named);
        });
    }

    @Test
    void anOffsetThatThePlanHasNotSeenIsNamed() {
        simulate(world -> {
            world.mirrorTopic();
            world.drain();
            world.source.groups.committed.clear();
            ok(world.operator.push(TOPIC));
            world.commitOnTarget(GROUP, 1);
            world.applications.commit(GROUP, TOPIC, 0, 3);

            assertHandover(world, 3, StatusCode.HANDOVER_OFFSETS_UNCHECKED);
        });
    }

    @Test
    void theCommitOfARevertedHandoverIsNoForeignChange() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.applications.commit(GROUP, TOPIC, 0, 2);
            world.applications.commit("blocked", TOPIC, 0, 2);
            world.source.groups.active.add("blocked");
            assertThat(refusal(world.operator.handOver(TOPIC, 5_000))).contains(StatusCode.HANDOVER_COMMIT_FAILED);
            assertThat(world.offsetOnTarget(GROUP)).isEqualTo(2);
            world.source.groups.active.clear();
            world.simulated.node(1).kill();
            world.mirror.restartAll();
            world.awaitPushed();
            world.applications.commit(GROUP, TOPIC, 0, 3);

            assertHandover(world, 3, null);
        });
    }

    @Test
    void aConnectWorkerOnKagamiBlocksTheHandover() {
        simulate(world -> {
            world.pushDrainedTopic();
            JoinGroupRequestData join = new JoinGroupRequestData()
                    .setGroupId("workers")
                    .setGroupInstanceId("worker")
                    .setProtocolType("connect")
                    .setSessionTimeoutMs(60_000)
                    .setRebalanceTimeoutMs(60_000);
            join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("sessioned"));
            var client = world.applications.client;
            assertThat(client.send(client.coordinator((byte) 0, "workers"), join, JoinGroupResponseData.class)
                            .errorCode())
                    .isZero();

            assertThat(codes(world.operator.handOver(TOPIC, 5_000, Permit.DRY_RUN)))
                    .contains(StatusCode.HANDOVER_ACTIVE_GROUPS);
            assertThat(refusal(world.operator.handOver(TOPIC, 5_000))).contains(StatusCode.HANDOVER_ACTIVE_GROUPS);
            world.requireWritable();
        });
    }

    @Test
    void aFailoverBeforeTheNextSyncKnowsTheHandedOverOffsets() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.commitOffsets();
            ok(world.operator.handOver(TOPIC, HANDOVER_MS));
            world.source.stopAll();
            ok(world.operator.stop(TOPIC, Permit.FORCE));
            assertThat(world.operator.receipts())
                    .filteredOn(receipt -> receipt.forced())
                    .flatMap(receipt -> receipt.groups())
                    .isNotEmpty()
                    .allMatch(group -> group.difference() == null);
        });
    }
}
