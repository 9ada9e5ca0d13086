package io.kagami.sim.disk;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Shows a check what a power loss could still take from a file. */
public final class PageCache {
    private PageCache() {}

    /** The bytes that were appended since the last flush. */
    public static ByteBuffer unflushed(Path file) {
        FileInode inode = Decay.inode(file);
        long flushed = inode.durable().size();
        ByteBuffer tail = ByteBuffer.allocate((int) Math.max(0, inode.size() - flushed));
        inode.cached().read(tail, flushed);
        return tail.flip();
    }
}
