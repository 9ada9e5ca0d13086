package io.kagami.broker.storage.repair;

import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.repair.Donor;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Repairs the evicted ranges of the logs that this broker leads, which lie in the bucket. Thread-safe. */
public interface OffloadRepair {
    /** Returns the other replicas and the source for one attempt. It may block for a bounded time. */
    interface Copies {
        List<Donor> of(String topic, PartitionId partition) throws Donor.Unavailable;
    }

    /** Records a loss once, and completes with whether an operator has acknowledged it. */
    interface Ledger {
        CompletionStage<Boolean> propose(Repairs.Damage lost, ObjectKey object);
    }

    /** Nothing is repaired before this call. */
    void start(Copies copies, Ledger ledger);

    List<Repairs.Damage> damage();
}
