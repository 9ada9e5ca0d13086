package io.kagami.broker.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.KeptLogs.Seed;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.kept.KeptCalls.End;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.KeptRange.Tally;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Puts batches into a kept range: it finds one that they continue or begins one, copies what its log lacks, and has the leader commit it. A repeated
 * call, also on another node, finds the same range by its batches. Thread-safe.
 *
 * @param threads may block on the disk, the bucket and other nodes
 */
record RangeWriter(
        Cluster cluster, KeptStore store, Optional<OffloadedRanges> offloaded, InstantSource clock, Executor threads) {
    /** More than this begins a new range, which links segments instead of copying them. */
    private static final long GROWTH_BYTES_MAX = 64 << 20;

    /** A range stops growing at this part of its limits, because it expires whole, and each growth restarts its time. */
    private static final int GROWTH_DIVISOR = 7;

    private static final long GROWTH_MS_MIN = 60_000;

    /** Their pieces need not touch, because a tail has no aborted batches, and a purge can overtake the mirror. */
    private static final Set<Cause> SPARSE = Set.of(Cause.TAIL, Cause.PURGED, Cause.BEFORE_GAP);

    /** The offsets [fromOffset, toOffset) of a partition. */
    record Request(MirrorPartition origin, Purpose purpose, long fromOffset, long toOffset) {}

    /** Keeps offsets of a log that this node leads, with the markers of their transactions. Empty if they have no batch. */
    CompletableFuture<Optional<Salvaged>> keep(Partition log, Request wanted) {
        int epoch = log.leaderEpoch();
        LogView view = log.view();
        long endOffset =
                log.mode() == Partition.Mode.WRITABLE ? log.watermarks(view).high() : view.endOffset();
        Request request = new Request(
                wanted.origin(),
                wanted.purpose(),
                Math.max(wanted.fromOffset(), view.startOffset()),
                Math.min(wanted.toOffset(), endOffset));
        if (request.toOffset() <= request.fromOffset()) {
            return completedFuture(Optional.empty());
        }
        Batches batches = new Batches(
                offset -> Batches.readLog(view, offset, endOffset),
                request.toOffset(),
                endOffset,
                view.removals().endOffset());
        return CompletableFuture.supplyAsync(
                        () -> continued(
                                        request,
                                        batches,
                                        !view.isLocalFrom(request.fromOffset())
                                                || sizeOf(view, request) > GROWTH_BYTES_MAX)
                                .map(range -> fill(range, request, batches))
                                .orElseGet(() -> begin(log, request, batches, new Seed(epoch, request.toOffset()))),
                        threads)
                .thenCompose(kept -> kept);
    }

    private static long sizeOf(LogView view, Request request) {
        return NotLocalException.await(() -> view.sizeFrom(request.fromOffset()) - view.sizeFrom(request.toOffset()));
    }

    /** Keeps batches that are in no log of this cluster. */
    CompletableFuture<Optional<Salvaged>> keep(Request request, Batches batches, Optional<PinnedRange> pinned) {
        return CompletableFuture.supplyAsync(
                        () -> continued(request, batches, pinned.isPresent())
                                .filter(range -> range.pinned().equals(pinned))
                                .map(CompletableFuture::completedFuture)
                                .orElseGet(() ->
                                        create(Platform.current().randomUuid(), request, pinned, Optional.empty())),
                        threads)
                .thenCompose(range -> range)
                .thenCompose(range -> fill(range, request, batches));
    }

    /** Offloaded batches can be far larger than the disk, so a pin keeps them in the bucket. It is written after the range, which removes it. */
    private CompletableFuture<Optional<Salvaged>> begin(Partition log, Request request, Batches batches, Seed seed) {
        Uuid id = Platform.current().randomUuid();
        OffloadedRanges.Pin pin = offloaded
                .filter(bucket -> !log.view().isLocalFrom(request.fromOffset()))
                .flatMap(bucket -> bucket.plan(log, KeptLogs.nameOf(id), request.fromOffset(), request.toOffset()))
                .orElse(null);
        if (pin == null) {
            return create(id, request, Optional.empty(), Optional.of(seed))
                    .thenCompose(range -> fill(range, request, batches));
        }
        Batches withMarkers = new Batches(
                batches.reads(),
                Math.max(batches.copiedOffset(), markersEnd(pin, batches)),
                batches.logEndOffset(),
                batches.removedOffset());
        return create(id, request, Optional.of(pin.range()), Optional.of(seed))
                .thenCompose(range -> pin.write().get().thenCompose(written -> fill(range, request, withMarkers)));
    }

    /** The range's log does not know the transactions that are open at the pin's end. */
    private static long markersEnd(OffloadedRanges.Pin pin, Batches batches) {
        Deque<Long> open = new ArrayDeque<>(pin.openProducers());
        long offset = pin.range().toOffset();
        while (!open.isEmpty()) {
            ByteBuffer chunk = batches.read(offset);
            if (!chunk.hasRemaining()) {
                break;
            }
            for (BatchView batch : RecordBatches.of(chunk)) {
                if (batch.control()) {
                    open.remove(batch.producerId());
                }
                offset = batch.lastOffset() + 1;
            }
        }
        return offset;
    }

    /** The range has the replicas of its origin, and this node leads it if it is one of them. */
    CompletableFuture<KeptRange> create(Uuid id, Request request, Optional<PinnedRange> pinned, Optional<Seed> seed) {
        ClusterImage image = cluster.image();
        long from = request.fromOffset();
        KeptRange range = new KeptRange(
                KeptLogs.nameOf(id),
                request.origin(),
                request.purpose(),
                clock.millis(),
                from,
                from,
                false,
                pinned,
                new Tally(from, 0, 0));
        List<Integer> replicas = image.partition(KeptStore.idOf(request.origin())).stream()
                .map(PartitionImage::target)
                .flatMap(List::stream)
                .sorted(Comparator.comparing(node -> node != cluster.nodeId()))
                .toList();
        return cluster.createTopic(
                        KeptLogs.topicOf(range.name()),
                        id,
                        List.of(seed.map(Seed::leaderEpoch).orElse(0)),
                        KeptLogs.configs(
                                range,
                                image.topic(request.origin().topicId())
                                        .map(TopicImage::configs)
                                        .orElse(Map.of()),
                                seed),
                        null,
                        Uuid.ZERO_UUID,
                        replicas.isEmpty()
                                ? Placement.automatic(image.defaultReplicationFactor(ReplicationPolicy.UNSET))
                                : Placement.manual(List.of(replicas)))
                .toCompletableFuture()
                .thenApply(created -> range);
    }

    /** It blocks. */
    private Optional<KeptRange> continued(Request request, Batches batches, boolean large) {
        Map<Boolean, List<KeptRange>> covering = store.of(request.origin()).stream()
                .filter(range -> range.purpose().owner() == request.purpose().owner()
                        && range.fromOffset() <= request.fromOffset())
                .collect(Collectors.partitioningBy(range -> request.toOffset() <= range.toOffset()));
        Cause cause = request.purpose().cause();
        return Stream.concat(
                        covering.get(true).stream().filter(range -> standsFor(range, cause)),
                        covering.get(false).stream()
                                .filter(range -> range.cause() == cause
                                        && (request.fromOffset() <= range.toOffset() || SPARSE.contains(cause))
                                        && mayGrow(range, large)))
                .filter(range -> agrees(range, request, batches))
                .findFirst();
    }

    /**
     * After a crash, a purge is reviewed again, and its groups may have reset their offsets since. Another replica's file of the same batches has no
     * ledger entry.
     */
    private static boolean standsFor(KeptRange range, Cause cause) {
        return range.cause() == cause
                || (cause == Cause.PURGED && range.cause().isPurge())
                || (cause == Cause.UNRECORDED && !range.cause().endsByItself());
    }

    private boolean mayGrow(KeptRange range, boolean large) {
        Purpose purpose = range.purpose();
        if (range.isEmpty() || purpose.isOwned()) {
            // An earlier attempt may have ended before it has written its pin.
            return !range.isEmpty() || range.pinned().isEmpty();
        }
        long lifetimeMs = purpose.lifetimeMs() < 0 ? Purpose.PURGE_LIFETIME_MS_MAX : purpose.lifetimeMs();
        boolean old =
                Math.abs(clock.millis() - range.begunAtMs()) > Math.max(GROWTH_MS_MIN, lifetimeMs / GROWTH_DIVISOR);
        boolean full = purpose.bytesMax() >= 0 && range.tally().bytes() > purpose.bytesMax() / GROWTH_DIVISOR;
        return !large && !old && !full;
    }

    /** Whether the range's log has the same batches where the two overlap, and the others can follow them. Offsets alone prove nothing after a truncation. */
    private boolean agrees(KeptRange range, Request request, Batches batches) {
        String name = range.name();
        End end = store.atLeader(name, leader -> leader.end(name)).join();
        long comparedEnd = request.toOffset() <= range.toOffset() ? batches.copiedOffset() : Long.MAX_VALUE;
        long offset = Math.max(
                Math.max(request.fromOffset(), range.logFromOffset()),
                Math.min(comparedEnd, Math.min(end.endOffset(), batches.logEndOffset())) - 1);
        Deque<BatchView> kept = new ArrayDeque<>();
        for (ByteBuffer chunk = batches.read(offset); chunk.hasRemaining(); chunk = batches.read(offset)) {
            for (BatchView batch : RecordBatches.of(chunk)) {
                if (batch.baseOffset() >= end.endOffset() && batch.lastOffset() >= end.endOffset()) {
                    return batch.magic() < 2 || batch.leaderEpoch() >= end.lastEpoch();
                }
                while (!kept.isEmpty() && kept.peek().lastOffset() < batch.lastOffset()) {
                    kept.remove();
                }
                if (kept.isEmpty()) {
                    kept.addAll(RecordBatches.of(store.atLeader(name, leader -> leader.read(name, batch.lastOffset()))
                            .join()));
                }
                if (kept.isEmpty() || !kept.peek().bytes().equals(batch.bytes())) {
                    return false;
                }
                offset = batch.lastOffset() + 1;
                if (offset >= comparedEnd) {
                    return true;
                }
            }
        }
        return true;
    }

    private CompletableFuture<Optional<Salvaged>> fill(KeptRange range, Request request, Batches batches) {
        String name = range.name();
        return store.atLeader(name, leader -> leader.end(name))
                .thenAcceptAsync(end -> copy(range, request, batches, end), threads)
                .thenCompose(copied -> store.atLeader(
                        name,
                        leader -> leader.commit(
                                name, request.toOffset(), request.purpose().lifetimeMs())))
                .thenApply(committed -> store.find(name)
                        .filter(now -> now.toOffset() > request.fromOffset())
                        .map(now -> Salvaged.of(
                                new KeptId(name, request.fromOffset(), Math.min(request.toOffset(), now.toOffset())),
                                now.tally().bytes()
                                        - (range.toOffset() <= request.fromOffset()
                                                ? range.tally().bytes()
                                                : 0))));
    }

    /** It blocks. */
    private void copy(KeptRange range, Request request, Batches batches, End begun) {
        String name = range.name();
        long first = Math.max(request.fromOffset(), range.logFromOffset());
        End end = begun;
        while (true) {
            long offset = Math.max(first, end.endOffset());
            boolean awaitsMarker = end.stableOffset() < Math.min(end.endOffset(), request.toOffset());
            ByteBuffer next = offset < batches.copiedOffset()
                    ? below(batches.copiedOffset(), batches.read(offset))
                    : awaitsMarker ? throughMarker(batches.read(offset)) : ByteBuffer.allocate(0);
            if (!next.hasRemaining()) {
                return;
            }
            long expected = end.endOffset();
            end = store.atLeader(name, leader -> leader.append(name, expected, next, batches.removedOffset()))
                    .join();
        }
    }

    private static ByteBuffer below(long offset, ByteBuffer batches) {
        int end = 0;
        while (end < batches.limit() && firstOffset(batches, end) < offset) {
            end += BatchHeader.sizeInBytes(batches, end);
        }
        return batches.slice(0, end);
    }

    /** A compressed batch of the old formats tells only its last offset, so it may begin anywhere after its predecessor. */
    private static long firstOffset(ByteBuffer batches, int at) {
        return BatchHeader.magic(batches, at) < 2 && at == 0 ? 0 : BatchHeader.baseOffset(batches, at);
    }

    private static ByteBuffer throughMarker(ByteBuffer batches) {
        int end = 0;
        for (boolean found = false; !found && end < batches.limit(); end += BatchHeader.sizeInBytes(batches, end)) {
            found = BatchHeader.control(batches, end);
        }
        return batches.slice(0, end);
    }
}
