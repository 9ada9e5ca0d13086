package io.kagami.sim.replication;

import static io.kagami.sim.world.Violation.require;

import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.replication.Write.Transaction;
import io.kagami.sim.replication.Write.Transaction.State;
import io.kagami.sim.world.Invariant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;

/** What the clients have written to one partition and seen in it. It judges every acknowledgement and every read. */
final class History {
    final TopicPartition partition;
    final boolean compacted;

    private final boolean expires;
    private final BooleanSupplier lossAllowed;
    private final List<Write> writes = new ArrayList<>();

    /** The records that were acknowledged or read. */
    private final NavigableMap<Long, Write> committed = new TreeMap<>();

    private final Map<Integer, Long> offsets = new HashMap<>();
    private long deletionRequested;
    private long deletionAcknowledged;
    private long highestLogStart;

    /** @param expires whether retention may raise the log start */
    History(TopicPartition partition, boolean compacted, boolean expires, BooleanSupplier lossAllowed) {
        this.partition = partition;
        this.compacted = compacted;
        this.expires = expires;
        this.lossAllowed = lossAllowed;
    }

    Write newWrite(String key, int valueBytes, Transaction transaction) {
        writes.add(new Write(writes.size(), key, valueBytes, transaction));
        return writes.get(writes.size() - 1);
    }

    /** Above the last record that is known to be committed. */
    long knownEnd() {
        return committed.isEmpty() ? 0 : committed.lastKey() + 1;
    }

    long deletedBelow() {
        return deletionAcknowledged;
    }

    void onDeleting(long offset) {
        deletionRequested = Math.max(deletionRequested, offset);
    }

    void onDeleted(long offset) {
        deletionAcknowledged = Math.max(deletionAcknowledged, offset);
    }

    /** As in Kafka, a replica that lacks a producer's deleted batches cannot recognize their retries. */
    void forgetDuplicatesBelow(long logStartOffset) {
        highestLogStart = Math.max(highestLogStart, logStartOffset);
    }

    void onCommitted(long offset, Write write) {
        Write before = committed.put(offset, write);
        Long earlierOffset = offsets.put(write.id(), offset);
        if (!lossAllowed.getAsBoolean()) {
            require(
                    before == null || before.equals(write),
                    Invariant.DURABILITY,
                    () -> at(offset) + " was " + before + " and is " + write);
            require(
                    earlierOffset == null
                            || earlierOffset == offset
                            || Math.min(earlierOffset, offset) < highestLogStart,
                    Invariant.CONSISTENCY,
                    () -> write + " is at " + at(offset) + " and at " + earlierOffset);
        }
    }

    /** @param deletedBefore {@link #deletedBelow} when the read began; 0 if a former leader may have served it */
    void onLogStart(long startOffset, long deletedBefore) {
        forgetDuplicatesBelow(startOffset);
        if (!lossAllowed.getAsBoolean()) {
            require(
                    expires || startOffset <= deletionRequested,
                    Invariant.DURABILITY,
                    () -> "Nobody deleted the records below " + at(startOffset));
            require(
                    startOffset >= deletedBefore,
                    Invariant.DELETION,
                    () -> "The log starts at " + at(startOffset) + " after a deletion below " + deletedBefore);
        }
    }

    /** A reader with {@code read_committed} got these records for the range, and returns those that its application sees. */
    List<Write> onRead(long from, long to, List<ReadCommitted.Entry> entries) {
        List<Write> visible = new ArrayList<>();
        long next = from;
        for (ReadCommitted.Entry entry : entries) {
            long offset = entry.record().offset();
            Write write = writes.get(Write.idOf(entry.record()));
            requireRemovable(next, offset);
            next = offset + 1;
            onCommitted(offset, write);
            onOutcome(offset, write, entry.aborted());
            if (!entry.aborted()) {
                visible.add(write);
            }
        }
        requireRemovable(next, to);
        return visible;
    }

    private void onOutcome(long offset, Write write, boolean aborted) {
        Transaction transaction = write.transaction();
        if (aborted) {
            require(
                    transaction.state != State.COMMITTED,
                    Invariant.DURABILITY,
                    () -> write + " is hidden at " + at(offset));
        } else {
            require(transaction.mayBeCommitted(), Invariant.ISOLATION, () -> write + " is visible at " + at(offset));
        }
        transaction.state = aborted ? State.ABORTED : State.COMMITTED;
    }

    private void requireRemovable(long from, long to) {
        if (from < to && !lossAllowed.getAsBoolean()) {
            committed
                    .subMap(from, to)
                    .forEach((offset, write) -> require(
                            compacted
                                    && (write.tombstone()
                                            || write.transaction().state != State.COMMITTED
                                            || mayBeReplaced(offset, write)),
                            Invariant.DURABILITY,
                            () -> write + " is missing at " + at(offset)));
        }
    }

    /** A write whose offset is unknown can be anywhere. */
    private boolean mayBeReplaced(long offset, Write write) {
        return writes.stream()
                .anyMatch(other -> other.key().equals(write.key())
                        && other.transaction().mayBeCommitted()
                        && offsets.getOrDefault(other.id(), Long.MAX_VALUE) > offset);
    }

    /** After a read of the whole log at rest: no key has an older value than its last known one. */
    void requireLatestValues(List<Write> visible) {
        Map<String, Write> latest = new HashMap<>();
        visible.forEach(write -> latest.put(write.key(), write));
        if (!lossAllowed.getAsBoolean()) {
            committed.forEach((offset, write) -> {
                Write shown = latest.get(write.key());
                require(
                        write.transaction().state != State.COMMITTED
                                || shown == null
                                || offsets.get(shown.id()) >= offset,
                        Invariant.DELETION,
                        () -> shown + " is visible although " + write + " replaced it at " + at(offset));
            });
        }
    }

    private String at(long offset) {
        return partition + "@" + offset;
    }
}
