package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.api.fetch.FetchReader.Found;
import io.kagami.broker.partition.api.fetch.FetchSessions.Named;
import io.kagami.broker.partition.api.fetch.FetchSessions.Wanted;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.protocol.platform.Platform;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads one partition for a consumer that followers may serve (KIP-392). The leader sends the consumer to a follower in its rack. A follower
 * either serves committed records or sends the consumer back, so only the leader ever declares an offset out of range. Any thread; never waits.
 */
public final class RackAwareReader {
    /** @param listener on which it has connected, and must be able to reach the follower */
    record Client(String rack, String listener, boolean committed) {}

    private final Partitions partitions;
    private final FetchReader reader;
    private final boolean enabled;
    private final int self;
    private final long recentMs;
    private final Counter followerBytes;
    private final Counter toFollower;
    private final Counter toLeader;

    /**
     * @param enabled whether the broker has the rack-aware replica selector
     * @param fetchWaitMaxMs {@code replica.fetch.wait.max.ms}
     */
    public RackAwareReader(
            Partitions partitions, boolean enabled, int self, int fetchWaitMaxMs, MeterRegistry registry) {
        this.partitions = partitions;
        this.reader = new FetchReader(partitions);
        this.enabled = enabled;
        this.self = self;
        this.recentMs = ReadLease.recentMs(fetchWaitMaxMs);
        this.followerBytes =
                Counter.builder("kagami.follower.read").baseUnit("bytes").register(registry);
        this.toFollower = registry.counter("kagami.fetch.redirects", "to", "follower");
        this.toLeader = registry.counter("kagami.fetch.redirects", "to", "leader");
    }

    boolean appliesTo(String rack) {
        return enabled && !rack.isEmpty();
    }

    /** As {@link FetchReader#read}. */
    Found read(Wanted wanted, Client client, Predicate<String> readable, Room room) {
        ClusterImage image = partitions.image();
        TopicImage topic = topicOf(image, wanted.key()).orElse(null);
        if (topic == null || !readable.test(topic.name())) {
            return reader.read(wanted, readable, client.committed(), room);
        }
        PartitionImage partition = topic.partition(wanted.key().partition());
        boolean near = isInRack(image.brokers(), self, client);
        if (partition.ledBy(self)) {
            Optional<Integer> follower = near ? Optional.empty() : select(wanted, client, image.brokers(), partition);
            if (follower.isEmpty()) {
                return reader.read(wanted, readable, client.committed(), room);
            }
            // A read of no bytes still checks the epoch and the offset.
            Found checked = reader.read(wanted, readable, client.committed(), room.none());
            return checked.atOnce() ? checked : redirect(checked, follower.get(), toFollower);
        }
        Errors fenced = EpochAnswers.fence(wanted.currentLeaderEpoch(), partition.leaderEpoch());
        if (fenced != Errors.NONE) {
            // After UNKNOWN_LEADER_EPOCH, a Java consumer would keep asking this broker, whose metadata may stay
            // behind.
            return FetchReader.failed(
                    wanted, null, fenced == Errors.FENCED_LEADER_EPOCH ? fenced : Errors.NOT_LEADER_OR_FOLLOWER);
        }
        Optional<Found> served = replica(topic, wanted.key())
                .filter(replica -> near)
                .flatMap(replica -> serve(wanted, replica, partition.leaderEpoch(), client.committed(), room));
        if (served.isPresent()) {
            return served.get();
        }
        // Older clients keep their preferred replica after an error, but all of them follow a redirect. A client of
        // another rack that names no epoch takes this broker for the leader, and needs the error to refresh its
        // metadata.
        return partition.leader() != PartitionImage.NO_LEADER && (near || wanted.currentLeaderEpoch() >= 0)
                ? redirect(FetchReader.failed(wanted, null, Errors.NONE), partition.leader(), toLeader)
                : FetchReader.failed(wanted, null, Errors.NOT_LEADER_OR_FOLLOWER);
    }

    /**
     * For a consumer whose rack does not count, and that this broker has refused as a leader. As in Kafka, a follower serves it too, which tools use to
     * compare replicas. Empty if the refusal stands.
     */
    Optional<Found> readAsFollower(Wanted wanted, boolean committed, Room room) {
        return topicOf(partitions.image(), wanted.key())
                .filter(topic -> !partitions.isFenced())
                .flatMap(topic -> replica(topic, wanted.key()).flatMap(replica -> {
                    int leaderEpoch = topic.partition(replica.partition()).leaderEpoch();
                    Errors fenced = EpochAnswers.fence(wanted.currentLeaderEpoch(), leaderEpoch);
                    return fenced == Errors.NONE
                            ? serve(wanted, replica, leaderEpoch, committed, room)
                                    .or(() -> awaitLeader(wanted, topic, replica, committed, room))
                            : Optional.of(FetchReader.failed(wanted, null, fenced));
                }));
    }

