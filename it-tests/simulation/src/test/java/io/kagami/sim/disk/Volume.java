package io.kagami.sim.disk;

import java.util.random.RandomGenerator;

/**
 * One simulated disk with its page cache. It outlives processes. The content and the size of a file are durable after a force of the file, and
 * creations, renames and deletions after a force of the directory. Only one thread may run at a time.
 */
public final class Volume {
    private Tree tree = new Tree();
    private long capacityBytes;

    public Volume(long capacityBytes) {
        this.capacityBytes = capacityBytes;
    }

    /** A write that does not fit writes what fits and fails. The capacity may be less than what is in use. */
    public void capacity(long bytes) {
        capacityBytes = bytes;
    }

    public long capacityBytes() {
        return capacityBytes;
    }

    /** Counts whole pages of files that have a name or are open. Holes and directories take no space. */
    public long usedBytes() {
        return tree.usedBytes;
    }

    /** Loses all, none or a part of what is not durable. Channels that are still open fail from now on, and their locks are gone. */
    public void losePower(RandomGenerator random) {
        tree = switch (random.nextInt(4)) {
            case 0 -> tree.rebuild(directory -> directory.durable, FileInode::durable);
            case 1 -> cachedTree();
            default -> {
                tree.journal.commitSome(random);
                yield tree.rebuild(directory -> directory.durable, file -> file.survivor(random));
            }
        };
    }

    /** Makes everything durable, as the kernel's writeback does in time. Open files stay usable. */
    public void sync() {
        tree.sync();
    }

    /** A snapshot of the cached state, all of which is durable in the copy. */
    public Volume copy() {
        Volume copy = new Volume(capacityBytes);
        copy.tree = cachedTree();
        return copy;
    }

    /** A hash of all cached names and contents. */
    public long digest() {
        return tree.root.digest();
    }

    long freeBytes() {
        return Math.max(0, capacityBytes - tree.usedBytes);
    }

    Tree tree() {
        return tree;
    }

    private Tree cachedTree() {
        return tree.rebuild(directory -> directory.cached, FileInode::cached);
    }
}
