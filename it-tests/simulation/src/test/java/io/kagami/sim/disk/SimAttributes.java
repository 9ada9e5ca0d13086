package io.kagami.sim.disk;

import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;

/** The attributes of an inode at one moment. */
record SimAttributes(boolean isDirectory, long size, FileTime lastModifiedTime) implements BasicFileAttributes {
    static SimAttributes of(Inode inode) {
        return new SimAttributes(inode instanceof DirectoryInode, inode.size(), FileTime.fromMillis(inode.modifiedMs));
    }

    @Override
    public boolean isRegularFile() {
        return !isDirectory;
    }

    @Override
    public boolean isSymbolicLink() {
        return false;
    }

    @Override
    public boolean isOther() {
        return false;
    }

    @Override
    public Object fileKey() {
        return null;
    }

    @Override
    public FileTime lastAccessTime() {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileTime creationTime() {
        throw new UnsupportedOperationException();
    }
}
