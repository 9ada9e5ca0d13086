package io.kagami.sim.fault;

import io.kagami.sim.net.Network;
import io.kagami.sim.world.Node;
import java.util.List;

/** Lost, late and one-way traffic. */
final class NetworkFaults {
    private NetworkFaults() {}

    /** From the other nodes, and in half of the cases from the clients too. */
    static void isolate(Faults faults) {
        Node node = faults.anyNode();
        if (faults.random.nextBoolean()) {
            cut(faults, node + " is cut off from the other nodes", links(faults, node, true, true));
            return;
        }
        faults.note(node + " is cut off from everything");
        Runnable restore = faults.world.isolate(node.machine());
        faults.hold();
        faults.note(node + " is connected");
        restore.run();
    }

    static void cutOneWay(Faults faults) {
        Node node = faults.anyNode();
        boolean outgoing = faults.random.nextBoolean();
        List<Network.Link> links = links(faults, node, outgoing, !outgoing);
        int count = faults.random.nextInt(links.size() + 1);
        cut(
                faults,
                node + " loses " + count + (outgoing ? " outgoing" : " incoming") + " links",
                links.subList(0, count));
    }

    private static void cut(Faults faults, String what, List<Network.Link> links) {
        faults.note(what);
        links.forEach(Network.Link::cut);
        faults.hold();
        faults.note("ended: " + what);
        links.forEach(Network.Link::restore);
    }

    static void delay(Faults faults) {
        Node node = faults.anyNode();
        long jitterMs = 1L << faults.random.nextInt(3, 13);
        List<Network.Link> links = links(faults, node, true, faults.random.nextBoolean());
        faults.note("the traffic of " + node + " is up to " + jitterMs + " ms late");
        links.forEach(link -> link.delay(0, jitterMs));
        faults.hold();
        links.forEach(link -> link.delay(0, 0));
    }

    static void reset(Faults faults) {
        Node node = faults.anyNode();
        faults.note("connections of " + node + " are reset");
        for (int left = faults.random.nextInt(1, 20); left > 0 && !faults.ending(); left--) {
            faults.world.network().reset(node.machine().address(), remote -> faults.random.nextBoolean());
            faults.world.sleep(faults.random.nextInt(300));
        }
    }

    static List<Network.Link> links(Faults faults, Node node, boolean outgoing, boolean incoming) {
        Network network = faults.world.network();
        return faults.shuffledNodes().stream()
                .filter(other -> other != node)
                .<Network.Link>mapMulti((other, links) -> {
                    if (outgoing) {
                        links.accept(network.link(
                                node.machine().address(), other.machine().address()));
                    }
                    if (incoming) {
                        links.accept(network.link(
                                other.machine().address(), node.machine().address()));
                    }
                })
                .toList();
    }
}
