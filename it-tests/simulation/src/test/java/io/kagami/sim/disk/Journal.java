package io.kagami.sim.disk;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;

/** The directory changes of a volume that are not durable yet, in their order. Each change is atomic. */
final class Journal {
    private final List<Change> unforced = new ArrayList<>();
    private long changes;

    /** The place of a name, whether or not it exists. */
    record Entry(DirectoryInode directory, String name) {
        Inode inode() {
            return directory.cached.get(name);
        }
    }

    /** A creation has no {@code from}, and a deletion has no {@code to}. */
    private record Change(long number, Entry from, Entry to, Inode inode) {
        List<Entry> entries() {
            return from == null ? List.of(to) : to == null ? List.of(from) : List.of(from, to);
        }

        boolean reparentsDirectory() {
            return inode instanceof DirectoryInode && from != null && to != null && from.directory() != to.directory();
        }

        void commit() {
            if (from != null) {
                from.directory().durable.remove(from.name());
            }
            if (to != null) {
                to.directory().durable.put(to.name(), inode);
            }
        }
    }

    void create(Entry entry, Inode inode, long nowMs) {
        change(null, entry, inode, nowMs);
    }

    void rename(Entry from, Entry to, long nowMs) {
        change(from, to, from.inode(), nowMs);
    }

    void delete(Entry entry, long nowMs) {
        change(entry, null, entry.inode(), nowMs);
    }

    private void change(Entry from, Entry to, Inode inode, long nowMs) {
        if (to != null) {
            inode.retain();
            Inode replaced = to.directory().cached.put(to.name(), inode);
            if (replaced != null) {
                replaced.release();
            }
            to.directory().modifiedMs = nowMs;
        }
        if (from != null) {
            from.directory().cached.remove(from.name()).release();
            from.directory().modifiedMs = nowMs;
        }
        unforced.add(new Change(changes++, from, to, inode));
    }

    Runnable beginForce(DirectoryInode directory) {
        long end = changes;
        return () -> force(directory, end);
    }

    /**
     * Commits the changes in a directory and those that they depend on: earlier changes of the same names, and the creation of the directories
     * that lead there. A directory that moves to another parent commits all that precedes it, so that no cycle can become durable.
     */
    private void force(DirectoryInode forced, long end) {
        Set<Entry> names = new HashSet<>();
        Set<Inode> directories = new HashSet<>(Set.of(forced));
        Deque<Change> chosen = new ArrayDeque<>();
        boolean all = false;
        for (int i = unforced.size() - 1; i >= 0; i--) {
            Change change = unforced.get(i);
            boolean needed = all || (change.from() == null && directories.contains(change.inode()));
            for (Entry entry : change.entries()) {
                needed |= entry.directory() == forced || names.contains(entry);
            }
            if (needed && change.number() < end) {
                all |= change.reparentsDirectory();
                names.addAll(change.entries());
                change.entries().forEach(entry -> directories.add(entry.directory()));
                chosen.addFirst(change);
                unforced.set(i, null);
            }
        }
        unforced.removeIf(Objects::isNull);
        chosen.forEach(Change::commit);
    }

    /** Commits the changes up to a random point, as a power loss does. */
    void commitSome(RandomGenerator random) {
        commit(random.nextInt(unforced.size() + 1));
    }

    void commitAll() {
        commit(unforced.size());
    }

    private void commit(int count) {
        List<Change> first = unforced.subList(0, count);
        first.forEach(Change::commit);
        first.clear();
    }
}
