package io.kagami.broker.transaction.core;

import java.util.Optional;
import java.util.stream.Stream;

/** Where the transactions of a transactional id stand; numbers and names are Apache Kafka's. */
public enum TxnPhase {
    EMPTY(0, "Empty"),
    ONGOING(1, "Ongoing"),
    PREPARE_COMMIT(2, "PrepareCommit"),
    PREPARE_ABORT(3, "PrepareAbort"),
    COMPLETE_COMMIT(4, "CompleteCommit"),
    COMPLETE_ABORT(5, "CompleteAbort"),
    /** Only a name that tools may ask for: an id that is forgotten has no record any more. */
    DEAD(6, "Dead"),
    /** As {@link #DEAD}: here a producer is fenced with the record that aborts its transaction. */
    PREPARE_EPOCH_FENCE(7, "PrepareEpochFence");

    private final int number;
    private final String kafkaName;

    TxnPhase(int number, String kafkaName) {
        this.number = number;
        this.kafkaName = kafkaName;
    }

    public int number() {
        return number;
    }

    public String kafkaName() {
        return kafkaName;
    }

    /** The outcome is decided, and not yet known in every partition. */
    public boolean ending() {
        return this == PREPARE_COMMIT || this == PREPARE_ABORT;
    }

    public static Optional<TxnPhase> of(int number) {
        return Stream.of(values()).filter(phase -> phase.number == number).findFirst();
    }

    public static Optional<TxnPhase> named(String kafkaName) {
        return Stream.of(values())
                .filter(phase -> phase.kafkaName.equals(kafkaName))
                .findFirst();
    }
}
