package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.format.ChunkSummary;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.EpochHistory;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;

/** One partition's chunks in a bucket that records its requests. */
final class StoredLog {
    static final PartitionId ID = new PartitionId(new Uuid(1, 1), 0);

    interface Hook {
        void before(String key) throws BucketException;
    }

    final List<String> requests = new CopyOnWriteArrayList<>();
    final List<ChunkRef> chunks = new ArrayList<>();
    final MemoryStore bucket = new MemoryStore();
    volatile Hook hook = key -> {};
    volatile BucketHead head = BucketHead.NONE;

    final ObjectStore store = new MemoryStore() {
        @Override
        public ByteBuffer get(String key) throws BucketException {
            requests.add(key);
            hook.before(key);
            return bucket.get(key);
        }
    };

    private ChunkSummary summary = new ChunkSummary.Builder(EpochHistory.EMPTY, ChunkSummary.noProducers()).build();

    static ByteBuffer batch(long offset, long timestampMs, int valueBytes) {
        return new BatchBuilder(Codec.NONE)
                .baseOffset(offset)
                .leaderEpoch(0)
                .append(timestampMs, null, new byte[valueBytes])
                .build();
    }

    /** Batches of one record each, whose timestamps are their offsets. */
    static StoredLog of(int chunks, int extentsPerChunk, int batchesPerExtent, int valueBytes) throws BucketException {
        StoredLog log = new StoredLog();
        for (int chunk = 0; chunk < chunks; chunk++) {
            long start = log.head.endOffset();
            long end = start + (long) extentsPerChunk * batchesPerExtent;
            log.addChunk(
                    LongStream.range(start, end)
                            .mapToObj(offset -> batch(offset, offset, valueBytes))
                            .toList(),
                    end,
                    batchesPerExtent);
        }
        return log;
    }

    /** Takes those batches that continue the head up to the offset. Extents may be empty, and end within a gap. */
    void addChunk(List<ByteBuffer> batches, long endOffset, int offsetsPerExtent) throws BucketException {
        ObjectBuilder object = new ObjectBuilder();
        for (long from = head.endOffset(); from < endOffset; from += offsetsPerExtent) {
            long to = Math.min(endOffset, from + offsetsPerExtent);
            object.add(ID, from, to, join(within(batches, from, to)), Optional.empty());
        }
        summary = object.summary(summary.epochs(), summary.producersAfter()).build();
        put(object.storeChunk(bucket, ObjectBuilder.newKey("c", 1), summary));
    }

    void put(ChunkRef chunk) throws BucketException {
        chunks.add(chunk);
        ChunkList list = ChunkPages.with(bucket, head.chunks(), List.of(chunk), "c", 1);
        head = new BucketHead(1, 1, 0, list.endOffset(), list, Optional.empty(), 0, BucketHead.Facts.NONE);
    }

    String key(int chunk) {
        return chunks.get(chunk).object().key().path();
    }

    static List<ByteBuffer> within(List<ByteBuffer> batches, long from, long to) {
        return batches.stream()
                .filter(batch -> BatchHeader.lastOffset(batch, 0) >= from && BatchHeader.lastOffset(batch, 0) < to)
                .toList();
    }

    static ByteBuffer join(List<ByteBuffer> batches) {
        ByteBuffer all = ByteBuffer.allocate(
                batches.stream().mapToInt(ByteBuffer::remaining).sum());
        batches.forEach(batch -> all.put(batch.duplicate()));
        return all.flip();
    }
}
