package io.kagami.mirror.runtime;

import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/** The loss ledger as one node reaches it. Only a partition's leader may write its entries. */
final class NodeLedger implements LossLedger {
    private final SimNode node;
    private final ClusterWorld world;
    private Map<LedgerEntry.Kind, Long> counts = Map.of();

    NodeLedger(SimNode node) {
        this.node = node;
        this.world = node.world;
    }

    private MirrorPartition requireLeader(LedgerEntry entry) {
        SimImage image = world.network.storeImage();
        MirrorPartition id = image.id(entry.topic(), entry.partition());
        if (image.leader(id).node() != node.id) {
            throw new Refused(Errors.FENCED_LEADER_EPOCH.code(), "the writer no longer leads the partition");
        }
        return id;
    }

    @Override
    public CompletionStage<LedgerEntry> add(LedgerEntry entry) {
        return node.callStoreAsync(() -> {
            world.onCriticalStep.accept(requireLeader(entry));
            return world.ledger.add(entry);
        });
    }

    @Override
    public CompletionStage<Void> takeBack(LedgerEntry entry, long nowMs) {
        return node.callStoreAsync(() -> {
            requireLeader(entry);
            world.sim.tell(() -> "node " + node.id + " retracts " + entry);
            return world.ledger.takeBack(entry, nowMs);
        });
    }

    @Override
    public CompletionStage<Receipt> add(Receipt receipt) {
        return node.callStoreAsync(() -> {
            world.auditor.receiptOffered(receipt);
            return world.ledger.add(receipt);
        });
    }

    @Override
    public Map<LedgerEntry.Kind, Long> count(String mirror) {
        return counts;
    }

    @Override
    public CompletionStage<Void> refreshCount(String mirror) {
        return node.callStore(() -> world.ledger.count(mirror)).thenAccept(read -> counts = read);
    }
}
