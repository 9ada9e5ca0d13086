package io.kagami.sim.client;

import static io.kagami.sim.world.Violation.require;

import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogView;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Logs;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Fetches as a {@code read_committed} consumer with {@code client.rack}, and checks {@link Invariant#FOLLOWER_READS}. */
public final class RackReads {
    /** With these settings, {@link World#startCluster} gives each node a rack of its own. */
    public static final Map<String, String> SETTINGS =
            Map.of(World.SELECTOR, "org.apache.kafka.common.replica.RackAwareReplicaSelector");

    private static final int REDIRECTS_MAX = 2;
    private static final int WAIT_MS = 100;

    private final World world;
    private final Client client;
    private final Node near;
    private final Map<TopicPartition, Integer> preferred = new HashMap<>();
    private int followerReads;

    /** @param near the node in the consumer's rack */
    public RackReads(World world, Client client, Node near) {
        this.world = world;
        this.client = client;
        this.near = near;
    }

    /** The responses with records that came from a follower. */
    public int followerReads() {
        return followerReads;
    }

    /** Follows redirects, and returns to the leader after a failure. */
    public Records.Fetched fetch(TopicPartition partition, long offset, int bytesMax) {
        Integer known = preferred.remove(partition);
        int node = known == null ? client.leader(partition) : known;
        // A follower also serves a consumer that names no rack, and the same must hold then.
        String rack = known != null && offset % 2 == 1 ? "" : near.rack();
        for (int redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
            Records.Fetched fetched = fetchFrom(world.node(node), partition, offset, bytesMax, rack);
            RequestFailed.check(fetched.data().errorCode(), "Fetch from " + partition + " at " + offset);
            if (fetched.data().preferredReadReplica() < 0) {
                preferred.put(partition, node);
                return fetched;
            }
            node = fetched.data().preferredReadReplica();
        }
        throw new RequestFailed(Errors.REPLICA_NOT_AVAILABLE, "Too many redirects for " + partition);
    }

    /** One request without a leader epoch, so that only the broker's own checks protect the consumer. */
    public Records.Fetched fetchFrom(Node node, TopicPartition partition, long offset, int bytesMax) {
        return fetchFrom(node, partition, offset, bytesMax, near.rack());
    }

    /** @param rack empty if the consumer names none */
    public Records.Fetched fetchFrom(Node node, TopicPartition partition, long offset, int bytesMax, String rack) {
        Uuid topicId = client.topicId(partition.topic());
        FetchRequestData request = new FetchRequestData()
                .setRackId(rack)
                .setIsolationLevel(IsolationLevel.READ_COMMITTED.id())
                .setMaxWaitMs(WAIT_MS)
                .setMinBytes(1)
                .setTopics(List.of(new FetchRequestData.FetchTopic()
                        .setTopicId(topicId)
                        .setPartitions(List.of(new FetchRequestData.FetchPartition()
                                .setPartition(partition.partition())
                                .setFetchOffset(offset)
                                .setPartitionMaxBytes(bytesMax)))));
        Optional<PartitionImage> before = imageOn(node, topicId, partition);
        FetchResponseData response = client.send(node.id(), request, FetchResponseData.class);
        RequestFailed.check(response.errorCode(), "Fetch");
        Records.Fetched fetched = client.verified(new Records.Fetched(
                node.id(), response.responses().get(0).partitions().get(0)));
        // If the node's metadata has changed meanwhile, it is unknown in which role it has responded.
        before.filter(image -> image.leader() != node.id() && before.equals(imageOn(node, topicId, partition)))
                .ifPresent(image -> checkFollower(node, topicId, partition, image, fetched));
        return fetched;
    }

    private void checkFollower(
            Node node, Uuid topicId, TopicPartition partition, PartitionImage image, Records.Fetched fetched) {
        String who = "The follower of " + partition + " on " + node;
        require(
                fetched.data().errorCode() != Errors.OFFSET_OUT_OF_RANGE.code(),
                Invariant.FOLLOWER_READS,
                () -> who + " resets a consumer's offset");
        List<RecordBatch> batches = fetched.batches();
        if (batches.isEmpty()) {
            return;
        }
        followerReads++;
        require(
                image.settled(node.id()) && image.isr().contains(node.id()),
                Invariant.FOLLOWER_READS,
                () -> who + " serves records with a pending truncation or outside the ISR: " + image);
        long end = batches.get(batches.size() - 1).nextOffset();
        leaderOf(topicId, partition, image)
                .ifPresent(leader -> require(
                        end <= leader.highWatermark() && areDecided(batches, leader.view()),
                        Invariant.FOLLOWER_READS,
                        () -> who + " serves up to " + end + ", but its leader has "
                                + leader.watermarks(leader.view())));
    }

    /** A transaction whose records were all deleted stays open on the leader, but a follower that never had them does not wait for it. */
    private static boolean areDecided(List<RecordBatch> served, LogView leader) {
        if (served.get(served.size() - 1).baseOffset() < leader.lastStableOffset()) {
            return true;
        }
        if (leader.lastStableOffset() > leader.startOffset()) {
            return false;
        }
        Map<Long, Long> open = new HashMap<>();
        for (RecordBatch batch : Logs.batches(leader, leader.localStartOffset())) {
            if (batch.isControlBatch()) {
                open.remove(batch.producerId());
            } else if (batch.isTransactional()) {
                open.putIfAbsent(batch.producerId(), batch.baseOffset());
            }
        }
        return open.values().stream()
                .allMatch(first -> first > served.get(served.size() - 1).baseOffset());
    }

    /** Empty unless it still leads in that epoch. */
    private Optional<Partition> leaderOf(Uuid topicId, TopicPartition partition, PartitionImage image) {
        return world.nodes().stream()
                .filter(node -> node.id() == image.leader() && node.ready())
                .flatMap(node -> node.partitions().get(topicId, partition.partition()).stream())
                .filter(leader -> leader.readable() && leader.leaderEpoch() == image.leaderEpoch())
                .findAny();
    }

    private static Optional<PartitionImage> imageOn(Node node, Uuid topicId, TopicPartition partition) {
        return node.ready()
                ? node.partitions()
                        .image()
                        .topic(topicId)
                        .filter(topic -> partition.partition() < topic.partitions())
                        .map(topic -> topic.partition(partition.partition()))
                : Optional.empty();
    }
}
