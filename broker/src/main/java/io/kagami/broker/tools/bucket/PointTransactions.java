package io.kagami.broker.tools.bucket;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PointRecovery;
import io.kagami.broker.partition.CheckedBatches;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.broker.transaction.core.TxnRecord;
import io.kagami.broker.transaction.core.TxnRecords;
import io.kagami.log.core.ProducerEntry;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Decides the transactions that are open in the writable partitions of a point. None has begun or ended while the round marked the logs, so one that
 * the transaction log shows as committing has all its records and offsets in the point. Thread-safe.
 */
final class PointTransactions {
    private final Map<Long, Txn> byProducer = new ConcurrentHashMap<>();
    private final Map<PartitionId, Long> unproven = new ConcurrentSkipListMap<>();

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

    /** Whether a transaction that is open at the end of the log has committed. */
    boolean hasCommitted(PartitionId partition, ProducerEntry open) {
        Txn txn = byProducer.get(open.producerId());
        if (txn == null) {
            unproven.put(partition, open.firstOffset());
            return false;
        }
        return txn.phase() == TxnPhase.PREPARE_COMMIT
                && txn.epoch() == open.epoch() + (txn.version() < Txn.EPOCH_BUMPS ? 0 : 1);
    }

    /** The partitions in which the last transactions may be torn. */
    PointRecovery.Lost unproven() {
        return new PointRecovery.Lost(
                "the point lacks the outcome of open transactions, so they were aborted", unproven);
    }
}
