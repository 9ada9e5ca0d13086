package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.push.RelayWorld.COMMAND_MS;
import static io.kagami.sim.push.RelayWorld.GROUP;
import static io.kagami.sim.push.RelayWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a relay does when one of the three clusters deletes records. */
class RelayRetentionTest {
    private static final Map<String, String> RETENTION_CHECKS = Map.of("log.retention.check.interval.ms", "1000");

    private static long markers(RelayWorld world) {
        return world.next.log(TOPIC, 0).history.values().stream()
                .filter(batch -> batch.decode().isControlBatch())
                .count();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGapAfterThePlanMovesTheTargetsStartWithoutMarkers(boolean hasRecords) {
        simulate(1, world -> {
            if (hasRecords) {
                // A cut would keep the records, and pad the gap.
                world.mirror.configs.put("failover.mode", "covered");
                world.write();
            }
            world.startMirrors();
            ok(world.to.push(TOPIC));
            world.awaitRelayed();
            long before = markers(world);

            world.log(0).appendCompacted(50_000, 1, 10);
            world.log(0).trim(world.log(0).end);
            world.source.produce(world.log(0), 2);
            world.awaitRelayed();
            world.poll(() -> world.next.log(TOPIC, 0).start > 0);

            assertThat(world.next.log(TOPIC, 0).start).isEqualTo(world.log(0).start);
            assertThat(markers(world)).isEqualTo(before);
        });
    }

    /** The group has consumed everything, so that the source's deletion is an ordinary one. Returns the source's new start. */
    private static long deleteUnpushedRecords(RelayWorld world) {
        world.relay();
        ok(world.to.pause(TOPIC));
        world.write();
        world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
        world.mirror.awaitEqual();
        world.log(0).trim(world.log(0).end);
        world.mirror.run(20_000);
        assertThat(world.mirror.log(TOPIC, 0).start())
                .isEqualTo(world.next.log(TOPIC, 0).end)
                .isLessThan(world.log(0).start);
        return world.log(0).start;
    }

    @Test
    void aDeletionOnTheSourceWaitsForThePush() {
        simulate(1, world -> {
            long start = deleteUnpushedRecords(world);

            ok(world.to.resume(TOPIC));

            world.awaitRelayed();
            world.mirror.await("the deletion", () -> world.mirror.log(TOPIC, 0).start() == start);
            assertThat(world.everVisible(world.next)).isEqualTo(world.everVisible(world.source));
        });
    }

    @Test
    void aFullDiskEndsThatWait() {
        simulate(1, world -> {
            long start = deleteUnpushedRecords(world);

            world.simulated.node(1).data().leaveFree(200_000);
            world.log(1).appendLarge(500_000);

            world.mirror.await("the deletion", () -> world.mirror.log(TOPIC, 0).start() == start);
            world.simulated.node(1).data().repair();
            ok(world.to.resume(TOPIC));
            world.awaitRelayed();
        });
    }

    @Test
    void retentionWaitsForThePushAndRaisesNoOffsetThatTheTargetHas() {
        simulate(1, RETENTION_CHECKS, world -> {
            world.source.configs.put(TOPIC, new TreeMap<>(Map.of("retention.ms", "30000", "segment.ms", "1000")));
            world.relay();
            ok(world.to.pause(TOPIC));
            long pushed = world.log(0).end;
            world.mirror.run(2_000);
            world.write();
            world.mirror.run(40_000);
            assertThat(world.mirror.log(TOPIC, 0).start()).isEqualTo(pushed);

            ok(world.to.resume(TOPIC));
            world.awaitRelayed();
            world.mirror.await("the retention", () -> world.mirror.log(TOPIC, 0).start() > pushed);
            world.source.groups.commit(GROUP, TOPIC, 0, 3, -1);
            ok(world.from.drain(TOPIC, COMMAND_MS));
            ok(world.to.handOver(TOPIC, COMMAND_MS));

            world.assertIdentical();
            assertThat(world.offsetOnNext()).isEqualTo(3);
        });
    }

    @Test
    void withoutTheRightToDeleteTheRelayWarnsAndContinues() {
        simulate(1, world -> {
            world.nextTarget.deny(ResourceType.TOPIC, AclOperation.DELETE);
            world.relay();
            world.source.groups.commit(GROUP, TOPIC, 0, world.log(0).end, -1);
            world.log(0).trim(4);

            world.poll(() -> !world.pushed().get(0).notes().isEmpty());
            world.write();
            world.awaitRelayed();

            assertThat(codes(world.pushed().get(0).notes())).containsExactly(StatusCode.PUSH_DENIED);
            assertThat(world.next.log(TOPIC, 0).start).isZero();

            world.nextTarget.allowAll();
            world.mirror.await("the deletion", () -> world.next.log(TOPIC, 0).start == 4);
            assertThat(world.pushed().get(0).notes()).isEmpty();
        });
    }
}
