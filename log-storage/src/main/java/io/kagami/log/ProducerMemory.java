package io.kagami.log;

import io.kagami.log.core.ProducerTable;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of producers without an open transaction in all logs together. Thread-safe.
 *
 * <p>A batch of a known producer does not reach this class, and a new producer costs one atomic decrement. When as many were added as there
 * was room for, the adding thread counts all tables and trims the largest to a common size. That also happens while logs are recovered.
 */
public final class ProducerMemory {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerMemory.class);
    /** An entry with five batches, and its part of the map. */
    private static final int ENTRY_BYTES = 400;

    /** For a process that does not call {@link #limitTo}. */
    private static final long TABLE_BYTES_DEFAULT = 128 << 20;

    private static final long SNAPSHOT_BYTES_DEFAULT = 32 << 20;
    /** A count leaves this fraction of the limit free, so that counts are rare. */
    private static final int ROOM_DIVISOR = 10;

    /** All logs of a process share its heap. */
    public static final ProducerMemory PROCESS = new ProducerMemory(TABLE_BYTES_DEFAULT / ENTRY_BYTES);

    private final AtomicLong room;
    /** Weak, because a log that fails to load does not discard its tables. */
    private final Set<Account> accounts = Collections.newSetFromMap(new WeakHashMap<>());

    private volatile long limit;
    private volatile long snapshotBytesMax = SNAPSHOT_BYTES_DEFAULT;
    private long evictions;
    private long evictionsLogged;

    ProducerMemory(long limit) {
        this.limit = limit;
        this.room = new AtomicLong(limit);
    }

    /** Sets the heap for the producer tables, and for the snapshots that wait for a flush. Call it before logs are opened. */
    public synchronized void limitTo(long tableBytes, long snapshotBytes) {
        long entries = tableBytes / ENTRY_BYTES;
        room.addAndGet(entries - limit);
        limit = entries;
        snapshotBytesMax = snapshotBytes;
    }

    long snapshotBytesMax() {
        return snapshotBytesMax;
    }

    public long limit() {
        return limit;
    }

    public long used() {
        return tables().stream().mapToLong(ProducerTable::idleCount).sum();
    }

    public synchronized long evictions() {
        return evictions;
    }

    /** Logs one warning if producers were evicted since the last call. */
    public void warnIfEvicted() {
        long count;
        synchronized (this) {
            count = evictions - evictionsLogged;
            evictionsLogged = evictions;
        }
        if (count > 0) {
            LOG.atWarn()
                    .addKeyValue("evicted", count)
                    .addKeyValue("limit", limit)
                    .log(
                            "The partitions have more producer IDs than the heap allows, so the longest-idle ones were expired early. "
                                    + "Find the client that creates many producers, lower producer.id.expiration.ms, or raise the heap");
        }
    }

    ProducerTable newTable() {
        return new ProducerTable(new Account());
    }

    private synchronized List<ProducerTable> tables() {
        return accounts.stream().map(account -> account.table).toList();
    }

    private synchronized void makeRoom() {
        if (room.get() > 0) {
            return; // Another thread has just made room.
        }
        List<ProducerTable> tables = tables();
        int[] sizes =
                tables.stream().mapToInt(ProducerTable::idleCount).sorted().toArray();
        // Small tables stay whole as long as every larger one can keep at least as much.
        long left = limit - limit / ROOM_DIVISOR;
        int whole = 0;
        while (whole < sizes.length && sizes[whole] <= left / (sizes.length - whole)) {
            left -= sizes[whole++];
        }
        if (whole < sizes.length) {
            int share = (int) (left / (sizes.length - whole));
            for (ProducerTable table : tables) {
                evictions += table.evictDownTo(share);
            }
        }
        room.set(limit - used());
    }

    private final class Account implements ProducerTable.Listener {
        /** Null until the table has an entry, and after it is discarded. Written under the monitor of the limit. */
        private volatile ProducerTable table;

        @Override
        public void onAdded(ProducerTable grown) {
            if (table == null) {
                synchronized (ProducerMemory.this) {
                    table = grown;
                    accounts.add(this);
                }
            }
            if (room.decrementAndGet() <= 0) {
                makeRoom();
            }
        }

        @Override
        public void onDiscarded() {
            synchronized (ProducerMemory.this) {
                accounts.remove(this);
                table = null;
            }
        }
    }
}
