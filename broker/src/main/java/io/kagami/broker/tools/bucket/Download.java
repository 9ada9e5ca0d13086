package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.BucketReader.Loss;
import io.kagami.broker.bucket.format.BucketReader.Piece;
import io.kagami.broker.bucket.format.Directory;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.format.Substitutes;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Reads the logs of a point: all chunks, and then each pack once for all its partitions. Requests run in parallel, also for one partition, and
 * each partition's batches are delivered in order. One thread calls it.
 */
final class Download implements AutoCloseable {
    private static final int REQUESTS = 16;
    private static final int WRITERS = 4;

    /** Two requests cover a chunk, although its extents differ in size. */
    private static final int REQUEST_BYTES = 9 << 20;

    private static final long BUFFERED_BYTES = 96 << 20;

    /** Reading this many unneeded bytes is cheaper than another request. */
    private static final int GAP_BYTES = 256 << 10;

    private static final long CLOSE_MS = 60_000;

    /** The calls for one partition do not overlap. */
    interface Target {
        /** The buffer must not be kept. */
        void onBatches(PartitionId partition, ByteBuffer batches);

        /** No point has these offsets. */
        void onLoss(PartitionId partition, Loss loss);
    }

    /** Has either a piece or a loss. */
    private record Part(PartitionId partition, Piece piece, Loss loss) {}

    /** The offsets of a partition that lie in one pack and its predecessors. */
    private record Tail(PartitionId partition, long startOffset, long endOffset) {}

    private record Request(ByteBuffer buffer, CompletableFuture<?> delivered) {}

    interface Lookup<K, V> {
        V of(K key) throws IOException;
    }

    private interface Step<T> {
        T run() throws IOException;
    }

    private final ExecutorService readers = Platform.current().newPool("bucket-read", REQUESTS);
    private final ExecutorService writers = Platform.current().newPool("bucket-write", WRITERS);
    private final ObjectStore store;
    private final Point point;
    private final BucketReader reader;
    private final Substitutes substitutes;

    /** Each yields the parts in one object. They are in an order in which every partition's offsets ascend. */
    private final List<Step<List<Part>>> steps = new ArrayList<>();

    private final Map<PartitionId, Long> sizes = new HashMap<>();

    Download(ObjectStore store, Point point) {
        this.store = store;
        this.point = point;
        this.reader = new BucketReader(store);
        this.substitutes = new Substitutes(new Points(store), reader, point);
    }

    /**
     * Reads the index pages and the directories of the packs, and returns the bytes to download of each log. It replaces an earlier plan.
     *
     * @param from the offset below which a log's chunks are left out
     */
    Map<PartitionId, Long> plan(List<PartitionId> partitions, ToLongFunction<PartitionId> from) throws IOException {
        steps.clear();
        map(partitions, id -> chunksOf(id, from.applyAsLong(id))).values().forEach(steps::addAll);
        partitions.forEach(id -> sizes.put(
                id,
                point.head(id)
                        .chunks()
                        .within(from.applyAsLong(id), Long.MAX_VALUE)
                        .sizeInBytes()));
        planPacks(partitions);
        return sizes;
    }

    private List<Step<List<Part>>> chunksOf(PartitionId id, long from) throws BucketException {
        BucketHead head = point.head(id);
        BucketReader.Layout layout = reader.layout(id, head, from, head.chunkedEnd());
        SortedMap<Long, Step<List<Part>>> byOffset = new TreeMap<>();
        layout.runs().forEach(run -> byOffset.put(run.startOffset(), () -> partsOf(id, run)));
        layout.losses().forEach(loss -> byOffset.put(loss.startOffset(), () -> List.of(new Part(id, null, loss))));
        return List.copyOf(byOffset.values());
    }

    private List<Part> partsOf(PartitionId id, ChunkRef run) throws BucketException {
        try {
            return reader.pieces(id, run).stream()
                    .map(piece -> new Part(id, piece, null))
                    .toList();
        } catch (BucketException e) {
            return List.of(new Part(id, null, Loss.of(run.startOffset(), run.endOffset(), e)));
        }
    }

