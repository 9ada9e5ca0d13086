package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.protocol.Causes;
import io.kagami.raft.StoreFault;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Node 1 is the only voter of three nodes, and one of them is misconfigured. */
class NodeIdentityTest {
    /** Shorter than a starting node waits for a session to end. */
    private static final long SOON_MS = 10_000;

    private static void assertEnds(World world, Node node, Class<? extends Throwable> fault, Runnable cause) {
        node.expectFailure(failure -> fault.isInstance(Causes.of(failure)));
        cause.run();
        world.await(SOON_MS, () -> !node.running(), () -> node + " still runs");
    }

    @Test
    void aNodeThatCannotBeTheOneItClaimsToBeEnds() {
        World.run(1, world -> {
            world.startCluster(3, 1, Map.of());
            Node voter = world.node(1);
            Node stranger = world.node(2);
            Node holder = world.node(3);
            BrokerImage registered = world.image().brokers().node(3).orElseThrow();

            stranger.kill();
            for (Map<String, String> mistake :
                    List.of(Map.of("node.id", "3"), Map.of("node.id", "4", "cluster.id", "other"))) {
                stranger.data().wipe();
                stranger.metadata().wipe();
                stranger.settings().putAll(mistake);
                assertEnds(world, stranger, StoreFault.class, stranger::start);
            }
            assertThat(world.image().brokers().nodes()).hasSize(3).contains(registered);

            // As a process on a copy of the holder's directories would.
            assertEnds(
                    world,
                    holder,
                    IllegalStateException.class,
                    () -> voter.process()
                            .call(() -> voter.cluster()
                                    .propose(new ReplicationChange.BrokerRegistered(registered.registration(), -1))));

            voter.kill();
            voter.settings()
                    .keySet()
                    .removeAll(List.of("controller.quorum.voters", "controller.listener.names", "process.roles"));
            voter.settings().put("listeners", "PLAINTEXT://" + voter.address(Node.PORT));
            assertEnds(world, voter, ConfigFault.class, voter::start);
        });
    }
}
