package io.kagami.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.client.Admin;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.Records;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

@Simulation
class DeterminismTest {
    private static void scenario(World world) {
        world.startCluster(3, 3, Map.of());
        Client client = new Client(world, "client", Duration.ofSeconds(10));
        Records records = new Records(client);
        TopicPartition partition = new TopicPartition("t", 0);
        new Admin(client).createTopic("t", 1, 3, Map.of());
        MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[10]));
        client.retry(10_000, () -> records.produce(partition, null, batch));
        world.node(client.leader(partition)).machine().losePower();
        assertThat(client.retry(60_000, () -> records.fetch(partition, 0, IsolationLevel.READ_COMMITTED, 1024))
                        .batches())
                .hasSize(1);
    }

    @Test
    void aSeedDeterminesAllEventsAndDisks() {
        assertThat(World.run(1, DeterminismTest::scenario))
                .isEqualTo(World.run(1, DeterminismTest::scenario))
                .isNotEqualTo(World.run(2, DeterminismTest::scenario));
    }
}
