package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LedgerRetentionTest {
    private static final long RETENTION_MS = 5_000;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void onlyReceiptsOfPastStopsAndAcknowledgedEntriesExpire(int nodes) {
        MirrorWorld.simulate(1, nodes, Map.of("mirror.ledger.retention.ms", Long.toString(RETENTION_MS)), world -> {
            List.of("t-kept", "t-deleted", "t-gap")
                    .forEach(topic -> world.source.produce(
                            world.source.create(topic, 1).partitions.get(0), 3));
            world.startMirror();
            world.awaitEqual();
            ok(world.operator.stop("t-kept"));
            Receipt kept = world.operator.receipts().get(0);
            stopAndDelete(world, "t-deleted");
            assertThat(world.operator.receipts()).hasSize(2);

            SourceLog log = world.source.log("t-gap", 0);
            world.source.produce(log, 3);
            log.trim(log.end);
            world.source.produce(log);
            world.run(3 * RETENTION_MS);
            assertThat(world.operator.receipts()).containsExactly(kept);
            assertThat(world.operator.ledger())
                    .extracting(LedgerEntry::kind)
                    .containsExactly(LedgerEntry.Kind.RETENTION_GAP);

            stopAndDelete(world, "t-gap");
            assertThat(world.operator
                            .cli("ledger", "--mirror", "m", "--acknowledge")
                            .exitCode())
                    .isZero();
            world.run(3 * RETENTION_MS);
            assertThat(world.operator.ledger()).isEmpty();
            ok(world.operator.delete());
            world.run(1_000);
            assertThat(world.world.nodes().stream()
                            .flatMap(node -> BrokerAccess.metrics(node.broker()).getMeters().stream())
                            .map(meter -> meter.getId()))
                    .noneMatch(id -> "m".equals(id.getTag("mirror")));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void theReceiptOfAStopInEffectSurvivesRetentionAndCrashes(int nodes) {
        MirrorWorld.simulate(1, nodes, Map.of("mirror.ledger.retention.ms", Long.toString(RETENTION_MS)), world -> {
            world.source.produce(world.source.create("t0", 1).partitions.get(0), 3);
            world.startMirror();
            world.awaitEqual();
            ok(world.operator.stop("t0"));
            Receipt first = world.operator.receipts().get(0);

            world.run(3 * RETENTION_MS);
            world.crash(nodes == 1);
            world.run(5 * RETENTION_MS + 1_000);

            assertThat(world.operator.receipts()).containsExactly(first);
        });
    }

    private static void stopAndDelete(MirrorWorld world, String topic) {
        ok(world.operator.stop(topic));
        world.source.topics.remove(topic);
        world.applications.admin.deleteTopic(topic);
    }
}
