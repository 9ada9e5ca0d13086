package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.SharedCall;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ReplicationChange;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Proposes the items of many partitions in few metadata records. Each record costs every node an fsync and a publication, so in a large cluster
 * the next record lingers unless it is full.
 */
final class SharedProposals {
    private static final int PARTITIONS_PER_LINGER_MS = 20;
    private static final long LINGER_MAX_MS = 250;

    private SharedProposals() {}

    /** A request completes with the image right after its record, in which a stale item has had no effect. */
    static <T> SharedCall<T, ClusterImage> of(Function<List<T>, CompletionStage<ClusterImage>> proposal) {
        return new SharedCall<>(
                proposal,
                ReplicationChange.PARTITIONS_MAX,
                image -> Math.min(LINGER_MAX_MS, image.partitions() / PARTITIONS_PER_LINGER_MS));
    }
}
