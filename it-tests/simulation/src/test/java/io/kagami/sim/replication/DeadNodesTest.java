package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.sim.Seeds;
import io.kagami.sim.fault.Health;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which evidence fences a node before its session ends. All times are simulated, and all timeouts are the defaults. */
class DeadNodesTest {
    private static final int SEEDS = 4;
    private static final int SESSION_MS = 6_000;

    private final Set<Integer> fenced = new TreeSet<>();

    private void simulate(int size, Consumer<World> scenario) {
        Seeds.forEach(
                SEEDS,
                seed -> World.run(seed, world -> {
                    world.startCluster(size, 3, Map.of("broker.session.timeout.ms", Integer.toString(SESSION_MS)));
                    Health.awaitRecovery(world);
                    world.sleep(2_000);
                    fenced.clear();
                    world.onImage(image -> image.brokers().nodes().stream()
                            .filter(BrokerImage::fenced)
                            .forEach(node -> fenced.add(node.id())));
                    scenario.accept(world);
                }));
    }

    private static Node voter(World world, boolean leader) {
        int leaderId = world.node(1).cluster().quorum().leaderId();
        return world.node(leader ? leaderId : leaderId % 3 + 1);
    }

    private void assertFencedAtOnce(World world, Node victim) {
        victim.kill();
        world.await(1_000, () -> fenced.contains(victim.id()), () -> Health.describe(world));
        world.sleep(2 * SESSION_MS);
        assertThat(fenced).containsExactly(victim.id());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aKilledVoterIsFencedAtOnce(boolean leader) {
        simulate(3, world -> assertFencedAtOnce(world, voter(world, leader)));
    }

    @Test
    @Tag("full")
    void aKilledBrokerOutsideTheQuorumIsFencedAtOnce() {
        simulate(5, world -> assertFencedAtOnce(world, world.node(5)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void silenceNeedsTheSessionTimeout(boolean leader) {
        simulate(3, world -> {
            Node victim = voter(world, leader);
            world.isolate(victim.machine());
            world.sleep(SESSION_MS / 2);
            assertThat(fenced).isEmpty();
            world.await(2 * SESSION_MS, () -> fenced.contains(victim.id()), () -> Health.describe(world));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void resetsAndAShortPauseFenceNoNode(boolean leader) {
        simulate(3, world -> {
            Node victim = voter(world, leader);
            for (int i = 0; i < 40; i++) {
                world.network().reset(victim.machine().address(), remote -> true);
                world.sleep(5L * i);
            }
            victim.process().pause();
            world.network().reset(victim.machine().address(), remote -> true);
            world.sleep(2_000);
            victim.process().resume();
            world.sleep(2 * SESSION_MS);
            assertThat(fenced).isEmpty();
        });
    }
}
