package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.MirrorLoss;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** An acknowledgement is durable, and covers exactly the entries that the operator has read. */
class AcknowledgementTest {
    private static void withOneEntry(int nodes, Consumer<MirrorWorld> scenario) {
        simulate(1, nodes, Map.of(), world -> {
            world.source.holes = 0;
            world.source.create("t0", 1).partitions.forEach(world.source::produce);
            world.source.create("t1", 1).partitions.forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            recopy(world, "t0");
            scenario.accept(world);
        });
    }

    private static void recopy(MirrorWorld world, String topic) {
        ok(world.operator.recover(topic, Permit.RECOPY));
        world.run(3000);
        world.awaitEqual();
    }

    private static void acknowledge(MirrorWorld world, String mirror, Uuid id) {
        var response = world.operator.send(
                PrivateApi.ACKNOWLEDGE_MIRROR_LEDGER,
                new AcknowledgeMirrorLedgerRequest(mirror, List.of(id, id, Uuid.ONE_UUID)),
                AcknowledgeMirrorLedgerResponse.class);
        assertThat(response.errorCode()).isZero();
    }

    private static void assertEntries(MirrorWorld world, int entries, int acknowledged) {
        assertThat(world.operator.ledger()).hasSize(entries);
        assertThat(world.operator.describe().losses())
                .containsExactly(new MirrorLoss("FAILBACK_CUT", entries, acknowledged));
        assertThat(world.operator.check("all").findings())
                .filteredOn(finding -> finding.notice().is(StatusCode.LEDGER_ENTRIES))
                .hasSize(entries > acknowledged ? 1 : 0);
    }

    @Test
    void onlyTheNamedEntryOfTheNamedMirrorIsAcknowledged() {
        withOneEntry(3, world -> {
            var read = new ReadMirrorLedgerRequest(false, "m", List.of(), 0);
            Uuid seen = world.operator
                    .send(PrivateApi.READ_MIRROR_LEDGER, read, ReadMirrorLedgerResponse.class)
                    .states()
                    .get(0)
                    .id();
            recopy(world, "t1");

            acknowledge(world, "other", seen);
            assertEntries(world, 2, 0);
            acknowledge(world, "m", seen);
            acknowledge(world, "m", seen);
            assertEntries(world, 2, 1);

            world.kill(world.leader("__mirror_ledger", 0), false);
            world.run(20_000);
            assertEntries(world, 2, 1);
        });
    }

    @Test
    void anAcknowledgedEntryStaysListedAndNoLongerWarns() {
        withOneEntry(1, world -> {
            assertThat(world.world.node(1).mirrorGauge("ledger.unacknowledged.entries"))
                    .isOne();
            assertThat(world.operator
                            .cli("ledger", "--mirror", "m", "--acknowledge")
                            .exitCode())
                    .isZero();
            world.crash(true);
            world.run(5000);

            assertEntries(world, 1, 1);
            assertThat(world.operator.cli("ledger", "--json").out()).contains("\"acknowledgedAtMs\"");
            assertThat(world.world.node(1).mirrorGauge("ledger.unacknowledged.entries"))
                    .isZero();
            assertThat(world.operator.cli("mirrors", "--describe").err()).doesNotContain("FAILBACK_CUT");
            assertThat(ok(world.operator.drain("all", 30_000)).toString()).doesNotContain("FAILBACK_CUT");
        });
    }
}
