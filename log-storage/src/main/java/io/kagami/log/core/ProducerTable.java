package io.kagami.log.core;

import io.kagami.log.core.LastTransaction.Result;
import io.kagami.log.core.ProducerEntry.Batch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Learns from every batch, in log order, what its producer did: last sequences, epochs, open transactions (KIP-98, KIP-360). Refuses
 * nothing: {@link ProducerCheck} does, for batches of clients. One bounded entry per producer ID until it expires or is
 * evicted. The log's writer owns the table; its monitor lets any thread call {@link #entry}, {@link #idleCount} and {@link #evictDownTo}.
 */
public final class ProducerTable {
    /** No broker hands out larger producer ids: one that a client made up says nothing of which are free. */
    public static final long ID_MAX = 1L << 62;

    /** Kafka's default {@code transactional.id.expiration.ms}, for which the source would accept a repeated commit. */
    public static final long ENDED_EXPIRY_MS = 7 * 86_400_000L;

    private final Listener listener;
    private Map<Long, ProducerEntry> entries = new HashMap<>();
    private Map<Long, Ended> beforeReset = new HashMap<>();
    /** Null unless an eviction has dropped an abort. */
    private EvictedAborts evictedAborts;

    private final TreeSet<Long> firstOffsets = new TreeSet<>();
    private int peakSize;
    private long maxProducerId = -1;
    private long lastActivityOffset = -1;
    private volatile long transactionalEndOffset;

    /** Accounts for the memory of one table. It is called without the table's monitor. */
    public interface Listener {
        /** The table has a new entry. */
        default void onAdded(ProducerTable table) {}

        /** The table is no longer used. */
        default void onDiscarded() {}
    }

    /** A table without a memory limit. */
    public ProducerTable() {
        this(new Listener() {});
    }

    public ProducerTable(Listener listener) {
        this.listener = listener;
    }

    /**
     * A transaction that an ABORT marker ended.
     *
     * @param firstOffset its first offset in this partition
     * @param lastOffset offset of the marker
     * @param lastStableOffset first offset of the earliest transaction still open after it, or the offset behind the marker
     */
    public record Aborted(long producerId, long firstOffset, long lastOffset, long lastStableOffset) {}

    /** What a reset keeps of a transactional producer. It has no effect on appends. */
    record Ended(long producerId, LastTransaction transaction, long timestampMs) {
        static Ended of(ProducerEntry entry) {
            return new Ended(entry.producerId(), entry.lastTransaction(), entry.lastTimestampMs());
        }
    }

    /** The range of their producer IDs, and their latest timestamp. */
    private record EvictedAborts(long firstId, long lastId, long timestampMs) {
        boolean covers(long producerId) {
            return producerId >= firstId && producerId <= lastId;
        }

        EvictedAborts plus(EvictedAborts other) {
            return new EvictedAborts(
                    Math.min(firstId, other.firstId),
                    Math.max(lastId, other.lastId),
                    Math.max(timestampMs, other.timestampMs));
        }
    }

    /**
     * Learns from one batch that is in the log.
     *
     * @param control of a control batch; not looked at otherwise
     * @return the transaction it aborted, or null. A marker whose transaction is not known here (its batches are below the log
     *     start) yields one that begins at the marker: some clients fail on an ABORT marker whose producer the answer does not list.
     */
    public Aborted onBatch(ByteBuffer buf, int at, ControlRecord control) {
        long producerId = BatchHeader.producerId(buf, at);
        boolean isControl = BatchHeader.control(buf, at);
        long lastOffset = BatchHeader.lastOffset(buf, at);
        if (producerId < 0) {
            if (isControl && control.type() == ControlRecord.MIRROR_PID_RESET) {
                lastActivityOffset = lastOffset;
                resetExcept(control.aliasNamespace());
            }
            return null;
        }
        atLeast(producerId);
        if (isControl && !control.endsTransaction()) {
            return null;
        }
        lastActivityOffset = lastOffset;
        if (BatchHeader.transactional(buf, at)) {
            transactionalEndOffset = lastOffset + 1;
        }
        ProducerEntry before = entry(producerId);
        ProducerEntry after = after(before, buf, at, control);
        put(before, after);
        if (!isControl || control.type() == ControlRecord.COMMIT) {
            return null;
        }
        long first = before.open() ? before.firstOffset() : lastOffset;
        return new Aborted(producerId, first, lastOffset, lastStableOffset(lastOffset + 1));
    }