    /** Follows all tails together, a round at a time, because the directories of a large cluster exceed any cache. */
    private void planPacks(List<PartitionId> partitions) throws IOException {
        NavigableMap<Long, Map<ObjectRef, List<Tail>>> byRound = new TreeMap<>();
        Deque<List<Part>> packs = new ArrayDeque<>();
        BiConsumer<Optional<ObjectRef>, Tail> follow = (pack, tail) -> {
            if (tail.startOffset < tail.endOffset) {
                pack.ifPresentOrElse(
                        next -> byRound.computeIfAbsent(next.key().round(), any -> new LinkedHashMap<>())
                                .computeIfAbsent(next, any -> new ArrayList<>())
                                .add(tail),
                        () -> packs.addFirst(List.of(new Part(
                                tail.partition,
                                null,
                                new Loss(tail.startOffset, tail.endOffset, BucketReader.brokenTail())))));
            }
        };
        for (PartitionId id : partitions) {
            BucketHead head = point.head(id);
            follow.accept(head.tail(), new Tail(id, head.chunkedEnd(), head.endOffset()));
        }
        while (!byRound.isEmpty()) {
            Map<ObjectRef, List<Tail>> round = byRound.pollLastEntry().getValue();
            Map<ObjectRef, CompletableFuture<Directory>> directories = new HashMap<>();
            round.keySet().forEach(pack -> directories.put(pack, async(() -> reader.directory(pack))));
            for (ObjectRef pack : round.keySet()) {
                List<Part> parts = new ArrayList<>();
                packs.addFirst(parts);
                for (Tail tail : round.get(pack)) {
                    try {
                        await(directories.get(pack));
                        Directory.Entry entry = reader.entry(pack, tail.partition);
                        long start = Math.min(tail.endOffset, Math.max(tail.startOffset, entry.startOffset()));
                        parts.addAll(
                                start < tail.endOffset
                                        ? partsOf(tail.partition, new ChunkRef(pack, start, tail.endOffset, -1))
                                        : List.of());
                        follow.accept(entry.previous(), new Tail(tail.partition, tail.startOffset, start));
                    } catch (BucketException e) {
                        parts.add(new Part(tail.partition, null, Loss.of(tail.startOffset, tail.endOffset, e)));
                    }
                }
            }
        }
        for (List<Part> parts : packs) {
            parts.forEach(part -> sizes.merge(part.partition, (long) end(part) - position(part), Long::sum));
            parts.sort(Comparator.comparingInt(Download::position));
            steps.add(() -> parts);
        }
    }

    private static int position(Part part) {
        return part.piece == null ? 0 : part.piece.extent().position();
    }

    private static int end(Part part) {
        return part.piece == null ? 0 : position(part) + part.piece.extent().sizeInBytes();
    }

    /** Returns when all planned batches are delivered. After a failure, deliveries continue until {@link #close} returns. */
    void run(Target target) throws IOException {
        Transfer transfer = new Transfer(target);
        Deque<CompletableFuture<List<Part>>> ahead = new ArrayDeque<>();
        for (Iterator<Step<List<Part>>> next = steps.iterator(); next.hasNext() || !ahead.isEmpty(); ) {
            while (next.hasNext() && ahead.size() < REQUESTS) {
                ahead.add(async(next.next()));
            }
            List<Part> parts = await(ahead.remove());
            int first = 0;
            for (int i = 1; i <= parts.size(); i++) {
                if (i == parts.size()
                        || position(parts.get(i)) - end(parts.get(i - 1)) > GAP_BYTES
                        || end(parts.get(i)) - position(parts.get(first)) > REQUEST_BYTES) {
                    transfer.request(parts.subList(first, i));
                    first = i;
                }
            }
        }
        while (!transfer.inFlight.isEmpty()) {
            transfer.awaitOldest();
        }
    }

    private final class Transfer {
        private final Target target;
        private final Deque<Request> inFlight = new ArrayDeque<>();
        private final Map<PartitionId, CompletableFuture<?>> lastDelivery = new HashMap<>();
        private long bufferedBytes;

        Transfer(Target target) {
            this.target = target;
        }

