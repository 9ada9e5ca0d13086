package io.kagami.sim.bucket;

import io.kagami.broker.bucket.format.Points;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;

/** An operator without judgement, who runs the backup guide's clean-up and the commands that the recoveries have printed, and ignores refusals. */
final class CleanUp {
    private final World world;
    private final SimBucket bucket;
    private final PointAudit audit;
    private final Recovered terminal;

    /** The prefixes, newest first. */
    private final List<String> lost = new ArrayList<>();

    CleanUp(World world, SimBucket bucket, BucketMix mix, PointAudit audit) {
        this.world = world;
        this.bucket = bucket;
        this.audit = audit;
        this.terminal = new Recovered(world, "clean-up", mix.serverSettings());
        audit.deletable.put(terminal.node.machine(), lost);
    }

    void lose(Recovered cluster) {
        String prefix = cluster.prefix();
        audit.clusters.forEach(Timeline::sample);
        cluster.node.kill();
        // Its last requests still arrive.
        world.sleep(bucket.latencyMsMax);
        if (!prefix.isEmpty()) {
            bucket.age(prefix);
            lost.add(0, prefix);
        }
    }

    /**
     * Returns whether the bucket has nothing of the lost clusters any more.
     *
     * @param forced whether to add {@code --accept-loss}, as scripts for format version 9 do
     */
    boolean run(Recovered newest, boolean forced) {
        if (!newest.prefix().isEmpty()) {
            Violation.require(
                    terminal.run("delete", newest.prefix(), "--yes").exitCode() != 0
                            && terminal.run("pin", Points.inheritedPinName(newest.prefix()), "--off")
                                            .exitCode()
                                    != 0,
                    Invariant.BUCKET_OBJECTS,
                    () -> "The running cluster " + newest.prefix() + " is discarded");
        }
        for (String prefix : lost) {
            if (forced) {
                terminal.run("pin", Points.inheritedPinName(prefix), "--off", "--accept-loss");
                terminal.run("delete", prefix, "--yes", "--accept-loss");
            } else {
                terminal.run("delete", prefix, "--yes");
            }
        }
        return bucket.keys().stream().noneMatch(key -> lost.stream().anyMatch(key::contains));
    }
}