    /** What a batch makes of its producer's entry. */
    static ProducerEntry after(ProducerEntry before, ByteBuffer buf, int at, ControlRecord control) {
        short epoch = BatchHeader.producerEpoch(buf, at);
        long timestampMs = BatchHeader.maxTimestamp(buf, at);
        if (BatchHeader.control(buf, at)) {
            return before.withMarker(epoch, control, timestampMs);
        }
        int delta = BatchHeader.lastOffsetDelta(buf, at);
        Batch batch = new Batch(lastSequence(buf, at), BatchHeader.lastOffset(buf, at), delta, timestampMs);
        return before.withBatch(epoch, batch, BatchHeader.transactional(buf, at));
    }

    static int lastSequence(ByteBuffer buf, int at) {
        int first = BatchHeader.baseSequence(buf, at);
        return first < 0 ? first : ProducerEntry.plus(first, BatchHeader.lastOffsetDelta(buf, at));
    }

    private void put(ProducerEntry before, ProducerEntry after) {
        boolean added;
        synchronized (this) {
            if (before.firstOffset() != after.firstOffset()) {
                firstOffsets.remove(before.firstOffset());
                if (after.open()) {
                    firstOffsets.add(after.firstOffset());
                }
            }
            added = entries.put(after.producerId(), after) == null;
        }
        if (added) {
            listener.onAdded(this);
        }
    }

    /** What is known of a producer. */
    public synchronized ProducerEntry entry(long producerId) {
        ProducerEntry entry = entries.get(producerId);
        return entry == null ? ProducerEntry.unknown(producerId) : entry;
    }

    /** The producer's last transaction before a mirror's stop. Any thread. */
    public synchronized LastTransaction beforeReset(long producerId) {
        Ended ended = beforeReset.get(producerId);
        if (ended != null) {
            return ended.transaction();
        }
        return evictedAborts != null && evictedAborts.covers(producerId)
                ? LastTransaction.EVICTED
                : LastTransaction.NONE;
    }

    /** Both ends of the range of evicted aborts, from which {@link #onEvicted} restores it. */
    synchronized List<Ended> evictedAborts() {
        return evictedAborts == null
                ? List.of()
                : List.of(
                        new Ended(evictedAborts.firstId(), LastTransaction.EVICTED, evictedAborts.timestampMs()),
                        new Ended(evictedAborts.lastId(), LastTransaction.EVICTED, evictedAborts.timestampMs()));
    }

    /** In transaction version 1, a commit also counts if it can have replaced the abort of an earlier epoch. */
    synchronized void onEvicted(Ended ended) {
        LastTransaction last = ended.transaction();
        boolean overrules = last.committed()
                ? last.result() == Result.COMMITTED && last.epoch() > 0
                : !last.equals(LastTransaction.NONE);
        if (overrules) {
            EvictedAborts added = new EvictedAborts(ended.producerId(), ended.producerId(), ended.timestampMs());
            evictedAborts = evictedAborts == null ? added : evictedAborts.plus(added);
        }
    }

    /** Ascending by producer ID. */
    synchronized List<Ended> beforeReset() {
        return beforeReset.values().stream()
                .sorted(Comparator.comparingLong(Ended::producerId))
                .toList();
    }

    void restoreBeforeReset(Ended ended) {
        synchronized (this) {
            beforeReset.put(ended.producerId(), ended);
        }
        listener.onAdded(this);
    }

    /** Completes an entry from a snapshot, unless it has been evicted. */
    synchronized void restoreEnded(Ended ended) {
        if (entries.computeIfPresent(ended.producerId(), (id, entry) -> entry.withEnded(ended.transaction())) == null) {
            onEvicted(ended);
        }
    }

    /** Whether the batch belongs to a transaction that its producer has open here. */
    public boolean hasBegun(ByteBuffer buf, int at) {
        ProducerEntry entry = entry(BatchHeader.producerId(buf, at));
        return entry.open() && entry.epoch() == BatchHeader.producerEpoch(buf, at);
    }

