package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.CutEntries;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.GroupPartition;
import io.kagami.mirror.cut.coordinator.core.CutOffsets.Write;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.InternalRecords.Step;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;

/**
 * What a stored cut and the records since its {@link Bookmark} tell a new tracker, so that it need not wait for open transactions: which earlier
 * commits are incomplete, what they have consumed, and the offsets that OffsetFetch withholds.
 *
 * <p>The caller replays both internal topics without a gap, up to ends that it has read after the tracker's start was fixed.
 */
public final class BookmarkReplay {
    private record Transaction(PartitionName log, long producerId) {}

    private final Set<PartitionName> logs;
    /** The transactional IDs whose last record is a replayed PrepareCommit. */
    private final Set<String> incomplete = new HashSet<>();
    /** The highest offsets of the commits that the tracker keeps without its rules. */
    private final Map<PartitionName, Long> consumed = new HashMap<>();

    private final Map<Transaction, List<Write>> open = new HashMap<>();
    private final Writes committed = new Writes();
    private final Map<GroupPartition, Boolean> transactional = GroupPartition.newMap(Codec.MEMBER);
    private long size;

    /**
     * @param logs the partitions of the stored cut
     * @param rows its offsets. Only the transactional ones are used, because a plain group may have been withheld.
     */
    public BookmarkReplay(Set<PartitionName> logs, Collection<GroupOffsets> rows) {
        this.logs = logs;
        rows.stream()
                .filter(GroupOffsets::transactional)
                .forEach(row -> row.offsets()
                        .forEach((partition, value) -> commit(
                                new Write(
                                        new GroupPartition(row.group(), new PartitionName(row.topic(), partition)),
                                        value,
                                        -1),
                                true)));
    }

    /** One record of the transaction log. */
    public void replay(StateRecord state) {
        if (state.step() == Step.PREPARE_COMMIT && incomplete.add(state.transactionalId())) {
            size += CutEntries.of(state.transactionalId());
        }
        onState(state);
    }

    /** One batch of {@code __consumer_offsets}, as in {@link CutTracker#onOffsets}. */
    public void replay(PartitionName log, Piece piece, SortedMap<Long, OffsetRecord> records) {
        if (piece == null) {
            records.forEach((offset, record) -> commit(Write.of(record, offset), false));
            return;
        }
        Transaction transaction = new Transaction(log, piece.producerId());
        List<Write> writes = open.computeIfAbsent(transaction, any -> new ArrayList<>());
        records.forEach((offset, record) -> {
            Write write = Write.of(record, offset);
            writes.add(write);
            size += write.size();
        });
        if (piece.hasMarker()) {
            size -= CutOffsets.sizeOf(open.remove(transaction));
        }
        if (piece.committed()) {
            writes.forEach(write -> commit(write, true));
            onAssumed(writes);
        }
    }

    private void commit(Write write, boolean inTransaction) {
        Write earlier = committed.get(write.key());
        if (!logs.contains(write.key().at()) || (earlier != null && earlier.logOffset() > write.logOffset())) {
            return;
        }
        committed.put(write);
        if (write.value() == null) {
            transactional.remove(write.key());
        } else if (inTransaction) {
            transactional.put(write.key(), true);
        }
    }

    /** The {@link Entries} of the replay. */
    public long size() {
        return size + CutEntries.ofBytes(committed.bytes());
    }

    /** Adds the known offsets of a group that has just been fetched. */
    void supplement(
            CutOffsets offsets, String group, Map<PartitionName, GroupPosition> fetched, Set<PartitionName> pending) {
        fetched.forEach((at, value) -> inherit(offsets, new GroupPartition(group, at), value));
        for (PartitionName at : pending) {
            Write known = committed.get(new GroupPartition(group, at));
            if (known != null && known.value() != null) {
                inherit(offsets, known.key(), known.value());
            }
        }
    }

    private void inherit(CutOffsets offsets, GroupPartition key, GroupPosition value) {
        offsets.onInherited(new Write(key, value, -1), transactional.containsKey(key));
    }

    /** All groups have been fetched. */
    void forgetOffsets() {
        open.clear();
        committed.clear();
        transactional.clear();
    }

    /** Any other record of a transactional ID completes or withdraws its PrepareCommit. */
    void onState(StateRecord state) {
        if (state.step() != Step.PREPARE_COMMIT && incomplete.remove(state.transactionalId())) {
            size -= CutEntries.of(state.transactionalId());
        }
    }

    void onAssumed(List<Write> inputs) {
        for (Write input : inputs) {
            if (input.value() != null && logs.contains(input.key().at())) {
                consumed.merge(input.key().at(), input.value().offset(), Math::max);
            }
        }
    }

    /** Whether all commits from before the tail have written their markers. */
    boolean isComplete() {
        return incomplete.isEmpty();
    }

    /** Whether the bookmark holds for the log, and no assumed commit has consumed an undecided piece of it, as a read_uncommitted consumer can. */
    boolean covers(TrackedLog log) {
        return log.isOffsetsLog() || (logs.contains(log.at()) && consumed.getOrDefault(log.at(), 0L) <= log.stable());
    }
}
