package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** A former leader of the ledger must not pass off its own copy as current. */
class StaleLedgerTest {
    private static void afterAMissedFailover(BiConsumer<MirrorWorld, Node> scenario) {
        MirrorWorld.simulate(2, 3, Map.of(), world -> {
            world.source.create("t0", 1).partitions.forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            Node former = world.leader(OwnTopics.MIRROR_LEDGER, 0);
            former.process().pause();
            world.run(20_000);
            world.operator.via(world.leader(OwnTopics.MIRROR_LEDGER, 0), () -> ok(world.operator.stop("t0")));
            world.operator.via(former, () -> scenario.accept(world, former));
        });
    }

    private static ReadMirrorLedgerResponse receipts(MirrorWorld world) {
        return world.operator.send(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerRequest(true, "m", List.of(), 0),
                ReadMirrorLedgerResponse.class);
    }

    @Test
    void aResumedNodeCatchesUpFirst() {
        afterAMissedFailover((world, former) -> {
            var response = world.operator.async(() -> receipts(world));
            world.run(500);
            former.process().resume();
            world.await("the response", 30_000, response::isDone);
            assertThat(response.join().texts()).hasSize(1);
            assertThat(response.join().mayBeStale()).isFalse();
        });
    }

    @Test
    void aNodeWithoutAQuorumRespondsAndSaysSo() {
        afterAMissedFailover((world, former) -> {
            world.world.nodes().stream()
                    .filter(node -> node.id() != former.id())
                    .forEach(node -> world.kill(node, false));
            former.process().resume();
            assertThat(receipts(world).mayBeStale()).isTrue();
            var result = world.operator.cli("mirrors", "receipt", "m", "--json");
            assertThat(result.exitCode()).isZero();
            assertThat(result.err()).isNotEmpty();
        });
    }
}