        void request(List<Part> parts) throws IOException {
            int base = position(parts.get(0));
            Part last = Collections.max(parts, Comparator.comparingInt(Download::end));
            ByteBuffer buffer = buffer(end(last) - base);
            CompletableFuture<?> read = async(() -> {
                if (buffer.hasRemaining()) {
                    store.read(last.piece.object().key().path(), base, buffer);
                }
                return null;
            });
            List<CompletableFuture<?>> deliveries = new ArrayList<>();
            for (Part part : parts) {
                CompletableFuture<?> before =
                        lastDelivery.getOrDefault(part.partition, CompletableFuture.completedFuture(null));
                CompletableFuture<ByteBuffer> verified = read.thenApply(done -> unchecked(() -> part.piece == null
                        ? null
                        : part.piece.batchesIn(buffer.slice(position(part) - base, end(part) - position(part)))));
                CompletableFuture<?> delivered = before.thenCompose(done -> verified.handleAsync(
                        (batches, failure) -> unchecked(() -> {
                            deliver(part, verified);
                            return null;
                        }),
                        writers));
                lastDelivery.put(part.partition, delivered);
                deliveries.add(delivered);
            }
            inFlight.add(new Request(buffer, CompletableFuture.allOf(deliveries.toArray(CompletableFuture<?>[]::new))));
        }

        private void deliver(Part part, CompletableFuture<ByteBuffer> verified) throws IOException {
            Loss loss = part.loss;
            if (loss == null) {
                try {
                    target.onBatches(part.partition, await(verified));
                    return;
                } catch (BucketException e) {
                    loss = Loss.of(part.piece.startOffset(), part.piece.endOffset(), e);
                }
            }
            long reached = substitutes.read(
                    part.partition, loss, (piece, batches) -> target.onBatches(part.partition, batches));
            if (reached < loss.endOffset()) {
                target.onLoss(part.partition, new Loss(reached, loss.endOffset(), loss.cause()));
            }
        }

        /** Waits for room. Large buffers all have one size, so that each can be used again. */
        private ByteBuffer buffer(int bytes) throws IOException {
            int capacity = bytes < REQUEST_BYTES / 4 ? bytes : Math.max(bytes, REQUEST_BYTES);
            ByteBuffer free = null;
            while (!inFlight.isEmpty()
                    && (bufferedBytes + capacity > BUFFERED_BYTES || inFlight.size() >= 4 * REQUESTS)) {
                free = awaitOldest();
            }
            bufferedBytes += capacity;
            return (free != null && free.capacity() == capacity ? free : ByteBuffer.allocate(capacity))
                    .clear()
                    .limit(bytes);
        }

        ByteBuffer awaitOldest() throws IOException {
            Request oldest = inFlight.remove();
            await(oldest.delivered);
            bufferedBytes -= oldest.buffer.capacity();
            return oldest.buffer;
        }
    }

    /** Runs the action for all items in parallel. */
    <T> void forEach(Collection<T> items, Consumer<T> action) throws IOException {
        await(Tasks.all(items.stream()
                .map(item -> CompletableFuture.runAsync(() -> action.accept(item), readers))
                .toList()));
    }

    /** Looks all keys up in parallel, and keeps their order. */
    <K, V> Map<K, V> map(Collection<K> keys, Lookup<K, V> lookup) throws IOException {
        Iterator<CompletableFuture<V>> results =
                keys.stream().map(key -> async(() -> lookup.of(key))).toList().iterator();
        Map<K, V> values = new LinkedHashMap<>();
        for (K key : keys) {
            values.put(key, await(results.next()));
        }
        return values;
    }

    private <T> CompletableFuture<T> async(Step<T> step) {
        return CompletableFuture.supplyAsync(() -> unchecked(step), readers);
    }

    private static <T> T unchecked(Step<T> step) {
        try {
            return step.run();
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private static <T> T await(CompletableFuture<T> future) throws IOException {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : e;
        }
    }

    @Override
    public void close() {
        readers.shutdownNow();
        writers.shutdown();
        Tasks.awaitTermination(writers, CLOSE_MS);
    }
}