    /** Every producer, in no order; a copy. */
    public synchronized Collection<ProducerEntry> entries() {
        return List.copyOf(entries.values());
    }

    /** Ids of all producers that are remembered. */
    public synchronized Set<Long> ids() {
        return Set.copyOf(entries.keySet());
    }

    /** Puts back what a snapshot said of a producer. */
    void restore(ProducerEntry entry) {
        put(entry(entry.producerId()), entry);
        atLeast(entry.producerId());
    }

    /** The table is that of the log up to this offset: a cut below it changes it, for all that is known. */
    void restoredAt(long offset) {
        lastActivityOffset = Math.max(lastActivityOffset, offset - 1);
        if (entries().stream().anyMatch(entry -> entry.open() || entry.coordinatorEpoch() >= 0)) {
            transactionalEndOffset = offset;
        }
    }

    /** No remembered producer has a transactional batch or a marker from this offset on. Any thread. */
    public long transactionalEndOffset() {
        return transactionalEndOffset;
    }

    /** First offset of the earliest open transaction, or the given end. */
    public long lastStableOffset(long endOffset) {
        return firstOffsets.isEmpty() ? endOffset : firstOffsets.first();
    }

    /** Producer ids with an open transaction and its first offset. */
    public synchronized Map<Long, Long> open() {
        Map<Long, Long> open = new HashMap<>();
        for (ProducerEntry entry : entries.values()) {
            if (entry.open()) {
                open.put(entry.producerId(), entry.firstOffset());
            }
        }
        return open;
    }

    /** Entries with an open transaction, by its first offset. */
    public synchronized List<ProducerEntry> openEntries() {
        return entries.values().stream()
                .filter(ProducerEntry::open)
                .sorted(Comparator.comparingLong(ProducerEntry::firstOffset))
                .toList();
    }

    /** Largest id up to {@link #ID_MAX} in any batch; -1 when there is none. */
    public long maxProducerId() {
        return maxProducerId;
    }

    /** Whether cutting the log at this end leaves the table as it is, so that nothing need be read again. */
    public boolean unchangedBelow(long endOffset) {
        return lastActivityOffset < endOffset;
    }

    /** A producer id known from elsewhere, for instance from before a truncation: ids seen once must not be handed out. */
    public void atLeast(long producerId) {
        if (producerId <= ID_MAX) {
            maxProducerId = Math.max(maxProducerId, producerId);
        }
    }

    /**
     * Forgets producers whose last batch is old; never one with an open transaction.
     *
     * @param expiryMs an entry whose last timestamp is at least this far in the past goes
     * @return how many went
     */
    public synchronized int expire(long nowMs, long expiryMs) {
        if (beforeReset
                .values()
                .removeIf(ended -> isOld(ended.timestampMs(), nowMs, Math.max(expiryMs, ENDED_EXPIRY_MS)))) {
            beforeReset = new HashMap<>(beforeReset);
        }
        if (evictedAborts != null && isOld(evictedAborts.timestampMs(), nowMs, Math.max(expiryMs, ENDED_EXPIRY_MS))) {
            evictedAborts = null;
        }
        int before = entries.size();
        entries.values().removeIf(entry -> !entry.open() && isOld(entry.lastTimestampMs(), nowMs, expiryMs));
        shrinkIfHalved(before);
        return before - entries.size();
    }

    /** The number of producers without an open transaction, including those from before a reset. */
    public synchronized int idleCount() {
        return entries.size() - firstOffsets.size() + beforeReset.size();
    }

    /**
     * Expires the longest-idle producers early, never one with an open transaction. Offsets give the order, because clients choose the
     * timestamps. An entry whose last marker raised the epoch has no offset, so those entries lose their proportional part by timestamp.
     *
     * @return the number of evicted producers
     */
    public synchronized int evictDownTo(int idleMax) {
        int evicted = evictEnded(Math.min(idleCount() - idleMax, beforeReset.size() - idleMax / 2));
        return evicted + evictEntries(idleCount() - idleMax);
    }

