package io.kagami.sim.cut;

import io.kagami.sim.runtime.Killed;
import io.kagami.sim.runtime.Probe;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.function.Consumer;

/** Kills a node when any node reaches one of the product's failpoints in a stop. */
public final class StopKiller {
    public static final List<String> FAILPOINTS = List.of(
            "stop:begun",
            "stop:after-close",
            "stop:cut-truncated",
            "stop:after-force",
            "stop:after-position",
            "stop:after-epoch",
            "stop:commits-written",
            "stop:aborts-written",
            "stop:after-abort",
            "stop:reset-written",
            "stop:after-reset",
            "stop:after-producer_ids",
            "stop:stopped",
            "stop:released",
            "stop:after-receipt");

    /** Who is killed. */
    public enum Victim {
        /** The node that has reached the failpoint, which leads the partition. */
        LEADER,
        COORDINATOR
    }

    private final World world;
    private final Consumer<Node> kill;
    private String failpoint;
    private Victim victim;
    private int skipped;

    /** @param kill must not wait */
    public StopKiller(World world, Consumer<Node> kill) {
        this.world = world;
        this.kill = kill;
        world.scheduler().hooks().watch(Probe.FAILPOINT, (name, none) -> onReached(name));
    }

    /** Strikes once, after the failpoint has been passed so often. The cluster must have one partition of {@code __mirror_state}. */
    public void aim(String name, Victim whom, int passes) {
        failpoint = name;
        victim = whom;
        skipped = passes;
    }

    public void disarm() {
        failpoint = null;
    }

    public boolean isAimed() {
        return failpoint != null;
    }

    private void onReached(Object name) {
        if (world.nodes().stream()
                .noneMatch(node -> node.process() == world.scheduler().process())) {
            // The stop is that of another cluster.
            return;
        }
        if (!name.equals(failpoint) || skipped-- > 0) {
            return;
        }
        failpoint = null;
        Node current = world.nodes().stream()
                .filter(node -> node.process() == world.scheduler().process())
                .findAny()
                .orElseThrow();
        int coordinator = world.image() == null
                ? -1
                : world.image().topics().get("__mirror_state").partition(0).leader();
        world.note("FAULT", "the " + victim + " is killed at " + name);
        kill.accept(victim == Victim.LEADER || coordinator < 0 ? current : world.node(coordinator));
        if (!current.running()) {
            throw new Killed();
        }
    }
}
