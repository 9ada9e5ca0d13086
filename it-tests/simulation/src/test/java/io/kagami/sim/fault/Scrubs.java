package io.kagami.sim.fault;

import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.ScrubResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.status.NodeScrub;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.List;

/** Runs scrub passes with the requests of {@code kagami storage scrub}. */
public final class Scrubs {
    private static final long POLL_MS = 100;
    private static final long REPAIR_MS = 120_000;

    private final World world;
    private final Client client;

    public Scrubs(World world) {
        this.world = world;
        this.client = new Client(world, "scrubber", Duration.ofSeconds(7));
    }

    /** Returns whether one process of the node has begun and ended a pass that skipped nothing. */
    public boolean attempt(Node node, long timeoutMs) {
        long deadlineMs = world.scheduler().nowMs() + timeoutMs;
        MachineProcess process = node.process();
        try {
            long pass = send(PrivateApi.START_SCRUB, node).pass();
            while (pass > 0 && world.scheduler().nowMs() < deadlineMs) {
                world.sleep(POLL_MS);
                NodeScrub state = send(PrivateApi.DESCRIBE_SCRUB, node);
                if (state.endedPass() >= pass) {
                    world.note(client.process(), state.toString());
                    return node.ready()
                            && node.process() == process
                            && state.lastPass().skippedLogs() == 0;
                }
            }
        } catch (RequestFailed e) {
            world.note(client.process(), e.getMessage());
            client.backOff();
        }
        return false;
    }

    /** One complete pass must be enough, although its repairs may take longer. */
    public void repair(Node node) {
        long deadlineMs = world.scheduler().nowMs() + REPAIR_MS;
        while (!attempt(node, REPAIR_MS)) {
            Violation.require(
                    world.scheduler().nowMs() < deadlineMs, Invariant.REPAIR, () -> node + " completes no scrub pass");
            world.sleep(1_000);
        }
        Violation.require(
                world.scheduler()
                        .awaitUntil(REPAIR_MS, () -> node.repairs().damage().isEmpty()),
                Invariant.REPAIR,
                () -> node + " keeps " + node.repairs().damage());
    }

    private NodeScrub send(PrivateApi api, Node node) {
        var request = PrivateMessages.request(api, new ScrubRequest(List.of(node.id()), 0, false));
        var response = (ScrubResponse)
                client.send(node.id(), request, PrivateMessage.class).body();
        RequestFailed.check(response.errorCode(), response);
        return response.nodes().get(0);
    }
}
