package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.ReplicationChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/** Collects one item per partition, proposes them in records of bounded size, and reports the outcome of each. For one request on one thread. */
final class PartitionBatches<T> {
    private record Entry<T>(T item, Function<ClusterImage, Optional<Refusal>> outcome, Consumer<Refusal> failed) {}

    private final List<Entry<T>> entries = new ArrayList<>();

    /**
     * @param outcome tells from the image after the record why the item had no effect
     * @param failed called if the item had no effect, or if its record failed
     */
    void add(T item, Function<ClusterImage, Optional<Refusal>> outcome, Consumer<Refusal> failed) {
        entries.add(new Entry<>(item, outcome, failed));
    }

    CompletionStage<Void> propose(Cluster cluster, Function<List<T>, ReplicationChange> record) {
        List<CompletableFuture<?>> proposals = new ArrayList<>();
        for (int from = 0; from < entries.size(); from += ReplicationChange.PARTITIONS_MAX) {
            List<Entry<T>> batch =
                    entries.subList(from, Math.min(entries.size(), from + ReplicationChange.PARTITIONS_MAX));
            proposals.add(
                    cluster.propose(record.apply(batch.stream().map(Entry::item).toList()))
                            .handle((image, failure) -> {
                                for (Entry<T> entry : batch) {
                                    Optional<Refusal> refusal = failure == null
                                            ? entry.outcome().apply(image)
                                            : Optional.of(MetadataErrors.refusalIn(failure));
                                    refusal.ifPresent(entry.failed());
                                }
                                return null;
                            })
                            .toCompletableFuture());
        }
        return CompletableFuture.allOf(proposals.toArray(CompletableFuture<?>[]::new));
    }
}