    /** Right after an election, a follower has no records for its consumers until the new leader has confirmed its log, or its old lease has run out. */
    private Optional<Found> awaitLeader(
            Wanted wanted, TopicImage topic, Replica replica, boolean committed, Room room) {
        PartitionImage partition = topic.partition(replica.partition());
        ReadLease lease = replica.lease();
        return isInSync(partition, self)
                        && !lease.isConfirmed(partition.leaderEpoch())
                        && lease.hasTimeLeft(Platform.nanoTime())
                ? Optional.of(FetchReader.read(wanted, replica, committed, room.none()))
                        .filter(found -> !found.atOnce())
                : Optional.empty();
    }

    private Optional<Replica> replica(TopicImage topic, Named key) {
        return partitions.replica(topic.name(), key.partition()).orElse(null) instanceof Replica replica
                        && replica.topicId().equals(topic.id())
                ? Optional.of(replica)
                : Optional.empty();
    }

    /** Counts the records of a response that the quota has let pass. */
    void onSent(List<Found> found) {
        for (Found each : found) {
            if (each.onFollower()) {
                followerBytes.increment(each.bytes());
            }
        }
    }

    /** The first suitable follower in the order of the assignment, which spreads the partitions over the brokers of a rack. */
    private Optional<Integer> select(Wanted wanted, Client client, Brokers brokers, PartitionImage partition) {
        if (!(reader.find(wanted.key()).orElse(null) instanceof Replica leader)) {
            return Optional.empty();
        }
        return partition.replicas().stream()
                .filter(id -> isInRack(brokers, id, client)
                        && brokers.isActive(id)
                        && isInSync(partition, id)
                        && leader.role().followerServes(id, wanted.offset(), recentMs))
                .findFirst();
    }

    private Optional<Found> serve(Wanted wanted, Replica replica, int leaderEpoch, boolean committed, Room room) {
        if (!mayServe(replica, leaderEpoch) || wanted.offset() > replica.view().endOffset()) {
            return Optional.empty();
        }
        Found found = FetchReader.read(wanted, replica, committed, room);
        Errors error = Errors.forCode(found.data().errorCode());
        if (error != Errors.NONE && error != Errors.OFFSET_OUT_OF_RANGE) {
            replica.role().suspendLease(Platform.nanoTime());
        }
        // The second check proves that the read saw the log of this epoch.
        if (found.atOnce() || !mayServe(replica, leaderEpoch)) {
            FetchReader.release(found.data());
            return Optional.empty();
        }
        return Optional.of(found);
    }

    /** Asks the newest metadata, because the replica itself learns of a truncation only when its disk is free to apply it. */
    private boolean mayServe(Replica replica, int leaderEpoch) {
        PartitionImage newest = partitions
                .image()
                .topic(replica.topicId())
                .filter(topic -> replica.partition() < topic.partitions())
                .map(topic -> topic.partition(replica.partition()))
                .orElse(null);
        return newest != null
                && newest.leaderEpoch() == leaderEpoch
                && isInSync(newest, self)
                && replica.mode() != Partition.Mode.OFFLINE
                && replica.lease().isHeld(leaderEpoch, Platform.nanoTime());
    }

    private static boolean isInSync(PartitionImage partition, int broker) {
        return partition.isr().contains(broker) && partition.settled(broker);
    }

    private static boolean isInRack(Brokers brokers, int broker, Client client) {
        return brokers.node(broker)
                .map(BrokerImage::registration)
                .filter(node ->
                        client.rack().equals(node.rack()) && node.endpoints().containsKey(client.listener()))
                .isPresent();
    }

    /** Empty also if the topic has no such partition. */
    private static Optional<TopicImage> topicOf(ClusterImage image, Named key) {
        Optional<TopicImage> topic = key.topic() == null
                ? image.topic(key.topicId())
                : Optional.ofNullable(image.topics().get(key.topic()));
        return topic.filter(known -> key.partition() >= 0 && key.partition() < known.partitions());
    }

    private static Found redirect(Found found, int broker, Counter redirects) {
        found.data().setPreferredReadReplica(broker);
        redirects.increment();
        return found;
    }
}
