package io.kagami.sim.disk;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;

/** Damage by the medium. It is durable, shows in open files, and leaves a file's modification time as it is. */
public final class Decay {
    private Decay() {}

    public static void flip(Path file, long position, int bit) {
        inode(file).flip(position, bit);
    }

    public static void shorten(Path file, long size) {
        inode(file).shorten(size);
    }

    public static void remove(Path file) {
        DirectoryInode directory = (DirectoryInode) find(file.getParent());
        directory.tree.journal.delete(
                new Journal.Entry(directory, file.getFileName().toString()), directory.modifiedMs);
        directory.beginForce().run();
    }

    /** The positions of the bytes that were flipped or cut off, and not written again. */
    public static NavigableSet<Long> remaining(Path file) {
        return inode(file).originals.navigableKeySet();
    }

    static FileInode inode(Path file) {
        return (FileInode) find(file);
    }

    private static Inode find(Path path) {
        List<String> parts = new ArrayList<>();
        path.forEach(name -> parts.add(name.toString()));
        return ((SimFileSystem) path.getFileSystem()).find(parts);
    }
}
