package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.BackupSource;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * Proves that objects can be the only copy. A new chunk is read back as part of its upload. An older one may come from another log, so it is also
 * compared with this one.
 */
record ReadBack(ObjectStore store, Lanes lanes) {
    private static final int SCAN_BYTES = 256 << 10;

    /** The batches of a range. The size is -1 if they are lost. */
    private record Digest(long endOffset, long sizeInBytes, long checksum) {}

    /** Verifies the directory and all batches. It blocks, and overwrites the arena. */
    ChunkRef chunk(PartitionId partition, ChunkRef chunk, Arena arena) throws BucketException {
        read(partition, chunk, arena, batches -> {});
        return chunk;
    }

    private void read(PartitionId partition, ChunkRef chunk, Arena arena, Consumer<ByteBuffer> sink)
            throws BucketException {
        List<BucketReader.Piece> pieces = new BucketReader(store)
                .pieces(partition, chunk).stream()
                        .filter(piece -> piece.extent().sizeInBytes() > 0)
                        .toList();
        arena.clear();
        if (!pieces.isEmpty()) {
            int[] lengths = pieces.stream()
                    .mapToInt(piece -> piece.extent().sizeInBytes())
                    .toArray();
            ByteBuffer buffer = arena.take(IntStream.of(lengths).max().orElseThrow());
            store.readEach(
                    chunk.object().key().path(),
                    pieces.get(0).extent().position(),
                    lengths,
                    () -> buffer,
                    (index, bytes) -> sink.accept(pieces.get(index).batchesIn(bytes)));
        }
    }

    /** Verifies the index pages that a list has gained. It blocks. */
    static void pages(ObjectStore store, ChunkList before, ChunkList after) throws BucketException {
        Set<ObjectKey> known =
                before.pages().stream().flatMap(page -> page.copies().stream()).collect(Collectors.toSet());
        for (ChunkList.Page page : after.pages()) {
            for (ObjectKey copy : page.copies()) {
                if (!known.contains(copy)) {
                    ChunkPages.readCopy(store, copy);
                }
            }
        }
    }

    /** Compares the log's older chunks in order. After a failure, it continues in the next round. On the uploader's loop. */
    void compare(LedLog log) {
        if (!log.offloads || log.comparing || log.copy == null || log.compareFailure != null || !log.isCurrent()) {
            return;
        }
        OffsetRanges unverified = log.copy.unverified();
        if (!unverified.any()) {
            return;
        }
        log.comparing = true;
        BackupSource source = log.source;
        BucketHead head = log.copy.base();
        long from = unverified.first();
        lanes.submit(source.disk(), false, lane -> lane.call(() -> stored(source.id(), head, from, lane.arena())))
                .thenCompose(stored -> lanes.submit(
                                source.disk(),
                                false,
                                lane -> lane.read(
                                        () -> RangeRead.onView(source, view -> local(view, from, stored.endOffset))))
                        .thenAccept(local -> log.copy.onCompared(from, stored.endOffset, local.equals(stored))))
                .whenComplete((nothing, failure) -> {
                    log.comparing = false;
                    log.compareFailure = failure;
                    if (failure == null) {
                        compare(log);
                    }
                });
    }

    /** The chunk that has the offset, from there on. */
    private Digest stored(PartitionId partition, BucketHead head, long from, Arena arena) throws BucketException {
        ChunkList rest = head.chunks().within(from, Long.MAX_VALUE);
        long end = rest.pages().isEmpty() ? from : rest.pages().get(0).endOffset();
        try {
            ChunkRef chunk = (rest.pages().isEmpty()
                            ? rest.recent()
                            : ChunkPages.read(store, rest.pages().get(0)))
                    .get(0);
            end = chunk.endOffset();
            Sum sum = new Sum(end);
            read(partition, chunk, arena, sum::add);
            return sum.digest();
        } catch (BucketException e) {
            return new Digest(BucketReader.Loss.of(from, end, e).endOffset(), -1, 0);
        }
    }

    private static Digest local(LogView view, long from, long to) throws IOException {
        if (from < view.localStartOffset() || to > view.endOffset()) {
            throw new LogChanged("records were deleted or truncated");
        }
        Sum sum = new Sum(to);
        new LogReader(view, LogReader.Check.ALL, SCAN_BYTES).scan(from, to, batches -> {
            sum.add(batches);
            return true;
        });
        return sum.digest();
    }

    private static final class Sum {
        private final CRC32C crc = new CRC32C();
        private final long endOffset;
        private long bytes;

        Sum(long endOffset) {
            this.endOffset = endOffset;
        }

        void add(ByteBuffer batches) {
            bytes += batches.remaining();
            crc.update(batches);
        }

        Digest digest() {
            return new Digest(endOffset, bytes, crc.getValue());
        }
    }
}
