package io.kagami.cli.salvage;

import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.PlainBatches;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * What a cluster's receipts say about whether applications have computed a topic's missing transactions again. They do so when they resume from
 * offsets that precede those transactions. No log says which input a transaction had, so the groups of all the mirror's topics count.
 */
enum Recomputation {
    POSSIBLE,
    /** The failover was not consistent, and its mirror has left no group offsets. */
    UNLIKELY,
    /** The cluster is not Kagami, or shows no failover or drain of the topic. */
    UNKNOWN;

    static Recomputation of(Wire wire, String topic, Consumer<String> warnings) {
        AtomicReference<Receipt> last = new AtomicReference<>();
        Set<String> mirrorsWithGroups = new HashSet<>();
        try {
            new Ledger(wire, warnings).receipts(null, any -> true, receipt -> {
                if (topic.equals(receipt.topic())) {
                    last.set(receipt);
                }
                if (receipt.hasGroups()) {
                    mirrorsWithGroups.add(receipt.mirror());
                }
            });
        } catch (Refused e) {
            if (!Wire.isUnsupported(e)) {
                throw new Refused(
                        e.getMessage() + " With " + SalvageProduceCommand.TRANSACTIONS + ", the ledger is not needed.",
                        e);
            }
        }
        Receipt stop = last.get();
        if (stop == null || stop.handover()) {
            return UNKNOWN;
        }
        return stop.cut() != null || stop.cutMissed() || mirrorsWithGroups.contains(stop.mirror())
                ? POSSIBLE
                : UNLIKELY;
    }

    /**
     * Whether it concerns a batch that the partition lacks. Without a receipt, a batch that the partition has merely deleted is exempt, because its
     * offset commits still stand.
     */
    boolean concerns(BatchView batch, long logStartOffset) {
        boolean deleted = batch.transactional() && batch.baseOffset() < logStartOffset;
        return PlainBatches.isFromTransaction(batch) && (this == POSSIBLE || (this == UNKNOWN && !deleted));
    }
}
