package io.kagami.broker.mirror.state;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.mirror.core.StateTable;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoredKeys;
import io.kagami.log.disk.Checkpoint;
import io.kagami.mirror.core.copy.LagClock;
import io.kagami.mirror.core.copy.LagSample;
import io.kagami.mirror.ports.LagStore;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Keeps a mirror's lag figures in the shard whose leader is its coordinator, so that a checkpoint takes one commit and no call. Thread-safe. */
record StoredLags(Cluster cluster, StateShards shards) implements LagStore {
    /** Composing on this stage turns the refusal of a shard into a failed stage. */
    private CompletionStage<Integer> shardOf(String mirror) {
        return CompletableFuture.completedFuture(mirror).thenApply(cluster.image()::coordinatorShardNumber);
    }

    @Override
    public CompletionStage<Checkpoint> loadLag(String mirror) {
        return shardOf(mirror).thenCompose(shard -> shards.readHere(shard, table -> read(table, mirror)));
    }

    private Checkpoint read(StateTable table, String mirror) {
        ClusterImage image = cluster.image();
        LagClock clock = table.lagClocks().getOrDefault(new StoreKey.OfLagClock(mirror), LagClock.INITIAL);
        Map<MirrorPartition, LagSample> samples = new HashMap<>();
        table.lags().forEach((key, sample) -> {
            if (key.mirror().equals(mirror) && StoredKeys.isCurrent(image, key)) {
                String topic = image.topic(key.topicId()).orElseThrow().name();
                samples.put(new MirrorPartition(mirror, topic, key.topicId(), key.partition()), sample);
            }
        });
        return new Checkpoint(clock, samples);
    }

    @Override
    public CompletionStage<?> putLag(String mirror, LagClock clock, Map<MirrorPartition, LagSample> samples) {
        return shardOf(mirror)
                .thenCompose(shard -> shards.writeHere(shard, batch -> {
                    batch.putLag(new StoreKey.OfLagClock(mirror), clock, rows(mirror, samples));
                    return null;
                }));
    }

    private Map<StoreKey.OfLag, LagSample> rows(String mirror, Map<MirrorPartition, LagSample> samples) {
        Map<StoreKey.OfLag, LagSample> rows = new HashMap<>();
        samples.forEach((id, sample) -> cluster.image()
                .topic(id.topicId())
                .filter(topic -> mirror.equals(topic.mirror()))
                .ifPresent(topic ->
                        rows.put(new StoreKey.OfLag(mirror, topic.id(), topic.incarnation(), id.partition()), sample)));
        return rows;
    }
}
