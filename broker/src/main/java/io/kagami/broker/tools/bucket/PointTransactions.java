package io.kagami.broker.tools.bucket;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PointRecovery;
import io.kagami.broker.partition.CheckedBatches;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.broker.transaction.core.TxnRecord;
import io.kagami.broker.transaction.core.TxnRecords;
import io.kagami.log.LogView;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlBatch;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerIdRange;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Decides the original cluster's own transactions, in the partitions that were writable. A round marks the end of {@code __transaction_state}
 * first, so a transaction that it shows as decided has all its records and offsets in the point. A later one may lack some, and is aborted even where
 * its COMMIT marker has arrived. Only in transaction version 2 does the epoch always tell the two apart. Thread-safe.
 */
final class PointTransactions {
    /** An older marker was written before the round. This covers the round's steps and the skew of the nodes' clocks. */
    private static final long RECENT_MS = 60_000;

    private final long pointMs;
    private final ProducerIdRange ownIds;
    private final Map<Long, Txn> byProducer = new ConcurrentHashMap<>();
    private final Map<PartitionId, Long> unproven = new ConcurrentSkipListMap<>();
    private final Map<PartitionId, Set<Long>> undone = new ConcurrentHashMap<>();

    PointTransactions(String clusterId, long pointMs) {
        this.pointMs = pointMs;
        this.ownIds = ProducerIdRange.of(clusterId);
    }

    /** Takes the batches of the transaction log, before those of any other. */
    void replay(ByteBuffer batches) {
        RecordBatches.of(batches)
                .forEach(batch -> batch.forEach(CheckedBatches.INFLATED_BYTES_MAX, record -> {
                    if (!batch.control() && record.key() != null) {
                        TxnRecords.decode(record.key(), record.value(), phase -> false)
                                .map(TxnRecord::value)
                                .ifPresent(txn -> byProducer.put(txn.producerId(), txn));
                    }
                }));
    }

    /** The transaction log is incomplete, so it proves nothing. */
    void forget() {
        byProducer.clear();
    }

    /** Turns the COMMIT markers of undecided transactions into ABORT markers, in place. */
    void undoLateCommits(PartitionId partition, ByteBuffer batches) {
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            ControlRecord marker = ControlRecord.of(batches, at);
            if (marker.type() != ControlRecord.COMMIT || BatchHeader.maxTimestamp(batches, at) < pointMs - RECENT_MS) {
                continue;
            }
            long producerId = BatchHeader.producerId(batches, at);
            short epoch = BatchHeader.producerEpoch(batches, at);
            long offset = BatchHeader.baseOffset(batches, at);
            Txn txn = byProducer.get(producerId);
            // An ID outside the range may be one of a former source.
            boolean own = ownIds.contains(producerId);
            if (own
                    && txn != null
                    && epoch > txn.epoch()
                    && BatchHeader.sizeInBytes(batches, at) == ControlBatch.ABORT_BYTES) {
                ByteBuffer abort = BatchBuilder.endTxnMarker(
                        offset,
                        BatchHeader.maxTimestamp(batches, at),
                        BatchHeader.leaderEpoch(batches, at),
                        producerId,
                        epoch,
                        false,
                        marker.coordinatorEpoch());
                batches.put(at, abort, 0, abort.remaining());
                undone.computeIfAbsent(partition, any -> new HashSet<>()).add(offset);
            } else if (txn == null
                    ? own
                    : epoch > txn.epoch() || (epoch == txn.epoch() && txn.version() < Txn.EPOCH_BUMPS)) {
                doubt(partition);
            }
        }
    }

    /** Whether a transaction that is open at the end of the log has committed. */
    boolean hasCommitted(PartitionId partition, ProducerEntry open) {
        Txn txn = byProducer.get(open.producerId());
        boolean committing = txn != null && txn.phase() == TxnPhase.PREPARE_COMMIT;
        if (txn == null || (committing && txn.version() < Txn.EPOCH_BUMPS)) {
            doubt(partition);
            return false;
        }
        return committing && txn.epoch() == open.epoch() + 1;
    }

    boolean hasUndone() {
        return !undone.isEmpty();
    }

    /** A kept transaction has consumed the log up to the offset. That includes an undone one if their coordinators were marked far apart. */
    void onConsumed(PartitionId partition, LogView log, long offset) {
        for (long marker : undone.getOrDefault(partition, Set.of())) {
            if (log.abortedIn(marker, marker + 1).stream()
                    .anyMatch(aborted -> aborted.lastOffset() == marker && aborted.firstOffset() < offset)) {
                doubt(partition);
            }
        }
    }

    private void doubt(PartitionId partition) {
        unproven.put(partition, -1L);
    }

    /** The partitions in which the last transactions may be torn. */
    PointRecovery.Lost unproven() {
        return new PointRecovery.Lost("the point does not prove that the last transactions are whole", unproven);
    }
}
