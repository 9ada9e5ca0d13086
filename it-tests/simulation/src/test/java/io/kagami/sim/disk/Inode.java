package io.kagami.sim.disk;

/** A file or a directory, apart from its names. */
abstract sealed class Inode permits FileInode, DirectoryInode {
    final Tree tree;
    long modifiedMs;

    Inode(Tree tree, long modifiedMs) {
        this.tree = tree;
        this.modifiedMs = modifiedMs;
    }

    abstract long size();

    abstract long digest();

    /** Starts a force. The result completes it, and makes durable only what had been written at the start. */
    abstract Runnable beginForce();

    /** Counts a name, an open channel or a mapping. */
    void retain() {}

    void release() {}
}
