package io.kagami.sim.bucket;

import io.kagami.sim.bucket.SimBucket.Result;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** Periods in which the bucket fails the calls of the world's cluster. They may overlap. */
final class BucketFaults {
    static final int FAULT_MS_MAX = 6_000;

    private final World world;
    private final RandomGenerator random;
    private final List<Function<SimBucket.Call, Result>> active = new ArrayList<>();

    BucketFaults(SimBucket bucket) {
        this.world = bucket.world;
        this.random = world.scheduler().newRandom();
        bucket.timeoutMs = 2L * FAULT_MS_MAX;
        bucket.faults = call -> active.stream()
                .map(fault -> fault.apply(call))
                .filter(result -> result != Result.SUCCESS)
                .findFirst()
                .orElse(Result.SUCCESS);
    }

    /** Some calls of some nodes get one of the results until the action has ended. */
    void disturb(List<Result> results, Runnable action) {
        during(
                random.nextBoolean() ? world.nodes() : List.of(pick(world.nodes())),
                pick(List.of(1, 3, 10)),
                pick(results),
                action);
    }

    void withOutage(Runnable action) {
        during(world.nodes(), 1, pick(List.of(Result.OUTAGE, Result.DENIED, Result.HANG)), action);
    }

    private void during(List<Node> nodes, int oneIn, Result result, Runnable action) {
        List<Machine> machines = nodes.stream().map(Node::machine).toList();
        world.note("FAULT", "one in " + oneIn + " bucket calls of " + machines + " gets " + result);
        Function<SimBucket.Call, Result> fault =
                call -> machines.contains(call.machine()) && random.nextInt(oneIn) == 0 ? result : Result.SUCCESS;
        active.add(fault);
        action.run();
        active.remove(fault);
        world.note("FAULT", "the bucket's " + result + " ends");
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
