package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.Causes;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/** Kills a single node at one of the disk changes that an operation makes. */
final class CrashPoint {
    /** The crashes per scenario and seed. A large {@code -Dcrashes} tries every disk change. */
    private static final int CRASHES = Integer.getInteger("crashes", 3);

    private final MirrorWorld world;
    private final Node node;
    private final int skipped;
    private int changes;

    private CrashPoint(MirrorWorld world, int skipped) {
        this.world = world;
        this.node = world.world.node(1);
        this.skipped = skipped;
    }

    /** Runs the scenario with a crash after the operation, which counts its changes, and then with one in each of several equal parts of it. */
    static void sweep(BiConsumer<MirrorWorld, CrashPoint> scenario) {
        MirrorWorld.seeds(1).forEach(seed -> {
            int changes = run(seed, Integer.MAX_VALUE, scenario);
            assertThat(changes).as("disk changes").isPositive();
            int parts = Math.min(CRASHES, changes);
            SplittableRandom random = new SplittableRandom(seed);
            for (int part = 0; part < parts; part++) {
                run(seed, random.nextInt(part * changes / parts, (part + 1) * changes / parts), scenario);
            }
        });
    }

    private static int run(long seed, int skipped, BiConsumer<MirrorWorld, CrashPoint> scenario) {
        AtomicInteger changes = new AtomicInteger();
        World.run(seed, simulated -> {
            simulated.describe("The crash follows at most " + skipped + " disk changes");
            MirrorWorld world = new MirrorWorld(simulated, 1, Map.of());
            CrashPoint crash = new CrashPoint(world, skipped);
            scenario.accept(world, crash);
            world.auditor.audit();
            changes.set(crash.changes);
        });
        return changes.get();
    }

    /** Begins the operation, kills the node, and restarts it. The operation may lose its connection. */
    void during(Runnable operation, BooleanSupplier done) {
        during(operation, done, false);
    }

    void during(Runnable operation, BooleanSupplier done, boolean losePower) {
        node.machine().crashAt(0, this::onChange);
        CompletableFuture<Object> begun = world.operator.async(Executors.callable(operation));
        world.await("the operation", () -> begun.isDone() && (!node.running() || done.getAsBoolean()));
        if (node.running() || (begun.isCompletedExceptionally() && !(failure(begun) instanceof RequestFailed))) {
            begun.join();
        }
        node.machine().crashAt(0, null);
        world.crash(losePower);
    }

    private static Throwable failure(CompletableFuture<Object> future) {
        return future.handle((result, failure) -> Causes.of(failure)).join();
    }

    private void onChange() {
        if (changes++ == skipped) {
            node.kill();
        } else {
            node.machine().crashAt(0, this::onChange);
        }
    }
}
