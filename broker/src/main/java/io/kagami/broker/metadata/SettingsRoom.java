package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.SettingsSize;
import io.kagami.broker.node.HeapPlan;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Refuses mirrors, ACLs, SCRAM users, quotas and configs that would exhaust the smallest heap of the cluster. It judges a record before it is proposed, so
 * whatever is stored still loads. Thread-safe.
 */
final class SettingsRoom {
    private final Supplier<ClusterState> state;
    private final int heapUnits;
    /** The growth of this node's open proposals. Until their outcomes arrive, some of it may also be in the state. */
    private long proposedBytes;

    /** @param heapUnits of this node */
    SettingsRoom(Supplier<ClusterState> state, int heapUnits) {
        this.state = state;
        this.heapUnits = heapUnits;
    }

    /** Starts the proposal of the record, or fails with {@link Refused}. */
    <T> CompletionStage<T> admit(ClusterRecord record, Supplier<CompletionStage<T>> proposal) {
        long growth = SettingsSize.refusableGrowth(state.get(), record);
        if (growth <= 0) {
            return proposal.get();
        }
        long limit = HeapPlan.settingsBytesMax(smallestHeapBytes());
        if (SettingsSize.servesExistingMirror(state.get(), record)) {
            // Clients that have filled their part must not stop a mirror's sync.
            limit *= 2;
        }
        if (!reserve(growth, limit)) {
            return CompletableFuture.failedFuture(
                    new Refused(
                            Errors.POLICY_VIOLATION.code(),
                            "The cluster's mirrors, ACLs, SCRAM users, quotas and configs would exceed the "
                                    + (limit >> 20)
                                    + " MiB that its smallest heap allows. Raise -Xmx in KAGAMI_HEAP_OPTS on every node, or delete unused ones."));
        }
        try {
            return proposal.get().whenComplete((result, failure) -> release(growth));
        } catch (RuntimeException e) {
            release(growth);
            throw e;
        }
    }

    private long smallestHeapBytes() {
        return HeapPlan.UNIT_BYTES
                * state.get().brokers().all().stream()
                        .mapToInt(BrokerImage::heapUnits)
                        .filter(reported -> reported > 0)
                        .reduce(heapUnits, Math::min);
    }

    private synchronized boolean reserve(long growth, long limit) {
        // Read under the lock, so that released growth is in the state.
        if (state.get().settingsBytes() + proposedBytes + growth > limit) {
            return false;
        }
        proposedBytes += growth;
        return true;
    }

    private synchronized void release(long growth) {
        proposedBytes -= growth;
    }
}
