package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.client.Client;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.internals.Topic;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InternalTopicGrowthTest {
    private static final String FACTOR = "offsets.topic.replication.factor";

    @ParameterizedTest
    @CsvSource({"1, 3", "3, 1"})
    void theBrokersFactorCountsAndNotThatOfASeparateController(int ofBrokers, String ofController) {
        World.run(1, world -> {
            world.startCluster(4, 1, Map.of(FACTOR, Integer.toString(ofBrokers), "offsets.topic.num.partitions", "1"));
            Node controller = world.node(1);
            controller.kill();
            controller
                    .settings()
                    .putAll(Map.of(
                            FACTOR,
                            ofController,
                            "process.roles",
                            "controller",
                            "listeners",
                            "CONTROLLER://" + controller.address(Node.CONTROLLER_PORT)));
            controller.start();
            List<Node> later = List.of(world.node(3), world.node(4));
            later.forEach(Node::kill);
            world.await(
                    60_000,
                    () -> controller.ready() && world.image().brokers().active().size() == 1,
                    () -> "Several brokers are active");
            Client client = new Client(
                    world,
                    "client",
                    Duration.ofSeconds(7),
                    List.of(world.node(2).address(Node.PORT)));
            client.retry(120_000, () -> client.coordinator((byte) 0, "g"));

            later.forEach(Node::start);
            world.sleep(30_000);

            assertThat(world.image()
                            .topics()
                            .get(Topic.GROUP_METADATA_TOPIC_NAME)
                            .partition(0)
                            .replicas())
                    .hasSize(ofBrokers);
        });
    }
}
