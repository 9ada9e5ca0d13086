package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.Registration;
import io.kagami.protocol.Causes;
import io.kagami.raft.StoreFault;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Three nodes run the release before the previous one, which cannot be upgraded node by node. */
class StoppedUpgradeTest {
    private static final int OLD_VERSION = Registration.VERSION - 2;
    private static final long WAIT_MS = 60_000;
    /** Longer than a starting node waits for a session to end. */
    private static final long PATIENCE_MS = 25_000;

    private final Set<Node> upgraded = new HashSet<>();
    private World world;

    private void simulate(int nodes, Runnable scenario) {
        World.run(1, simulated -> {
            world = simulated;
            world.scheduler()
                    .hooks()
                    .replaceVersions(current -> upgraded.stream()
                                    .anyMatch(node ->
                                            node.process() == world.scheduler().process())
                            ? current
                            : OLD_VERSION);
            world.startCluster(nodes, nodes, Map.of());
            scenario.run();
        });
    }

    private void upgrade(int id) {
        upgraded.add(world.node(id));
        world.node(id).start();
    }

    private void awaitAllReady() {
        world.await(WAIT_MS, () -> world.nodes().stream().allMatch(Node::ready), () -> "Not all nodes are ready");
    }

    private List<Integer> versions() {
        return world.node(1).cluster().image().brokers().nodes().stream()
                .map(node -> node.registration().version())
                .toList();
    }

    @Test
    void aNodeBesideRunningOldNodesIsRefusedBeforeItRegistersAndCanGoBack() {
        simulate(3, () -> {
            AtomicBoolean refused = new AtomicBoolean();
            world.node(3).kill();
            world.node(3).expectFailure(failure -> {
                refused.set(Causes.of(failure) instanceof StoreFault);
                return refused.get();
            });
            upgrade(3);
            world.await(WAIT_MS, refused::get, () -> "Node 3 is not refused");
            assertThat(versions()).containsOnly(OLD_VERSION);

            upgraded.clear();
            world.node(3).start();
            awaitAllReady();
        });
    }

    @Test
    void noNodeServesUntilTheLastOneIsUpgradedAlsoAfterACrash() {
        simulate(3, () -> {
            world.nodes().forEach(Node::kill);
            upgrade(1);
            upgrade(2);
            world.sleep(PATIENCE_MS);
            world.node(1).machine().losePower();
            world.node(1).start();
            world.sleep(PATIENCE_MS);
            assertThat(upgraded).allMatch(node -> node.running() && !node.ready());

            upgrade(3);
            awaitAllReady();
            assertThat(versions()).containsOnly(Registration.VERSION);
        });
    }

    @Test
    void anEmptyNodeTakesThePlaceOfALostOne() {
        simulate(3, () -> {
            world.nodes().forEach(Node::kill);
            upgrade(1);
            upgrade(2);
            world.sleep(PATIENCE_MS);
            world.node(3).data().wipe();
            world.node(3).metadata().wipe();
            upgrade(3);
            awaitAllReady();
            assertThat(versions()).containsOnly(Registration.VERSION);
        });
    }

    @Test
    void aSingleNodeWaitsForNobody() {
        simulate(1, () -> {
            world.node(1).kill();
            upgrade(1);
            awaitAllReady();
            assertThat(versions()).containsExactly(Registration.VERSION);
        });
    }
}
