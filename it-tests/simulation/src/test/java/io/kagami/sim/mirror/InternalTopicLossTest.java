package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.sim.world.NodeFiles;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An internal topic loses records on all its replicas, while the nodes still have their contents in memory. */
class InternalTopicLossTest extends DamageScenarios {
    private void loseAllRecords(String topic) {
        world.world.nodes().forEach(node -> NodeFiles.batches(node, new TopicPartition(topic, 0))
                .forEach(Harm.VALUE::to));
        assertThat(scrub()).isOne();
        acknowledgeLosses();
        poll("a passed check", () -> checkErrors().isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"1, __mirror_state", "3, __mirror_state", "1, __consumer_offsets", "3, __consumer_offsets"})
    @Tag("full")
    void aPassedCheckHoldsAfterARestartWithoutTheSource(int nodes, String topic) {
        settings.put("offsets.topic.num.partitions", "1");
        settings.put("mirror.state.topic.num.partitions", "1");
        simulate(1, nodes, () -> {
            mirrorSegments();
            loseAllRecords(topic);
            world.source.stopAll();
            world.world.nodes().forEach(node -> world.kill(node, false));
            world.restartAll();
            ok(world.operator.stop("all"));
            assertThat(world.applications.committed("g", "t0", 0)).isEqualTo(3);
            assertAllRecords();
        });
    }

    @Test
    void aLostLedgerEntryIsNotCountedAnyMore() {
        simulate(() -> {
            mirrorSegments();
            ok(world.operator.recover("t0", Permit.RECOPY));
            world.run(3_000);
            world.awaitEqual();
            assertThat(world.operator.describe().losses()).isNotEmpty();
            loseAllRecords("__mirror_ledger");
            assertThat(world.operator.ledger()).extracting(LedgerEntry::kind).containsExactly(LedgerEntry.Kind.DAMAGED);
            assertThat(world.operator.describe().losses()).isEmpty();
        });
    }
}
