package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.push.RelayWorld.simulate;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ConfiguredClusterIdTest {
    @Test
    void aMirrorThatWasToldItsClusterIdIsRelayedToAnotherCluster() {
        simulate(1, world -> {
            world.write();
            ok(world.from.create(Map.of(
                    "bootstrap.servers",
                    world.source.bootstrapServers(),
                    "source.cluster.id",
                    world.source.clusterId,
                    "topics.include",
                    TOPIC)));
            world.mirror.await("the topic", () -> world.mirror.topic(TOPIC) != null);
            ok(world.to.create(Map.of("bootstrap.servers", world.next.bootstrapServers())));

            ok(world.to.push(TOPIC));

            world.awaitRelayed();
        });
    }
}
