package io.kagami.broker.replication;

import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.replication.ReplicaFetcher.Assignment;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/** Keeps {@code num.replica.fetchers} fetchers for each broker that leads a local follower. Used by one thread. */
final class ReplicaFetchers {
    private record Key(int leader, int index) {}

    private final FetcherContext context;
    private final Map<Key, ReplicaFetcher> fetchers = new HashMap<>();

    ReplicaFetchers(FetcherContext context) {
        this.context = context;
    }

    void follow(Collection<Replica> replicas) {
        Map<Key, Map<PartitionId, Assignment>> wanted = new HashMap<>();
        for (Replica replica : replicas) {
            PartitionImage image = replica.role().image();
            if (image.leader() != PartitionImage.NO_LEADER
                    && image.leader() != context.self()
                    && image.settled(context.self())) {
                int index = Math.floorMod(
                        31 * replica.topic().hashCode() + replica.partition(),
                        context.config().fetchers());
                wanted.computeIfAbsent(new Key(image.leader(), index), key -> new HashMap<>())
                        .put(replica.id(), new Assignment(replica, image.leaderEpoch()));
            }
        }
        fetchers.forEach((key, fetcher) -> {
            if (!wanted.containsKey(key)) {
                fetcher.close();
            }
        });
        fetchers.keySet().retainAll(wanted.keySet());
        wanted.forEach(
                (key, assignments) -> fetchers.computeIfAbsent(key, any -> new ReplicaFetcher(key.leader(), context))
                        .assign(assignments));
    }
}
