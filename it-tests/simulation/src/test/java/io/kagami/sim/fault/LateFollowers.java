package io.kagami.sim.fault;

import io.kagami.log.LogName;
import io.kagami.log.PartitionLog;
import io.kagami.sim.net.Network;
import io.kagami.sim.runtime.Probe;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.SplittableRandom;

/** Delays a follower's requests when its leader truncates, so that the leader goes on while its last news of that follower is from the longer log. */
public final class LateFollowers {
    private static final int DELAY_MS_MAX = 1_500;

    private final World world;
    private final SplittableRandom random;
    private final Runnable onDelay;
    private boolean delaying;

    private LateFollowers(World world, Runnable onDelay) {
        this.world = world;
        this.random = world.scheduler().newRandom();
        this.onDelay = onDelay;
    }

    /** Lasts for the rest of the run. One link is slow at a time, so the quorum keeps working. */
    public static void start(World world, Runnable onDelay) {
        LateFollowers fault = new LateFollowers(world, onDelay);
        world.scheduler().hooks().watch(Probe.TRUNCATION, (log, none) -> world.nodes().stream()
                .filter(node ->
                        node.ready() && node.process() == world.scheduler().process())
                .forEach(node -> fault.onTruncation(node, ((PartitionLog) log).name())));
    }

    private void onTruncation(Node node, LogName log) {
        List<Node> followers =
                world.nodes().stream().filter(other -> other != node).toList();
        if (delaying
                || followers.isEmpty()
                || node.partitions().get(log.topic(), log.partition()).isEmpty()) {
            return;
        }
        Node follower = followers.get(random.nextInt(followers.size()));
        Network.Link link = world.network()
                .link(follower.machine().address(), node.machine().address());
        int delayMs = random.nextInt(DELAY_MS_MAX);
        world.note("FAULT", follower + " is " + delayMs + " ms late after the truncation of " + log);
        delaying = true;
        link.delay(delayMs, 0);
        world.scheduler().after(delayMs, () -> {
            link.delay(0, 0);
            delaying = false;
        });
        onDelay.run();
    }
}
