package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ChunkDigest;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.EpochHistory;
import io.kagami.protocol.platform.Platform;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Assembles a pack or a chunk without copying its batches. */
public final class ObjectBuilder {
    /** An extent is larger only if its one batch is. */
    public static final int EXTENT_BYTES = 4 << 20;

    private final Map<PartitionId, Directory.Entry> entries = new LinkedHashMap<>();
    private final List<ByteBuffer> parts = new ArrayList<>();
    private int sizeInBytes;

    /**
     * Adds an extent, which must continue the partition's earlier ones. The buffer is in use until {@link #store} returns.
     *
     * @param previous see {@link Directory.Entry}; that of the partition's first extent counts
     */
    public void add(
            PartitionId partition, long startOffset, long endOffset, ByteBuffer batches, Optional<ObjectRef> previous) {
        long maxTimestampMs = -1;
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            maxTimestampMs = Math.max(maxTimestampMs, BatchHeader.maxTimestamp(batches, at));
        }
        entries.computeIfAbsent(partition, any -> new Directory.Entry(new ArrayList<>(), previous))
                .extents()
                .add(new Directory.Extent(
                        startOffset,
                        endOffset,
                        maxTimestampMs,
                        sizeInBytes,
                        batches.remaining(),
                        Directory.Extent.checksumOf(batches)));
        parts.add(batches);
        sizeInBytes = Math.addExact(sizeInBytes, batches.remaining());
    }

    public static ObjectKey newKey(String prefix, long round) {
        return new ObjectKey(prefix, round, Platform.current().randomUuid().getLeastSignificantBits());
    }

    public ObjectRef store(ObjectStore store, ObjectKey key) throws BucketException {
        return store(store, key, Optional.empty());
    }

    private ObjectRef store(ObjectStore store, ObjectKey key, Optional<ChunkSummary> summary) throws BucketException {
        ByteBuffer directory = Envelope.wrap(key.path(), new Directory(entries, summary)::write);
        store.put(
                key.path(), Stream.concat(parts.stream(), Stream.of(directory)).toList());
        return new ObjectRef(key, sizeInBytes, directory.remaining());
    }

    /** Summarizes the extents of a single partition, given the log's epochs and its producers before them. */
    public ChunkSummary.Builder summary(EpochHistory epochs, ByteBuffer producers) {
        Directory.Entry only = entries.values().iterator().next();
        ChunkSummary.Builder summary = new ChunkSummary.Builder(epochs.truncateFromEnd(only.startOffset()), producers);
        parts.forEach(summary::add);
        summary.expireProducers(
                Math.min(only.maxTimestampMs(), Platform.current().wallClock().millis()));
        return summary;
    }

    /** Stores the extents of a single partition. */
    public ChunkRef storeChunk(ObjectStore store, ObjectKey key, ChunkSummary summary) throws BucketException {
        Directory.Entry only = entries.values().iterator().next();
        return new ChunkRef(
                store(store, key, Optional.of(summary)),
                only.startOffset(),
                only.endOffset(),
                only.maxTimestampMs(),
                summary.abortedFrom(),
                ChunkDigest.of(only.startOffset(), only.endOffset(), parts));
    }
}
