package io.kagami.sim.disk;

import java.util.Map;
import java.util.TreeMap;

/** The entries of a directory, as cached and as durable. Only the {@link Journal} changes them while the volume is in use. */
final class DirectoryInode extends Inode {
    final Map<String, Inode> cached = new TreeMap<>();
    final Map<String, Inode> durable = new TreeMap<>();

    DirectoryInode(Tree tree, long modifiedMs) {
        super(tree, modifiedMs);
    }

    @Override
    long size() {
        return Pages.PAGE_BYTES;
    }

    @Override
    long digest() {
        long digest = -1;
        for (Map.Entry<String, Inode> entry : cached.entrySet()) {
            digest = Pages.mix(
                    Pages.mix(digest, entry.getKey().hashCode()),
                    entry.getValue().digest());
        }
        return digest;
    }

    @Override
    Runnable beginForce() {
        return tree.journal.beginForce(this);
    }
}
