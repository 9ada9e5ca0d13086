package io.kagami.sim.lifecycle;

import io.kagami.protocol.status.MirrorOperation;
import io.kagami.sim.fault.Health;
import io.kagami.sim.world.MachineProcess;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;

/** Runs the applications. The operator can hold all of them, or those on the source for a drain. */
final class Traffic {
    private static final int PAUSE_MS_MAX = 900;

    private final LifecycleWorld world;
    private final History history;
    private boolean held;
    private int busy;

    /** The drains that the operator has prepared, and whose responses are due. */
    private int drains;

    private boolean sourceHeld;

    Traffic(LifecycleWorld world, History history) {
        this.world = world;
        this.history = history;
    }

    /** Repeats the step for each partition in turn, until the run ends. */
    void start(MachineProcess process, Consumer<TopicPartition> step) {
        process.spawn("main", () -> {
            for (int turn = 0; process.alive(); turn++) {
                world.simulated.sleep(world.random.nextInt(PAUSE_MS_MAX));
                if (!held) {
                    busy++;
                    step.accept(LifecycleWorld.PARTITIONS.get(turn % LifecycleWorld.PARTITIONS.size()));
                    busy--;
                }
            }
        });
    }

    /** Returns when every application has finished its step. */
    void hold() {
        held = true;
        world.simulated.await(LifecycleWorld.PATIENCE_MS, () -> busy == 0, () -> "An application does not stop");
        if (world.pipelines != null) {
            world.pipelines.hold();
        }
    }

    void release() {
        held = false;
        if (world.pipelines != null) {
            world.pipelines.release();
        }
    }

    /** Keeps the applications from the source until no drain runs any more. */
    <T> T drain(Supplier<T> command) {
        drains++;
        sourceHeld = true;
        try {
            return command.get();
        } finally {
            drains--;
        }
    }

    /** Whether applications use the topic on the source, which some still do after a failover. */
    boolean usesSource(String topic) {
        sourceHeld &= drains > 0 || world.isRunning(MirrorOperation.Kind.DRAIN) || !Health.recovered(world.simulated);
        return !sourceHeld
                && (world.role(topic).followsSource()
                        || history.lastStop(topic)
                                .filter(stop -> world.nowMs() < stop.atMs + world.mix.strayMs())
                                .isPresent());
    }
}
