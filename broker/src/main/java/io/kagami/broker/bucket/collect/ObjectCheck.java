package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.collect.References.Fault;
import io.kagami.broker.bucket.collect.References.Use;
import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/** Finds the lost objects of heads: the missing ones by a listing, or also the damaged ones by reading them. */
final class ObjectCheck {
    interface Listener {
        void onFault(Fault fault) throws BucketException;

        /** The page's other copy is intact, so nothing is lost yet. */
        default void onLostCopy(ChunkList.Page page, Fault fault) throws BucketException {}

        default void onRead(long endOffset, long bytes) throws BucketException {}
    }

    private ObjectCheck() {}

    /** Loads a point or a pin, and looks for its objects in a listing. */
    static Optional<BucketException> firstMissing(ObjectStore store, String path) throws BucketException {
        AtomicReference<BucketException> first = new AtomicReference<>();
        try {
            Point point = Point.load(store, path);
            findMissing(store, point.key().prefix(), point.heads(), fault -> first.compareAndSet(null, fault.cause()));
        } catch (BucketException e) {
            first.set(e.requireLoss());
        }
        return Optional.ofNullable(first.get());
    }

    /** Returns the number of objects that it has listed. */
    static long findMissing(ObjectStore store, String prefix, Map<PartitionId, BucketHead> heads, Listener listener)
            throws BucketException {
        KeyWindow listed = new KeyWindow(KeyWindow.CAPACITY);
        long count = 0;
        do {
            // A walk tells the prefixes of inherited objects, which are listed for the next one.
            Set<String> known = new HashSet<>(Set.of(prefix));
            for (Deque<String> due = new ArrayDeque<>(known); !due.isEmpty(); ) {
                String current = due.remove();
                count += listed.addListed(store, current);
                Predicate<ObjectKey> unlisted = key -> {
                    if (known.add(key.prefix())) {
                        due.add(key.prefix());
                    }
                    return key.prefix().equals(current) && listed.lacks(key);
                };
                References.walk(store, heads, new Reading(store, unlisted, listener));
            }
        } while (listed.advance());
        return count;
    }

    /** Reads and verifies what the heads use of the selected objects. */
    static final class Reading implements References.Visitor {
        private final ObjectStore store;
        private final Predicate<ObjectKey> selected;
        private final Listener listener;

        Reading(ObjectStore store, Predicate<ObjectKey> selected, Listener listener) {
            this.store = store;
            this.selected = selected;
            this.listener = listener;
        }

        @Override
        public void onPage(Use use, ChunkList.Page page) throws BucketException {
            for (ObjectKey copy : page.copies().stream().filter(selected).toList()) {
                try {
                    ChunkPages.readCopy(store, copy);
                } catch (BucketException e) {
                    listener.onLostCopy(page, new Fault(use, copy, e.requireLoss()));
                }
            }
        }

        @Override
        public void onBatches(ObjectRef object, List<Use> uses) throws BucketException {
            if (!selected.test(object.key())) {
                return;
            }
            BucketReader reader = new BucketReader(store);
            Map<BucketReader.Piece, Use> pieces = new LinkedHashMap<>();
            for (Use use : uses.stream()
                    .filter(each -> each.startOffset() < each.endOffset())
                    .toList()) {
                try {
                    reader.pieces(use.partition(), new ChunkRef(object, use.startOffset(), use.endOffset(), -1))
                            .forEach(piece -> pieces.put(piece, use));
                } catch (BucketException e) {
                    onUnreadable(new Fault(use, object.key(), e.requireLoss()));
                }
            }
            List<BucketReader.Piece> adjacent = new ArrayList<>();
            for (BucketReader.Piece piece : pieces.keySet().stream()
                    .sorted(Comparator.comparingInt(each -> each.extent().position()))
                    .toList()) {
                if (!adjacent.isEmpty()
                        && (piece.extent().position() > endPosition(adjacent.get(adjacent.size() - 1))
                                || endPosition(piece) - adjacent.get(0).extent().position()
                                        > ObjectBuilder.EXTENT_BYTES)) {
                    verify(object.key(), adjacent, pieces);
                    adjacent.clear();
                }
                adjacent.add(piece);
            }
            if (!adjacent.isEmpty()) {
                verify(object.key(), adjacent, pieces);
            }
        }

        private static int endPosition(BucketReader.Piece piece) {
            return piece.extent().position() + piece.extent().sizeInBytes();
        }

        /** Takes one request, because a pack has many small extents. */
        private void verify(ObjectKey key, List<BucketReader.Piece> adjacent, Map<BucketReader.Piece, Use> uses)
                throws BucketException {
            int start = adjacent.get(0).extent().position();
            ByteBuffer bytes = ByteBuffer.allocate(
                    adjacent.stream().mapToInt(Reading::endPosition).max().orElseThrow() - start);
            boolean fetched = !bytes.hasRemaining();
            for (BucketReader.Piece piece : adjacent) {
                try {
                    if (!fetched) {
                        store.read(key.path(), start, bytes.duplicate());
                        fetched = true;
                    }
                    piece.batchesIn(bytes.slice(
                            piece.extent().position() - start, piece.extent().sizeInBytes()));
                } catch (BucketException e) {
                    onUnreadable(new Fault(uses.get(piece), key, e.requireLoss()));
                }
            }
            listener.onRead(adjacent.get(adjacent.size() - 1).endOffset(), bytes.capacity());
        }

        @Override
        public void onUnreadable(Fault fault) throws BucketException {
            listener.onFault(fault);
        }
    }
}
