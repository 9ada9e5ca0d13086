package io.kagami.broker.transaction.core;

import org.apache.kafka.common.protocol.Errors;

/**
 * What a producer is told.
 *
 * @param producerId to go on with; -1 with an error
 * @param needsId nothing was decided: ask again with a producer id that was never given
 */
public record TxnAnswer(Errors error, long producerId, short epoch, boolean needsId) {
    static final TxnAnswer NEEDS_ID = new TxnAnswer(Errors.COORDINATOR_LOAD_IN_PROGRESS, -1, (short) -1, true);

    public static TxnAnswer refused(Errors error) {
        return new TxnAnswer(error, -1, (short) -1, false);
    }

    public static TxnAnswer goOn(long producerId, short epoch) {
        return new TxnAnswer(Errors.NONE, producerId, epoch, false);
    }

    public boolean ok() {
        return error == Errors.NONE;
    }
}
