package io.kagami.raft;

/**
 * The node has stopped because its store was an older copy. The store already belongs to a new identity, as an observer of the same
 * group, so a restart with {@code FileRaftStore.owner} is the whole remedy.
 */
public final class RolledBack extends StoreFault {
    private static final long serialVersionUID = 1L;

    public RolledBack(String message) {
        super(message);
    }
}
