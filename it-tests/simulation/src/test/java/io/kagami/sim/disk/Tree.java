package io.kagami.sim.disk;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** The files of a volume between two power losses. */
final class Tree {
    final DirectoryInode root = new DirectoryInode(this, 0);
    final Journal journal = new Journal();
    long usedBytes;

    /** The files that have had a second name. */
    final Set<Inode> linked = Collections.newSetFromMap(new IdentityHashMap<>());

    int namesOf(Inode file) {
        return linked.contains(file) ? namesIn(root, file) : 1;
    }

    private static int namesIn(DirectoryInode directory, Inode file) {
        return directory.cached.values().stream()
                .mapToInt(
                        each -> each instanceof DirectoryInode child ? namesIn(child, file) : each.equals(file) ? 1 : 0)
                .sum();
    }

    /** A new tree in which the chosen entries and contents of this one are durable. */
    Tree rebuild(Function<DirectoryInode, Map<String, Inode>> entries, Function<FileInode, Pages> content) {
        Tree next = new Tree();
        fill(next.root, root, entries, content, new IdentityHashMap<>());
        return next;
    }

    /** @param files the copies so far, so that hard links stay linked */
    private static void fill(
            DirectoryInode target,
            DirectoryInode source,
            Function<DirectoryInode, Map<String, Inode>> entries,
            Function<FileInode, Pages> content,
            IdentityHashMap<FileInode, FileInode> files) {
        entries.apply(source).forEach((name, inode) -> {
            Inode copy;
            if (inode instanceof FileInode file) {
                if (files.containsKey(file)) {
                    target.tree.linked.add(files.get(file));
                }
                copy = files.computeIfAbsent(
                        file, old -> new FileInode(target.tree, old.modifiedMs, content.apply(old)));
                ((FileInode) copy).originals.putAll(file.originals);
            } else {
                copy = new DirectoryInode(target.tree, inode.modifiedMs);
                fill((DirectoryInode) copy, (DirectoryInode) inode, entries, content, files);
            }
            copy.retain();
            target.cached.put(name, copy);
            target.durable.put(name, copy);
        });
    }

    void sync() {
        journal.commitAll();
        sync(root);
    }

    private static void sync(Inode inode) {
        if (inode instanceof DirectoryInode directory) {
            directory.cached.values().forEach(Tree::sync);
        } else {
            inode.beginForce().run();
        }
    }
}
