package io.kagami.sim.world;

import io.kagami.sim.runtime.Probe;
import java.util.concurrent.CompletableFuture;

/** Lets one node register the metadata version of the previous release until it restarts. That runs the gates of all later features, but not the code of that release. */
public final class OldNode {
    private final World world;
    private final CompletableFuture<Void> registered = new CompletableFuture<>();
    private Node node;

    /** Must be created before the cluster starts. */
    public OldNode(World world) {
        this.world = world;
        world.scheduler().hooks().replaceVersions(this::version);
        world.scheduler().hooks().watch(Probe.REGISTRATION, (member, none) -> registered.complete(null));
    }

    /** A cluster refuses a node that is older than all others, so the old node registers first. */
    private int version(int current) {
        if (node != null) {
            registered.join();
            return current;
        }
        node = world.nodes().stream()
                .filter(each -> each.process() == world.scheduler().process())
                .findAny()
                .orElseThrow();
        world.note(node, "has an earlier metadata version");
        return current - 1;
    }

    public Node node() {
        return node;
    }
}
