package io.kagami.sim.disk;

/** The kinds of call that a {@link DiskDevice} sees. */
public enum DiskCall {
    OPEN(false),
    /** Creates a file, a directory or a hard link. */
    CREATE(true),
    READ(false),
    WRITE(true),
    TRUNCATE(true),
    FORCE(true),
    RENAME(true),
    DELETE(true),
    LIST(false),
    /** Asks for existence, attributes or free space. */
    STAT(false),
    LOCK(false);

    private final boolean changes;

    DiskCall(boolean changes) {
        this.changes = changes;
    }

    /** Whether the call changes the cached or the durable state. */
    public boolean changes() {
        return changes;
    }
}
