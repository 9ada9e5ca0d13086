package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.format.ChunkSummary;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.core.EpochHistory;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Writes the objects and points of a cluster with one partition. Each offset has a batch of its own. */
public final class StoredHistory {
    public static final long INTERVAL_MS = 30_000;
    public static final PartitionId PARTITION = new PartitionId(new Uuid(1, 2), 0);

    public long timeMs = 1_700_000_000_000L;
    public BucketHead head = BucketHead.NONE;
    public ClusterState state = ClusterState.EMPTY;
    /** Of the records that it stores. */
    public long timestampMs = 1;

    /** The heads of further topics in its points. */
    public final Map<PartitionId, BucketHead> others = new HashMap<>();

    long round = 1;
    private final ObjectStore store;
    private final String prefix;

    public StoredHistory(ObjectStore store, String prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    /** The cluster that a recovery makes of this one's point. It inherits all chunks under its pin, and has no point yet. */
    public StoredHistory recover(PointKey key, String heirPrefix) throws BucketException {
        Points points = new Points(store);
        Point point = points.read(key);
        points.pin(Points.inheritedPinName(heirPrefix), point);
        StoredHistory heir = new StoredHistory(store, heirPrefix);
        heir.state = state;
        heir.round = round + 10_000;
        heir.head = point.head(PARTITION).chunksBelow(point.head(PARTITION).chunkedEnd());
        heir.offload();
        return heir;
    }

    /** Makes the chunks the only copy, until the head changes again. */
    public void offload() {
        head = head.withOffloadedEnd(head.chunkedEnd());
    }

    private ObjectBuilder batches(long from, long to, Optional<ObjectRef> previous) {
        ObjectBuilder builder = new ObjectBuilder();
        for (long offset = from; offset < to; offset++) {
            builder.add(
                    PARTITION,
                    offset,
                    offset + 1,
                    MemoryRecords.withRecords(offset, Compression.NONE, new SimpleRecord(timestampMs, new byte[20]))
                            .buffer(),
                    previous);
        }
        return builder;
    }

    /** Stores a chunk that no producer or epoch precedes. */
    public static ChunkRef storeChunk(ObjectBuilder object, ObjectStore store, ObjectKey key) throws BucketException {
        return object.storeChunk(
                store,
                key,
                object.summary(EpochHistory.EMPTY, ChunkSummary.noProducers()).build());
    }

    private void set(long start, long end, ChunkList chunks, Optional<ObjectRef> tail) {
        head = new BucketHead(round, head.generation(), start, end, chunks, tail, 0, BucketHead.Facts.NONE);
    }

    /** Appends one offset, and returns the key of its pack. */
    public String pack() throws BucketException {
        ObjectRef pack = batches(head.endOffset(), head.endOffset() + 1, head.tail())
                .store(store, ObjectBuilder.newKey(prefix, round));
        set(head.startOffset(), head.endOffset() + 1, head.chunks(), Optional.of(pack));
        return pack.key().path();
    }

    public String chunk(long from, long to) throws BucketException {
        ChunkRef chunk = storeChunk(batches(from, to, Optional.empty()), store, ObjectBuilder.newKey(prefix, round));
        set(
                head.startOffset(),
                Math.max(to, head.endOffset()),
                ChunkPages.with(store, head.chunks(), List.of(chunk), prefix, round),
                head.tail());
        return chunk.object().key().path();
    }

    public PointKey point(boolean complete) throws BucketException {
        timeMs += INTERVAL_MS;
        PointKey key = new PointKey(prefix, round, timeMs, 7, complete);
        Map<PartitionId, BucketHead> heads = new HashMap<>(others);
        heads.put(PARTITION, head);
        new Point(
                        key,
                        round++,
                        heads,
                        Map.of(),
                        ByteBuffer.wrap(ClusterSnapshot.encode(state)),
                        ByteBuffer.allocate(0),
                        Map.of())
                .store(store, key.path());
        return key;
    }

    /** The rounds of a log that retains 40 offsets, and has pages, chunks and a tail. Returns the last point. */
    public PointKey run(int rounds, boolean complete) throws BucketException {
        PointKey last = null;
        for (int i = 0; i < rounds; i++) {
            if (head.endOffset() - head.chunkedEnd() >= 3) {
                chunk(head.chunkedEnd(), head.endOffset());
            }
            pack();
            set(Math.max(0, head.endOffset() - 40), head.endOffset(), head.chunks(), head.tail());
            last = point(complete);
        }
        return last;
    }
}
