package io.kagami.log.core;

/**
 * Keeps a batch from overtaking a predecessor that has failed. A broker without state for the producer would accept it, and one with state would respond with
 * a sequence error, after which librdkafka takes a new epoch and repeats records.
 *
 * <p>A client resends from its oldest unacknowledged batch. A gap is therefore real if the batch behind it arrives twice, and no earlier one in between.
 */
public final class SequenceGate {
    /** Sequences wrap around, so only this distance counts as a retry. */
    private static final int RETRY_DISTANCE = 1 << 24;

    private short epoch = ProducerEntry.NO_EPOCH;
    private int next;
    private int refused = ProducerEntry.NO_SEQUENCE;

    /**
     * @param stored the producer's state in this cluster's log, which has all acknowledged batches
     * @param newLeader whether the client may still await a previous leader's response to its first batch, so that a retry proves no gap
     */
    public boolean admit(short batchEpoch, int first, int count, ProducerEntry stored, boolean newLeader) {
        if (batchEpoch < epoch) {
            return true; // the log fences it
        }
        if (batchEpoch > epoch) {
            epoch = batchEpoch;
            next = 0;
            refused = ProducerEntry.NO_SEQUENCE;
        }
        boolean follows = isAtMost(first, next)
                || (stored.epoch() == epoch && isAtMost(first, ProducerEntry.plus(stored.lastSequence(), 1)));
        boolean realGap = first == refused && !(newLeader && stored.epoch() == ProducerEntry.NO_EPOCH);
        if (!follows && !realGap) {
            refused = refused >= 0 && isAtMost(refused, first) ? refused : first;
            return false;
        }
        int end = ProducerEntry.plus(first, count);
        next = isAtMost(end, next) ? next : end;
        refused = ProducerEntry.NO_SEQUENCE;
        return true;
    }

    public void onFailed(short batchEpoch, int first) {
        if (batchEpoch == epoch && isAtMost(first, next)) {
            next = first;
        }
    }

    private static boolean isAtMost(int sequence, int other) {
        return ProducerEntry.minus(other, sequence) < RETRY_DISTANCE;
    }
}
