package io.kagami.broker.tools.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.collect.StoredHistory;
import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.MirrorSecurityConfig;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterRecord.ClusterIdSet;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** Stores the objects of a cluster that never ran, so that a test decides what each point has. */
final class HandmadeBackup {
    static final long START_MS = Instant.parse("2024-01-01T00:00:00Z").toEpochMilli();

    final Map<PartitionId, BucketHead> heads = new HashMap<>();
    final Map<PartitionId, String> behind = new HashMap<>();
    final Map<String, String> settings = new HashMap<>();
    long nowMs = START_MS;

    private final ObjectStore store;
    private final String prefix;
    private final MirrorCredentials keys;
    private final Map<PartitionId, Long> ends = new HashMap<>();
    private final Set<PartitionId> packed = new HashSet<>();
    private ObjectBuilder pack = new ObjectBuilder();
    private ClusterState state = ClusterState.EMPTY;
    private long round = 1;

    HandmadeBackup(ObjectStore store, String clusterId, Path keyFile) {
        this.store = store;
        this.prefix = clusterId + ".00000000";
        this.keys = new MirrorSecurityConfig(keyFile, List.of(), List.of(), List.of(), List.of(), List.of())
                .credentials(MirrorCredentials.Membership.SINGLE_NODE);
        apply(new ClusterIdSet(clusterId));
    }

    void apply(ClusterRecord record) {
        ClusterState.Applied applied = state.apply(state.index() + 1, record);
        assertThat(applied.refusal()).isEmpty();
        state = applied.state();
    }

    PartitionId topic(String name) {
        PartitionId id = new PartitionId(new Uuid(7, state.index()), 0);
        apply(new TopicCreated(name, id.topicId(), List.of(0), Map.of(), null, Uuid.ZERO_UUID, List.of()));
        heads.put(id, BucketHead.NONE);
        return id;
    }

    static ByteBuffer batch(int records, int valueBytes) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        IntStream.range(0, records).forEach(i -> batch.append(START_MS, null, new byte[valueBytes]));
        return batch.build();
    }

    /** Adds the batches to the next pack, each as an extent. */
    void append(PartitionId id, ByteBuffer... batches) {
        add(pack, id, batches);
        packed.add(id);
    }

    private void add(ObjectBuilder object, PartitionId id, ByteBuffer... batches) {
        for (ByteBuffer batch : batches) {
            long start = ends.getOrDefault(id, 0L);
            BatchHeader.stampBaseOffset(batch, 0, start);
            BatchHeader.stampLeaderEpoch(batch, 0, 0);
            ends.put(id, BatchHeader.lastOffset(batch, 0) + 1);
            object.add(id, start, ends.get(id), batch, heads.get(id).tail());
        }
    }

    /** Returns the key of the pack. */
    String pack() throws BucketException {
        ObjectRef stored = pack.store(store, ObjectBuilder.newKey(prefix, round));
        packed.forEach(id -> setHead(id, heads.get(id).chunks(), Optional.of(stored)));
        packed.clear();
        pack = new ObjectBuilder();
        return stored.key().path();
    }

    /** Stores the end of the log from this offset on, and returns the key of the chunk. */
    String chunk(PartitionId id, long from, ByteBuffer... batches) throws BucketException {
        ObjectBuilder object = new ObjectBuilder();
        ends.put(id, from);
        add(object, id, batches);
        ChunkRef chunk = StoredHistory.storeChunk(object, store, ObjectBuilder.newKey(prefix, round));
        setHead(id, ChunkPages.with(store, heads.get(id).chunks(), List.of(chunk), prefix, round), Optional.empty());
        return chunk.object().key().path();
    }

    private void setHead(PartitionId id, ChunkList chunks, Optional<ObjectRef> tail) {
        heads.put(
                id,
                new BucketHead(
                        round, heads.get(id).generation(), 0, ends.get(id), chunks, tail, 0, BucketHead.Facts.NONE));
    }

    /** Ends a round, 30 seconds before the next. */
    Point point() throws BucketException {
        if (!packed.isEmpty()) {
            pack();
        }
        PointState.Sealed sealed = PointState.seal(state, keys);
        Point point = new Point(
                new PointKey(prefix, round++, nowMs, 1, behind.isEmpty()),
                0,
                Map.copyOf(heads),
                Map.copyOf(behind),
                sealed.metadata(),
                sealed.secrets(),
                Map.copyOf(settings));
        point.store(store, point.key().path());
        nowMs += 30_000;
        return point;
    }
}
