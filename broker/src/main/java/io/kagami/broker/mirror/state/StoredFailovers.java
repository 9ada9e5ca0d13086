package io.kagami.broker.mirror.state;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.mirror.ports.FailoverStore;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Keeps a mirror's {@link FailoverStore} in the shard whose leader is its coordinator, so that a write is one batch. Thread-safe. */
record StoredFailovers(Cluster cluster, StateShards shards) implements FailoverStore {
    /** Composing on this stage turns the refusal of a shard into a failed stage. */
    private CompletionStage<Integer> shardOf(String mirror) {
        return CompletableFuture.completedFuture(mirror).thenApply(cluster.image()::coordinatorShardNumber);
    }

    @Override
    public CompletionStage<Map<String, ByteBuffer>> load(String mirror, Table table) {
        return shardOf(mirror)
                .thenCompose(shard -> shards.readHere(shard, stored -> {
                    Map<String, ByteBuffer> rows = FailoverStore.newRows();
                    stored.failoverRows(mirror, table.code())
                            .forEach(row -> rows.put(row.getKey().name(), row.getValue()));
                    return rows;
                }));
    }

    @Override
    public CompletionStage<Void> write(String mirror, Table table, Map<String, ByteBuffer> rows) {
        return shardOf(mirror)
                .thenCompose(shard -> shards.writeHere(shard, batch -> {
                    rows.forEach(
                            (name, value) -> batch.put(new StoreKey.OfFailover(mirror, table.code(), name), value));
                    return null;
                }));
    }
}
