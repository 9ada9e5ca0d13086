package io.kagami.broker.transaction.core;

import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * What is stored of one transactional id. A value: every event yields the next one.
 *
 * @param producerId in use, with {@code epoch}
 * @param previousProducerId the one before it, -1 for none: whose owner may not have heard of the new one
 * @param nextProducerId what the producer was told to go on with after the transaction that is ending, -1 for the same
 * @param epoch -1 until a producer has been let in
 * @param lastEpoch what the producer had before a bump that it asked for, so that it may ask again; -1 for none. Not stored
 * @param partitions that belong to the transaction, with those of committed offsets
 * @param startMs of the transaction, -1 when there is none
 * @param updatedMs of the last change; what has been idle for long is forgotten
 * @param version of the protocol that the client speaks: from 2 on every end raises the epoch (KIP-890)
 */
public record Txn(
        String id,
        long producerId,
        long previousProducerId,
        long nextProducerId,
        short epoch,
        short lastEpoch,
        int timeoutMs,
        TxnPhase phase,
        Set<TopicPartition> partitions,
        long startMs,
        long updatedMs,
        short version) {
    /** Producers have epochs below it, so that there is always one more to fence them with. */
    static final short EPOCH_END = Short.MAX_VALUE - 1;

    /** The first transaction version in which every commit and abort bumps the producer epoch. */
    public static final short EPOCH_BUMPS = 2;

    static final short NO_EPOCH = -1;

    /** Of an id that was not heard of. */
    static Txn made(String id, long producerId, int timeoutMs, long nowMs) {
        return new Txn(
                id, producerId, -1, -1, NO_EPOCH, NO_EPOCH, timeoutMs, TxnPhase.EMPTY, Set.of(), -1, nowMs, (short) 0);
    }

    /** Whether its epochs are used up: whoever begins next gets another producer id. */
    boolean exhausted() {
        return epoch >= EPOCH_END;
    }

    boolean bumps() {
        return version >= EPOCH_BUMPS;
    }

    /** A producer is let in. */
    Txn begun(long newProducerId, short newEpoch, short newLastEpoch, int newTimeoutMs, long nowMs) {
        long previous = newProducerId == producerId ? previousProducerId : producerId;
        return new Txn(
                id,
                newProducerId,
                previous,
                -1,
                newEpoch,
                newLastEpoch,
                newTimeoutMs,
                TxnPhase.EMPTY,
                Set.of(),
                -1,
                nowMs,
                (short) 0);
    }

    /** Partitions join its transaction, which begins with the first. */
    Txn with(Set<TopicPartition> added, short clientVersion, long nowMs) {
        Set<TopicPartition> all = new HashSet<>(partitions);
        all.addAll(added);
        return new Txn(
                id,
                producerId,
                previousProducerId,
                -1,
                epoch,
                lastEpoch,
                timeoutMs,
                TxnPhase.ONGOING,
                Set.copyOf(all),
                phase == TxnPhase.ONGOING ? startMs : nowMs,
                nowMs,
                clientVersion);
    }

    /** Its outcome is decided. */
    Txn ending(boolean commit, short newEpoch, long next, short clientVersion, long nowMs) {
        return new Txn(
                id,
                producerId,
                previousProducerId,
                next,
                newEpoch,
                newEpoch == epoch ? lastEpoch : epoch,
                timeoutMs,
                commit ? TxnPhase.PREPARE_COMMIT : TxnPhase.PREPARE_ABORT,
                partitions,
                startMs < 0 ? nowMs : startMs,
                nowMs,
                clientVersion);
    }

    /** Every partition knows the outcome. */
    Txn ended(long nowMs) {
        boolean rotates = nextProducerId >= 0;
        return new Txn(
                id,
                rotates ? nextProducerId : producerId,
                rotates ? producerId : previousProducerId,
                -1,
                rotates ? 0 : epoch,
                rotates ? epoch : lastEpoch,
                timeoutMs,
                phase == TxnPhase.PREPARE_COMMIT ? TxnPhase.COMPLETE_COMMIT : TxnPhase.COMPLETE_ABORT,
                Set.of(),
                startMs,
                nowMs,
                version);
    }
}
