package io.kagami.log.disk;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The segments of one log directory whose files are open, evicted by the second-chance algorithm. A thread closes files only in the directory
 * that it uses, so a hung disk delays no other. Thread-safe; no lock of this class is held during a call to an entry.
 */
public final class FileCache {
    /** Bounds the work of one {@link #trim} while most entries are leased. */
    private static final int CANDIDATES_MAX = 64;

    private final FileBudget budget;
    private final Set<Entry> open = new LinkedHashSet<>();

    /** The files of one segment. */
    public interface Entry {
        /** Closes the files, unless they are leased or were used since the previous call. */
        void evict(boolean overBudget);
    }

    FileCache(FileBudget budget) {
        this.budget = budget;
    }

    /** Counts the segments that exist, whether open or not. */
    public void countSegments(int change) {
        budget.segments.addAndGet(change);
    }

    public synchronized void add(Entry entry) {
        open.add(entry);
    }

    public synchronized void remove(Entry entry) {
        open.remove(entry);
    }

    /** Evicts entries while the budget is exceeded. */
    public void trim() {
        for (int i = 0; i < CANDIDATES_MAX && budget.isExceeded(); i++) {
            Entry candidate = nextCandidate();
            if (candidate == null) {
                return;
            }
            candidate.evict(true);
        }
    }

    private synchronized Entry nextCandidate() {
        if (open.size() <= budget.guaranteedSegments()) {
            return null;
        }
        Entry oldest = open.iterator().next();
        open.remove(oldest);
        open.add(oldest);
        return oldest;
    }

    /** Trims, and returns whether a file that is not strictly needed may be opened. */
    public boolean makeRoom() {
        trim();
        return hasRoom();
    }

    /** As {@link #makeRoom}, but it closes no file. */
    public boolean hasRoom() {
        return !budget.isExhausted();
    }

    /** Evicts the entries that were not used since the previous call. */
    public void evictIdle() {
        List<Entry> entries;
        synchronized (this) {
            entries = List.copyOf(open);
        }
        entries.forEach(entry -> entry.evict(false));
    }
}
