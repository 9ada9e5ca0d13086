package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.client.RackReads;
import io.kagami.sim.world.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class HungLeaderTest extends PartitionScenarios {
    @Test
    void aFencedLeaderRefusesAFetchWithoutWaitingForItsDisk() {
        simulate(2, 3, () -> {
            mirror(5);
            Node hung = world.leader("t0", 0);
            RackReads reads = new RackReads(world.world, world.applications.client, hung);
            // The client must learn the address now, because metadata omits a fenced broker.
            world.applications.client.topicId("t0");
            hung.data().hang(call -> true);
            produce(1);
            world.await("a new leader", () -> world.topic("t0").partition(0).leader() != hung.id());
            world.run(1_000);

            short error = reads.fetchFrom(hung, new TopicPartition("t0", 0), 0, 1)
                    .data()
                    .errorCode();

            assertThat(Errors.forCode(error)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
            hung.data().repair();
            world.awaitEqual();
        });
    }
}
