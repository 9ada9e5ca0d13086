package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.collect.References.Fault;
import io.kagami.broker.bucket.collect.References.Use;
import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.format.Substitutes;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.function.LongConsumer;

/**
 * Tells which of a cluster's points can be recovered, and downloads each object once. It takes the points oldest first: an object below the
 * previous point's floor was verified with that point, so only the few keys above the floor are kept.
 */
public final class Verification implements AutoCloseable {
    private static final int THREADS = 8;

    /** @param substituted whether other points have all of these offsets */
    public record Damage(
            PartitionId partition,
            long startOffset,
            long endOffset,
            String key,
            BucketException.Kind kind,
            boolean substituted) {}

    /** Points with equal requests get equal results. */
    private record Request(
            PartitionId partition, long generation, long compactedTo, long startOffset, long endOffset, String key) {}

    private final ObjectStore store;
    private final BucketReader reader;
    private final References.Visitor reading;
    private final ExecutorService threads = Platform.current().newPool("bucket-verify", THREADS);
    private final Deque<CompletableFuture<Void>> running = new ArrayDeque<>();
    private final Set<ObjectKey> verified = new HashSet<>();
    private final Map<PartitionId, Set<ObjectKey>> suspects = new ConcurrentSkipListMap<>();
    private final Set<Damage> lostCopies = new LinkedHashSet<>();
    /** What the previous point's lost pages and directories have hidden. */
    private Map<PartitionId, List<Use>> hidden = Map.of();

    private Map<Request, List<Damage>> results = Map.of();
    private long floor;

    /** @param progress receives numbers of bytes, on any thread */
    public Verification(ObjectStore store, LongConsumer progress) {
        this.store = store;
        this.reader = new BucketReader(store);
        this.reading = new ObjectCheck.Reading(store, any -> true, new ObjectCheck.Listener() {
            @Override
            public void onFault(Fault fault) {
                suspects.computeIfAbsent(fault.use().partition(), any -> ConcurrentHashMap.newKeySet())
                        .add(fault.key());
            }

            @Override
            public void onLostCopy(ChunkList.Page page, Fault fault) {
                lostCopies.add(new Damage(
                        fault.use().partition(),
                        page.startOffset(),
                        page.endOffset(),
                        fault.key().path(),
                        fault.cause().kind(),
                        true));
            }

            @Override
            public void onRead(long endOffset, long bytes) {
                progress.accept(bytes);
            }
        });
    }

    /** The point can be recovered if all of its damage is substituted. */
    public List<Damage> check(Point point) throws IOException {
        readNewObjects(point);
        List<Damage> damage = new ArrayList<>(lostCopies);
        lostCopies.clear();
        Substitutes substitutes = new Substitutes(new Points(store), reader, point);
        Map<Request, List<Damage>> earlier = results;
        results = new LinkedHashMap<>();
        hidden = new HashMap<>();
        for (PartitionId partition : List.copyOf(suspects.keySet())) {
            BucketHead head = point.head(partition);
            BucketReader.Layout layout = reader.layout(partition, head, head.startOffset(), head.endOffset());
            for (BucketReader.Loss loss : layout.losses()) {
                hidden.computeIfAbsent(partition, any -> new ArrayList<>())
                        .add(new Use(partition, loss.startOffset(), loss.endOffset()));
                Request request = request(
                        partition,
                        head,
                        loss.startOffset(),
                        loss.endOffset(),
                        loss.cause().key());
                results.put(
                        request,
                        earlier.containsKey(request)
                                ? earlier.get(request)
                                : List.of(substitute(substitutes, partition, loss)));
            }
            List<ChunkRef> runs = layout.runs().stream()
                    .filter(run -> suspects.get(partition).contains(run.object().key()))
                    .toList();
            for (ChunkRef run : runs) {
                Request request = request(
                        partition,
                        head,
                        run.startOffset(),
                        run.endOffset(),
                        run.object().key().path());
                results.put(
                        request,
                        earlier.containsKey(request)
                                ? earlier.get(request)
                                : damageOf(reader, substitutes, partition, run));
            }
            if (runs.isEmpty() && layout.losses().isEmpty()) {
                suspects.remove(partition);
            }
        }
        results.values().forEach(damage::addAll);
        return damage;
    }

    private static Request request(PartitionId partition, BucketHead head, long from, long to, String key) {
        return new Request(partition, head.generation(), head.facts().compactedTo(), from, to, key);
    }

    private void readNewObjects(Point point) throws BucketException {
        List<ObjectKey> visited = new ArrayList<>();
        References.walk(store, point.heads(), new References.Visitor() {
            @Override
            public boolean enters(ObjectKey key) {
                boolean isNew = key.round() >= floor && !verified.contains(key);
                if (isNew && key.round() >= point.floor()) {
                    visited.add(key);
                }
                return isNew;
            }

            @Override
            public void onPage(Use use, ChunkList.Page page) throws BucketException {
                reading.onPage(use, page);
            }

            @Override
            public void onBatches(ObjectRef object, List<Use> uses) throws BucketException {
                if (enters(object.key()) || uses.stream().anyMatch(Verification.this::wasHidden)) {
                    awaitAllBut(2 * THREADS);
                    running.add(CompletableFuture.runAsync(() -> read(object, uses), threads));
                }
            }

            @Override
            public void onUnreadable(Fault fault) throws BucketException {
                reading.onUnreadable(fault);
            }
        });
        awaitAllBut(0);
        floor = point.floor();
        verified.addAll(visited);
        verified.removeIf(key -> key.round() < floor);
    }

    private boolean wasHidden(Use use) {
        return hidden.getOrDefault(use.partition(), List.of()).stream().anyMatch(other -> use.distanceTo(other) < 0);
    }

    private void read(ObjectRef object, List<Use> uses) {
        try {
            reading.onBatches(object, uses);
        } catch (BucketException e) {
            throw new CompletionException(e);
        }
    }

    private void awaitAllBut(int count) throws BucketException {
        try {
            while (running.size() > count) {
                running.remove().join();
            }
        } catch (CompletionException e) {
            if (e.getCause() instanceof BucketException failure) {
                throw failure;
            }
            throw e;
        }
    }

    static List<Damage> damageOf(BucketReader reader, Substitutes substitutes, PartitionId partition, ChunkRef run)
            throws IOException {
        List<BucketReader.Piece> pieces;
        try {
            pieces = reader.pieces(partition, run);
        } catch (BucketException e) {
            return List.of(
                    substitute(substitutes, partition, BucketReader.Loss.of(run.startOffset(), run.endOffset(), e)));
        }
        List<Damage> damage = new ArrayList<>();
        for (BucketReader.Piece piece : pieces) {
            try {
                reader.read(piece);
            } catch (BucketException e) {
                damage.add(substitute(
                        substitutes, partition, BucketReader.Loss.of(piece.startOffset(), piece.endOffset(), e)));
            }
        }
        return damage;
    }

    static Damage substitute(Substitutes substitutes, PartitionId partition, BucketReader.Loss loss)
            throws IOException {
        long reached = substitutes.read(partition, loss, (piece, batches) -> {});
        return new Damage(
                partition,
                loss.startOffset(),
                loss.endOffset(),
                loss.cause().key(),
                loss.cause().kind(),
                reached >= loss.endOffset());
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
