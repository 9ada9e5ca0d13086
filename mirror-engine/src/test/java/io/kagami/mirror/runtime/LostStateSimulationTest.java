package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.MirrorPeer.Command;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** An unclean election in the mirror's internal topics loses what a stop has stored, while the metadata keeps the partitions writable. */
class LostStateSimulationTest {
    private final ClusterWorld world = new ClusterWorld(1);
    private final SimBroker broker = world.broker;

    @Test
    void aWritablePartitionIsStoppedAgainWithoutTouchingItsLog() {
        broker.brokers.clear();
        world.source.create("t0", 2);
        world.startMirror();
        world.run(10_000);
        Map<MirrorPartition, PartitionState> beforeStop = Map.copyOf(broker.states);
        world.send(Command.STOP, new StopRequest(List.of("t0"), List.of(), Set.of(), 15_000));
        world.awaitCommands();
        assertThat(broker.ledger.receipts).hasSize(1);
        broker.logs.values().forEach(log -> log.write(log.leaderEpoch, 3));
        List<Long> ends = broker.logs.values().stream().map(log -> log.end).toList();

        SimController.NODES.forEach(node -> world.crashNode(node, 5_000));
        broker.auditor.stateLost = true;
        broker.states.putAll(beforeStop);
        broker.positions.clear();
        broker.ledger.receipts.clear();
        world.run(30_000);

        assertThat(broker.states.values()).extracting(PartitionState::phase).containsOnly(Phase.STOPPED);
        assertThat(broker.logs.values()).extracting(log -> log.end).isEqualTo(ends);
        assertThat(broker.positions).isEmpty();
        assertThat(broker.ledger.receipts.values())
                .singleElement()
                .satisfies(
                        receipt -> assertThat(receipt.partitions()).hasSize(2).allSatisfy(partition -> {
                            assertThat(partition.lastMirroredOffset()).isEqualTo(-1);
                            assertThat(partition.remark()).contains("the stored state of this stop was lost");
                        }));
    }
}