    /** Commits go first, because an evicted abort leaves the commits of a whole range of producer IDs unproven. */
    private int evictEnded(int excess) {
        if (excess <= 0) {
            return 0;
        }
        Map<Long, Ended> kept = new HashMap<>();
        beforeReset.values().stream()
                .sorted(Comparator.comparing(
                                (Ended ended) -> !ended.transaction().committed())
                        .thenComparingLong(Ended::timestampMs))
                .skip(excess)
                .forEach(ended -> kept.put(ended.producerId(), ended));
        beforeReset.values().stream()
                .filter(ended -> !kept.containsKey(ended.producerId()))
                .forEach(this::onEvicted);
        beforeReset = kept;
        return excess;
    }

    private int evictEntries(int excess) {
        if (excess <= 0) {
            return 0;
        }
        List<ProducerEntry> written = new ArrayList<>();
        List<ProducerEntry> marked = new ArrayList<>();
        for (ProducerEntry entry : entries.values()) {
            if (!entry.open()) {
                (entry.batches().isEmpty() ? marked : written).add(entry);
            }
        }
        written.sort(Comparator.comparingLong(
                entry -> entry.batches().get(entry.batches().size() - 1).lastOffset()));
        marked.sort(Comparator.comparingLong(ProducerEntry::lastTimestampMs));
        int ofMarked = (int) ((long) excess * marked.size() / (marked.size() + written.size()));
        int before = entries.size();
        marked.subList(0, ofMarked).forEach(this::evict);
        written.stream().limit(excess - ofMarked).forEach(this::evict);
        shrinkIfHalved(before);
        return before - entries.size();
    }

    private void evict(ProducerEntry entry) {
        entries.remove(entry.producerId());
        onEvicted(Ended.of(entry));
    }

    /** A hash map keeps its largest array, which no limit would count. */
    private void shrinkIfHalved(int sizeBefore) {
        peakSize = Math.max(peakSize, sizeBefore);
        if (entries.size() < peakSize / 2) {
            entries = new HashMap<>(entries);
            peakSize = entries.size();
        }
    }

    /** Ends the accounting of a table that is replaced or whose log is closed. */
    public void discard() {
        listener.onDiscarded();
    }

    private static boolean isOld(long timestampMs, long nowMs, long expiryMs) {
        // a timestamp is whatever a client wrote: saturating, not overflowing
        long age = nowMs - timestampMs;
        boolean overflow = ((nowMs ^ timestampMs) & (nowMs ^ age)) < 0;
        return overflow ? timestampMs < nowMs : age >= expiryMs;
    }

    /** Forgets every producer and transaction (the producer reset of a mirror that becomes writable); ids seen stay seen. */
    public synchronized void reset() {
        entries = new HashMap<>();
        beforeReset = new HashMap<>();
        firstOffsets.clear();
    }

    /** An alias also stays under its own id, because a cluster that forwards through this one continues with it. */
    private void resetExcept(int aliasNamespace) {
        Collection<ProducerEntry> before = entries();
        // One step, so that a concurrent reader cannot miss an abort.
        synchronized (this) {
            Map<Long, Ended> kept = beforeReset;
            before.stream()
                    .filter(each -> each.lastTransaction().exists())
                    .forEach(each -> kept.put(each.producerId(), Ended.of(each)));
            reset();
            beforeReset = kept;
        }
        for (ProducerEntry each : before) {
            if (aliasNamespace >= 0 && ProducerAlias.isAlias(each.producerId()) && !each.open()) {
                for (long id : List.of(each.producerId(), ProducerAlias.original(each.producerId(), aliasNamespace))) {
                    put(
                            ProducerEntry.unknown(id),
                            new ProducerEntry(id, each.epoch(), -1, each.lastTimestampMs(), -1, each.batches()));
                }
            }
        }
    }

    /** Same producers, transactions and largest id. */
    @Override
    public boolean equals(Object other) {
        return other instanceof ProducerTable table
                && Set.copyOf(entries()).equals(Set.copyOf(table.entries()))
                && beforeReset().equals(table.beforeReset())
                && maxProducerId == table.maxProducerId;
    }

    @Override
    public synchronized int hashCode() {
        return entries.hashCode();
    }

    @Override
    public synchronized String toString() {
        return "producers up to id " + maxProducerId + ": " + entries.values();
    }
}
