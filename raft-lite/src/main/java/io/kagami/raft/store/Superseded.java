package io.kagami.raft.store;

import io.kagami.raft.Node;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Membership;

/** Ends a node that has learned that its group was replaced by a {@link QuorumRecovery}. Its store is unchanged. */
public final class Superseded extends StoreFault {
    private static final long serialVersionUID = 1L;

    private final transient Membership founders;
    private final boolean survivor;

    public Superseded(Node self, Node witness, Membership founders) {
        super(message(self, witness, founders));
        this.founders = founders;
        this.survivor = founders.learner(self).isPresent();
    }

    private static String message(Node self, Node witness, Membership founders) {
        String cause = "The cluster was recovered on node "
                + founders.voters().get(0).node().id() + " with kagami storage recover, as node " + witness.id()
                + " at " + witness.address() + " reports. ";
        return founders.learner(self).isPresent()
                ? cause + "This node was named as a survivor. Start it again, and it rejoins with its data."
                : cause
                        + "This node belongs to the replaced cluster and cannot join with its data. Move the contents of"
                        + " log.dirs and metadata.log.dir away, because they may have records that the recovery lost,"
                        + " and start the node with empty directories.";
    }

    Membership founders() {
        return founders;
    }

    /** Whether the recovery has named this node as a survivor. */
    public boolean survivor() {
        return survivor;
    }
}
