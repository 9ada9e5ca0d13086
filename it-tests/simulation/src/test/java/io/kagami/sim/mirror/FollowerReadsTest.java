package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.client.RackReads;
import io.kagami.sim.client.Records;
import io.kagami.sim.world.Node;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** With default settings: no replica selector and no racks. */
class FollowerReadsTest extends DamageScenarios {
    private Records.Fetched fetchFrom(Node node) {
        return new RackReads(world.world, world.applications.client, node).fetchFrom(node, T0, 0, 1 << 20, "");
    }

    @Test
    void aFollowerServesAConsumerThatAsksItUntilItsLeaderFallsSilent() {
        simulate(1, 3, () -> {
            configure("delete");
            produce(3);
            endSegment();
            Node follower = followers(T0).getFirst();

            assertThat(fetchFrom(follower).batches().getLast().nextOffset()).isEqualTo(source.end);

            world.world.nodes().stream().filter(node -> !node.equals(follower)).forEach(Node::kill);
            world.run(4_000);
            assertThat(fetchFrom(follower).data().errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
            world.restartAll();
        });
    }
}
