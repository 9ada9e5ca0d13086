package io.kagami.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.cluster.SimLog.Batch;
import io.kagami.broker.core.cluster.ClusterSnapshot;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The invariants of replication, checked after every change of a replica or an image. */
final class ReplicationAuditor {
    /** @param epoch of the leader that committed it */
    private record Committed(Batch batch, int epoch) {}

    private final Map<Long, byte[]> images = new HashMap<>();
    private final Map<PartitionId, List<Committed>> committed = new HashMap<>();
    /** A bit for each broker that has ever appended the batch. */
    private final Map<Batch, Integer> copies = new HashMap<>();

    void stored(int broker, Batch batch) {
        copies.merge(batch, 1 << broker, (a, b) -> a | b);
    }

    int committedCount(PartitionId id) {
        return committed.getOrDefault(id, List.of()).size();
    }

    void check(ClusterState image) {
        byte[] bytes = ClusterSnapshot.encode(image);
        require(
                Arrays.equals(images.computeIfAbsent(image.index(), index -> bytes), bytes),
                "Two images have the index " + image.index());
        image.topics().values().forEach(topic -> topic.partitionImages().forEach(partition -> {
            assertThat(partition.replicas()).containsAll(partition.isr());
            require(
                    partition.isr().stream().allMatch(image.brokers()::isActive),
                    "A fenced broker is in the ISR: " + partition);
            require(
                    partition.leader() == PartitionImage.NO_LEADER
                            ? partition.isr().isEmpty()
                            : partition.isr().contains(partition.leader()),
                    "The leader and the ISR disagree: " + partition);
        }));
    }

    void check(int broker, SimReplica replica) {
        List<Committed> history = committed.computeIfAbsent(replica.id, id -> new ArrayList<>());
        List<Batch> log = replica.log.batches;
        int high = (int) replica.state.watermarks().high();
        boolean leads = replica.state.leads();
        if (high > log.size() || (!leads && high > history.size())) {
            throw new AssertionError("The high watermark " + high + " of broker " + broker + " is too high");
        }
        for (int offset = history.size(); offset < high; offset++) {
            require(
                    Integer.bitCount(copies.get(log.get(offset))) >= SimCluster.MIN_ISR,
                    "A record was committed with too few copies");
            history.add(new Committed(log.get(offset), replica.image.leaderEpoch()));
        }
        // Batches are unique, so the logs that agree on one agree on all before it, which the final comparison
        // confirms.
        if (high > 0 && !log.get(high - 1).equals(history.get(high - 1).batch())) {
            throw new AssertionError(
                    "Broker " + broker + " shows a record at offset " + (high - 1) + " that is not the committed one");
        }
        int owed = leads ? history.size() : 0;
        while (owed > 0 && history.get(owed - 1).epoch() > replica.image.leaderEpoch()) {
            owed--;
        }
        if (owed > log.size()
                || (owed > 0 && !log.get(owed - 1).equals(history.get(owed - 1).batch()))) {
            throw new AssertionError(
                    "The leader " + broker + " lacks the committed offset " + (owed - 1) + ": " + replica.image);
        }
    }

    void requireComplete(int broker, SimReplica replica) {
        require(
                replica.log.batches.equals(
                        committed.get(replica.id).stream().map(Committed::batch).toList()),
                "The log of broker " + broker + " differs from the committed records");
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise);
        }
    }
}
