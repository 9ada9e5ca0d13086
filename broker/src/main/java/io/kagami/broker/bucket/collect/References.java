package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.format.Directory;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** Visits the objects that some heads need. It reads each pack's directory once for all partitions, and keeps none. */
final class References {
    /** The offsets for which a head needs an object. There are none if a pack only links to the previous one. */
    record Use(PartitionId partition, long startOffset, long endOffset) {
        /** Negative if they overlap. */
        long distanceTo(Use other) {
            return Math.max(startOffset, other.startOffset) - Math.min(endOffset, other.endOffset);
        }
    }

    /** A missing or damaged object. */
    record Fault(Use use, ObjectKey key, BucketException cause) {}

    interface Visitor {
        /** Whether to visit an index page or a pack, and the objects that it references. */
        default boolean enters(ObjectKey key) {
            return true;
        }

        /** At least one of its copies is intact. */
        default void onPage(Use use, ChunkList.Page page) throws BucketException {}

        void onBatches(ObjectRef object, List<Use> uses) throws BucketException;

        /** An index page or a pack's directory is lost. The objects that it hides have no higher round than it has. */
        void onUnreadable(Fault fault) throws BucketException;
    }

    private References() {}

    static void walk(ObjectStore store, Map<PartitionId, BucketHead> heads, Visitor visitor) throws BucketException {
        walkTails(store, heads, visitor);
        for (Map.Entry<PartitionId, BucketHead> head : heads.entrySet()) {
            walkChunks(store, head.getKey(), head.getValue().chunks(), visitor);
        }
    }

    /** Whether the head references the fault's object, or may do so through another lost one. */
    static boolean needs(ObjectStore store, BucketHead head, Fault fault) throws BucketException {
        Use use = fault.use();
        Set<ObjectKey> found = new HashSet<>();
        Visitor visitor = new Visitor() {
            @Override
            public boolean enters(ObjectKey key) {
                found.add(key);
                return !found.contains(fault.key());
            }

            @Override
            public void onBatches(ObjectRef object, List<Use> uses) {
                found.add(object.key());
            }

            @Override
            public void onUnreadable(Fault other) {
                found.add(fault.key());
            }
        };
        walkChunks(store, use.partition(), head.chunks().within(use.startOffset(), use.endOffset()), visitor);
        if (!found.contains(fault.key())) {
            walkTails(store, Map.of(use.partition(), head), visitor);
        }
        return found.contains(fault.key());
    }

    static void walkChunks(ObjectStore store, PartitionId partition, ChunkList chunks, Visitor visitor)
            throws BucketException {
        for (ChunkList.Page page : chunks.pages()) {
            if (!visitor.enters(page.copies().get(0))) {
                continue;
            }
            Use use = new Use(partition, page.startOffset(), page.endOffset());
            List<ChunkRef> listed;
            try {
                listed = ChunkPages.read(store, page);
            } catch (BucketException e) {
                visitor.onUnreadable(new Fault(use, page.copies().get(0), e.requireLoss()));
                continue;
            }
            visitor.onPage(use, page);
            visit(partition, listed, visitor);
        }
        visit(partition, chunks.recent(), visitor);
    }

    private static void visit(PartitionId partition, List<ChunkRef> chunks, Visitor visitor) throws BucketException {
        for (ChunkRef chunk : chunks) {
            visitor.onBatches(chunk.object(), List.of(new Use(partition, chunk.startOffset(), chunk.endOffset())));
        }
    }

    static void walkTails(ObjectStore store, Map<PartitionId, BucketHead> heads, Visitor visitor)
            throws BucketException {
        // For each pack, the unvisited parts of the tails that end in it.
        NavigableMap<ObjectRef, List<Use>> waiting = new TreeMap<>(Comparator.comparing(
                ObjectRef::key, Comparator.comparingLong(ObjectKey::round).thenComparingLong(ObjectKey::nonce)));
        BiConsumer<ObjectRef, Use> enqueue = (pack, rest) ->
                waiting.computeIfAbsent(pack, any -> new ArrayList<>()).add(rest);
        heads.forEach((partition, head) -> head.tail()
                .ifPresent(pack -> enqueue.accept(pack, new Use(partition, head.chunkedEnd(), head.endOffset()))));
        while (!waiting.isEmpty()) {
            Map.Entry<ObjectRef, List<Use>> newest = waiting.pollLastEntry();
            if (visitor.enters(newest.getKey().key())) {
                visitPack(store, newest.getKey(), newest.getValue(), visitor, enqueue);
            }
        }
    }

    private static void visitPack(
            ObjectStore store, ObjectRef pack, List<Use> tails, Visitor visitor, BiConsumer<ObjectRef, Use> enqueue)
            throws BucketException {
        Directory directory;
        try {
            directory = new BucketReader(store).directory(pack);
        } catch (BucketException e) {
            BucketException loss = e.requireLoss();
            for (Use tail : tails) {
                visitor.onUnreadable(new Fault(tail, pack.key(), loss));
            }
            return;
        }
        List<Use> uses = new ArrayList<>();
        for (Use tail : tails) {
            Directory.Entry entry = directory.entries().get(tail.partition);
            if (entry == null
                    || (entry.startOffset() > tail.startOffset
                            && entry.previous().isEmpty())) {
                visitor.onUnreadable(new Fault(
                        tail,
                        pack.key(),
                        new BucketException(
                                BucketException.Kind.DAMAGED,
                                pack.key().path(),
                                "it lacks offsets of " + tail.partition)));
                continue;
            }
            long start = Math.max(tail.startOffset, Math.min(tail.endOffset, entry.startOffset()));
            uses.add(new Use(tail.partition, start, tail.endOffset));
            if (tail.startOffset < start) {
                enqueue.accept(entry.previous().orElseThrow(), new Use(tail.partition, tail.startOffset, start));
            }
        }
        visitor.onBatches(pack, uses);
    }
}
