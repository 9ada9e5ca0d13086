package io.kagami.log;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the aborted transactions of all logs, whose indexes are on the heap. Thread-safe. */
public final class AbortedMemory {
    /** An entry and its part of a growing array. */
    private static final int ENTRY_BYTES = 56;

    private static final int HEAP_DIVISOR = 4;

    /** All logs of a process share its heap. */
    public static final AbortedMemory PROCESS = new AbortedMemory();

    private final long limit = Runtime.getRuntime().maxMemory() / HEAP_DIVISOR / ENTRY_BYTES;
    private final AtomicLong used = new AtomicLong();

    private AbortedMemory() {}

    /** From this count on, producers may not begin a transaction. */
    public long limit() {
        return limit;
    }

    public long used() {
        return used.get();
    }

    /** @param entries negative for those that are gone */
    public void add(long entries) {
        used.addAndGet(entries);
    }
}
