package io.kagami.broker.mirror.kept;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPrefixes;
import io.kagami.broker.bucket.format.PinnedLog;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogName;
import io.kagami.log.LogPrefix;
import io.kagami.log.RetainedSegments.Span;
import io.kagami.log.RetainedSegments.TailId;
import io.kagami.log.SalvageFile;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.records.PinnedRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Keeps offloaded records through a truncation or a deletion. They can be far larger than the disk, so a pin keeps their chunks in the bucket.
 * Only this class's threads wait for the bucket. Thread-safe.
 */
public final class OffloadedRanges implements AutoCloseable {
    private static final int DOWNLOAD_BYTES_MAX = 64 << 20;

    /** All partitions of a topic may be salvaged at once. */
    private static final int DOWNLOAD_ROOM_DIVISOR = 100;

    private static final int HANDOVER_THREADS = 4;

    private interface BucketCall<T> {
        T call() throws IOException;
    }

    private final ObjectStore store;
    private final Points points;
    private final Supplier<ClusterImage> images;
    private final LogDirectories logs;

    /** One thread, because two salvages of a range share their temporary file. */
    private final ExecutorService salvages = Platform.current().newPool("salvage-bucket", 1);

    private final ExecutorService handovers = Platform.current().newPool("retain-bucket", HANDOVER_THREADS);

    public OffloadedRanges(ObjectStore store, Supplier<ClusterImage> images, LogDirectories logs) {
        this.store = store;
        this.points = new Points(store);
        this.images = images;
        this.logs = logs;
    }

    private static PartitionId idOf(Partition replica) {
        return new PartitionId(replica.topicId(), replica.partition());
    }

    /** The offloaded chunks with which a range of the log begins. Unlike later ones, they are known to equal it. */
    private static Optional<BucketHead> chunksOf(BucketState bucket, Partition replica, long from, long to) {
        BucketHead head = bucket.head(idOf(replica));
        long start = Math.max(from, replica.view().startOffset());
        long end = Math.min(to, head.offloadedEnd());
        return head.startOffset() <= start && start < end && replica.settled()
                ? Optional.of(head.from(start).chunksBelow(end))
                : Optional.empty();
    }

    /** See {@link LogDirectories#salvageOffloaded}. */
    CompletableFuture<Optional<SalvageFile>> salvage(Partition replica, long from, long to) {
        return call(salvages, () -> logs.salvageOffloaded(new LogName(replica.topic(), replica.partition()), from, to));
    }

    /**
     * The offloaded batches with which a range begins.
     *
     * @param openProducers those whose transactions continue after the batches
     * @param write makes the bucket keep them
     */
    record Pin(PinnedRange range, List<Long> openProducers, Supplier<CompletableFuture<Void>> write) {}

    /** Empty if the batches are few enough to be downloaded. It blocks on the bucket, and writes nothing. */
    Optional<Pin> plan(Partition replica, String range, long from, long to) {
        BucketState bucket = images.get().bucket();
        BucketHead head = chunksOf(bucket, replica, from, to).orElse(null);
        if (head == null
                || head.chunks().sizeInBytes() <= downloadBytesMax(new LogName(replica.topic(), replica.partition()))) {
            return Optional.empty();
        }
        String pin = Points.keptPinName(range);
        try {
            LogPrefix prefix = ChunkPrefixes.prefix(
                            new BucketReader(store), idOf(replica), head, head.startOffset(), head.endOffset())
                    .orElse(null);
            return prefix == null
                    ? Optional.empty()
                    : Optional.of(new Pin(
                            new PinnedRange(
                                    pin,
                                    head.startOffset(),
                                    prefix.range().endOffset(),
                                    prefix.range().sizeInBytes()),
                            prefix.openProducers(),
                            () -> call(handovers, () -> {
                                points.pinHeads(pin, bucket, Map.of(idOf(replica), head));
                                return null;
                            })));
        } catch (IOException e) {
            throw unavailable(e);
        }
    }

    private static Refused unavailable(IOException cause) {
        return new Refused(
                Errors.KAFKA_STORAGE_ERROR.code(),
                "the offloaded records cannot be kept or read in the bucket: " + cause.getMessage());
    }

    /** A copy outlasts the bucket. A frozen cluster pins only what it must, because its keys may be read-only. */
    private long downloadBytesMax(LogName log) {
        long room = logs.get(log).map(open -> open.space().room()).orElse(0L);
        int share = (int) Math.min(Integer.MAX_VALUE, room / DOWNLOAD_ROOM_DIVISOR);
        return Freeze.isFrozen(images.get()) ? room / 2 : Math.min(DOWNLOAD_BYTES_MAX, share);
    }

    /** The name that releases up to 0.10.0 have given to a handover's pin. */
    private static String pinName(TailId key, Span span) {
        String identity = List.of(key.topicId(), key.partition(), key.id(), span.from(), span.to())
                .toString();
        return Points.keptPinName("handover-" + UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8)));
    }

    /** The buffer is empty if no batch of the span ends at or above the offset. */
    CompletableFuture<ByteBuffer> read(TailId key, Span span, long offset) {
        return read(new PinnedRange(pinName(key, span), span.from(), span.to(), 0), offset);
    }

    /** The buffer is empty if no batch of the range ends at or above the offset. */
    CompletableFuture<ByteBuffer> read(PinnedRange range, long offset) {
        return call(handovers, () -> {
            PinnedLog log = new PinnedLog(store, range.pin());
            return log.first(Math.max(offset, log.startOffset()), range.toOffset());
        });
    }

    /** Releases the pin of a handover. */
    CompletableFuture<Void> release(TailId key, Span span) {
        return release(pinName(key, span));
    }

    /** A pin under another prefix stays, because this cluster may be a copy of the one that needs it. So does a user's pin. */
    CompletableFuture<Void> release(String name) {
        return call(handovers, () -> {
            store.delete(points.pinsNamed(name).stream()
                    .filter(pin -> Points.isKept(name)
                            && pin.point().prefix().equals(images.get().bucket().prefix()))
                    .map(Points.Pin::path)
                    .toList());
            return null;
        });
    }

    private static <T> CompletableFuture<T> call(ExecutorService threads, BucketCall<T> work) {
        return Flow.attempt(() -> CompletableFuture.supplyAsync(
                () -> {
                    try {
                        if (threads.isShutdown()) {
                            throw new IOException("the broker is shutting down");
                        }
                        return work.call();
                    } catch (IOException e) {
                        throw unavailable(e);
                    }
                },
                threads));
    }

    /** Does not interrupt, because that would close a segment's file. */
    @Override
    public void close() {
        salvages.shutdown();
        handovers.shutdown();
    }
}
