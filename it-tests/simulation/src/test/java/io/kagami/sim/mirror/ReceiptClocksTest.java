package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.sim.world.Node;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The coordinator measures the source for a receipt by its clock, and each leader dates the stop by its own. */
class ReceiptClocksTest {
    @ParameterizedTest
    @ValueSource(longs = {-100_000, 100_000})
    @Tag("full")
    void theAgesInAReceiptDoNotDependOnTheLeadersClocks(long leadersClockMs) {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            world.source.create("t0", 3);
            world.source.create("t1", 3);
            Stops.logs(world).forEach(log -> world.source.produce(log, 2));
            world.startMirror();
            world.awaitEqual();
            Node coordinator = world.leader("__mirror_state", 0);
            world.world.nodes().forEach(node -> node.machine().setClock(node == coordinator ? 0 : leadersClockMs));

            ok(world.operator.drain("t0", 60_000));
            ok(world.operator.pause("t1"));
            ok(world.operator.stop("t1"));

            SoftAssertions.assertSoftly(softly -> {
                softly.assertThat(Stops.receipt(world, "t0").partitions()).allSatisfy(row -> {
                    assertThat(row.sourceEndAgeMs()).isBetween(0L, 5_000L);
                    assertThat(row.msBehind()).isBetween(0L, 5_000L);
                    assertThat(row.remark()).isNull();
                });
                softly.assertThat(Stops.receipt(world, "t1").partitions()).allSatisfy(row -> {
                    assertThat(row.recordsBehind()).isZero();
                    assertThat(row.sourceEndAgeMs()).isZero();
                    assertThat(row.msBehind()).isZero();
                    assertThat(row.remark()).contains("measured after the stop");
                });
            });
        });
    }

    @Test
    void aPartitionThatStopsLateDoesNotShiftThePeriodOfLossOfTheOthers() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            world.source.create("t0", 3);
            Stops.logs(world).forEach(log -> world.source.produce(log, 2));
            world.startMirror();
            world.awaitEqual();
            Node coordinator = world.leader("__mirror_state", 0);
            Node slow = world.world.nodes().stream()
                    .filter(node -> node != coordinator)
                    .findFirst()
                    .orElseThrow();
            world.source.links().forEach(link -> link.delay(600_000, 0));
            world.run(100);
            long silentSinceMs = coordinator.machine().wallMs();
            world.world
                    .network()
                    .link(slow.machine().address(), coordinator.machine().address())
                    .delay(1_000, 0);
            world.operator.via(coordinator, () -> ok(world.operator.stop("t0", Permit.FORCE)));

            Receipt receipt = Stops.receipt(world, "t0");
            assertThat(receipt.partitions().stream()
                            .map(PartitionReceipt::msBehind)
                            .distinct())
                    .hasSizeGreaterThan(1)
                    .allSatisfy(behindMs ->
                            assertThat(receipt.stoppedAtMs() - behindMs).isLessThanOrEqualTo(silentSinceMs));
        });
    }
}
