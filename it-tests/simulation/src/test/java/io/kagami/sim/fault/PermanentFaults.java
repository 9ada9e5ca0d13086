package io.kagami.sim.fault;

import io.kagami.sim.net.Network;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Node;
import java.util.List;

/** Ways in which a node stays broken, and with which the others must cope by themselves. */
final class PermanentFaults {
    private enum Kind {
        KILLED,
        PAUSED,
        ISOLATED,
        DEAF,
        MUTE,
        DATA_DISK_HUNG,
        ALL_DISKS_HUNG
    }

    private PermanentFaults() {}

    /** Returns the repair. */
    static Runnable apply(Faults faults, Node node) {
        Kind kind = faults.pick(List.of(Kind.values()));
        faults.note(node + " stays " + kind);
        Runnable repair =
                switch (kind) {
                    case KILLED -> {
                        node.kill();
                        yield node::start;
                    }
                    case PAUSED -> {
                        node.process().pause();
                        yield node.process()::resume;
                    }
                    case ISOLATED -> faults.world.isolate(node.machine());
                    case DEAF, MUTE -> {
                        List<Network.Link> links =
                                NetworkFaults.links(faults, node, kind == Kind.MUTE, kind == Kind.DEAF);
                        links.forEach(Network.Link::cut);
                        yield () -> links.forEach(Network.Link::restore);
                    }
                    case DATA_DISK_HUNG -> hang(List.of(node.data()));
                    case ALL_DISKS_HUNG -> hang(List.of(node.data(), node.metadata()));
                };
        return () -> {
            faults.note(node + " is repaired");
            repair.run();
        };
    }

    private static Runnable hang(List<Drive> drives) {
        drives.forEach(drive -> drive.hang(call -> true));
        return () -> drives.forEach(Drive::repair);
    }
}
