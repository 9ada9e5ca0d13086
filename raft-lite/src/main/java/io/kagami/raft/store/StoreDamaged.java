package io.kagami.raft.store;

import io.kagami.raft.StoreFault;

/** A load found a corrupt or missing file. {@link FileRaftStore#repairForStart} may make the store usable again. */
public final class StoreDamaged extends StoreFault {
    private static final long serialVersionUID = 1L;

    private final String damage;

    StoreDamaged(String damage) {
        this(damage, "");
    }

    StoreDamaged(String damage, String furtherRemedy) {
        super(damage + " " + REMEDY + furtherRemedy);
        this.damage = damage;
    }

    /** The message without the remedy. */
    public String damage() {
        return damage;
    }
}
