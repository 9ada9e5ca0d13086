package io.kagami.sim.world;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.PartitionImage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Checks every image that a node publishes. */
final class MetadataAuditor {
    private final Map<Long, Integer> hashes = new HashMap<>();

    private final List<Consumer<ClusterImage>> listeners = new ArrayList<>();

    void listen(Consumer<ClusterImage> listener) {
        listeners.add(listener);
    }

    void check(ClusterImage image) {
        int hash = Arrays.hashCode(ClusterSnapshot.encode((ClusterState) image));
        Integer known = hashes.putIfAbsent(image.index(), hash);
        Violation.require(
                known == null || known == hash, Invariant.METADATA, () -> "Two images have the index " + image.index());
        if (known == null) {
            listeners.forEach(listener -> listener.accept(image));
            image.topics().values().forEach(topic -> topic.partitionImages()
                    .forEach(partition -> check(image, partition)));
        }
    }

    private static void check(ClusterImage image, PartitionImage partition) {
        require(partition.replicas().containsAll(partition.isr()), "An ISR member is no replica", partition);
        require(
                partition.replicas().containsAll(partition.mirroring().pending().keySet()),
                "A truncation is pending for a broker without a replica",
                partition);
        require(
                Stream.of(partition.isr(), partition.elr(), partition.lastKnownElr())
                        .allMatch(trusted -> Collections.disjoint(trusted, partition.lost())),
                "A lost replica is trusted",
                partition);
        if (!image.brokers().singleNode()) {
            require(
                    partition.isr().stream().allMatch(image.brokers()::isActive),
                    "A fenced broker is in the ISR",
                    partition);
            require(
                    partition.leader() == PartitionImage.NO_LEADER
                            ? partition.isr().isEmpty()
                            : partition.isr().contains(partition.leader()),
                    "The leader and the ISR disagree",
                    partition);
        }
    }

    private static void require(boolean holds, String otherwise, PartitionImage partition) {
        Violation.require(holds, Invariant.METADATA, () -> otherwise + ": " + partition);
    }
}
