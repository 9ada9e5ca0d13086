package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.replication.ReplicaFetcher.Assignment;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Keeps {@code num.replica.fetchers} fetchers for each broker that leads a local follower, and one more for the mirrors' internal topics,
 * whose followers flush before they fetch again. Used by one thread.
 */
final class ReplicaFetchers {
    private static final int INTERNAL_INDEX = -1;

    private record Key(int leader, int index) {}

    private final FetcherContext context;
    private final Map<Key, ReplicaFetcher> fetchers = new HashMap<>();
    private final Map<Replica, Key> placements = new HashMap<>();
    private final Set<Key> changed = new LinkedHashSet<>();
    private boolean closed;

    ReplicaFetchers(FetcherContext context) {
        this.context = context;
    }

    /** The replica is new, or may have changed. Call {@link #fetch} after the last one. */
    void follow(Replica replica) {
        PartitionImage image = replica.role().image();
        if (closed
                || image.replicas().size() <= 1
                || image.leader() == PartitionImage.NO_LEADER
                || image.leader() == context.self()
                || !image.settled(context.self())
                || replica.role().isWithheld()) {
            remove(replica);
            return;
        }
        int index = OwnTopics.reserved(replica.topic()) && !OwnTopics.isKept(replica.topic())
                ? INTERNAL_INDEX
                : Math.floorMod(
                        31 * replica.topic().hashCode() + replica.partition(),
                        context.config().fetchers());
        Key key = new Key(image.leader(), index);
        if (!key.equals(placements.get(replica))) {
            remove(replica);
            placements.put(replica, key);
        }
        fetchers.computeIfAbsent(key, any -> new ReplicaFetcher(key.leader(), context))
                .assign(replica.id(), new Assignment(replica, image.leaderEpoch()));
        changed.add(key);
    }

    void remove(Replica replica) {
        Key key = placements.remove(replica);
        if (key != null) {
            fetchers.get(key).unassign(replica);
            changed.add(key);
        }
    }

    /** Starts the fetchers that have new partitions, and closes those that have none left. */
    void fetch() {
        for (Key key : changed) {
            if (fetchers.get(key).isEmpty()) {
                fetchers.remove(key).close();
            } else {
                fetchers.get(key).pump();
            }
        }
        changed.clear();
    }

    void close() {
        closed = true;
        fetchers.values().forEach(ReplicaFetcher::close);
        fetchers.clear();
        placements.clear();
        changed.clear();
    }
}
