package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.sim.source.SourceLog;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** The base of scenarios that are mostly about the partition t0-0. */
abstract class PartitionScenarios {
    /** Of the server file, for the next simulation. */
    final Map<String, String> settings = new TreeMap<>();

    MirrorWorld world;
    /** The source's log of t0-0. */
    SourceLog source;

    void simulate(Runnable scenario) {
        simulate(1, 1, scenario);
    }

    void simulate(int seeds, int nodes, Runnable scenario) {
        MirrorWorld.simulate(seeds, nodes, settings, started -> {
            world = started;
            scenario.run();
        });
    }

    /** Creates t0 on the source. */
    void create(int partitions) {
        source = world.source.create("t0", partitions).partitions.get(0);
    }

    /** Creates t0 with one partition of that many batches, and mirrors it. */
    void mirror(int batches) {
        create(1);
        produce(batches);
        world.startMirror();
        world.awaitEqual();
    }

    void produce(int batches) {
        world.source.produce(source, batches);
    }

    ReplicaLog copy() {
        return world.log("t0", 0);
    }

    PartitionState state() {
        return world.state("t0", 0);
    }

    int leaderEpoch() {
        return world.topic("t0").partition(0).leaderEpoch();
    }

    MirrorPartitionDescription status() {
        return world.operator.status("t0", 0);
    }

    MirrorHealth health() {
        return world.operator.describe().health();
    }

    void awaitPermanentFailure() {
        world.await("a permanent failure", () -> world.phase("t0") == Phase.FAILED && state().retryAttempt() == -1);
    }

    /** Waits for a condition that sends requests, and therefore tests it only once per second. */
    void poll(String what, BooleanSupplier condition) {
        world.await(what, () -> {
            world.run(1000);
            return condition.getAsBoolean();
        });
    }

    /** The message of the response's only topic. */
    static String message(MirrorResponse response) {
        assertThat(response.topics()).as("%s", response).hasSize(1);
        return response.topics().get(0).errorMessage();
    }
}
