package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.core.Contents;
import io.kagami.broker.bucket.upload.core.Draft;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.partition.BackupSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;

/** The packs of one round. Each takes ranges from the logs of one disk until it is full, or its turn has come. Used on the uploader's loop. */
final class Packs {
    /** About what a directory takes for one partition. */
    private static final int ENTRY_BYTES = 128;

    /** A worker sets either its contents or its failure, so one bad log does not fail the pack. */
    private static final class Part {
        Contents contents;
        Exception failure;
    }

    private static final class Pack {
        final ObjectBuilder object = new ObjectBuilder();
        final List<Predicate<Arena>> reads = new ArrayList<>();
        long sizeInBytes;
        CompletableFuture<ObjectRef> stored;
    }

    private final Lanes lanes;
    private final ObjectStore store;
    private final BucketState bucket;
    private final int packBytes;
    private final Map<Object, Pack> open = new HashMap<>();

    Packs(Lanes lanes, ObjectStore store, BucketState bucket, int packBytes) {
        this.lanes = lanes;
        this.store = store;
        this.bucket = bucket;
        this.packBytes = packBytes;
    }

    /** Extends the draft to the offset, which takes about so many bytes. */
    CompletableFuture<Draft> extend(BackupSource log, Draft draft, long to, long bytes) {
        Pack last = open.get(log.disk());
        Pack pack = last != null && last.sizeInBytes + bytes <= packBytes ? last : begin(log.disk());
        Part part = new Part();
        pack.sizeInBytes += bytes + ENTRY_BYTES;
        pack.reads.add(arena -> {
            try {
                RangeRead range = new RangeRead(log, arena, draft.endOffset()).all(to);
                range.addTo(pack.object, draft.tail());
                part.contents = range.contents();
            } catch (IOException | RuntimeException e) {
                part.failure = e;
            }
            return part.failure == null;
        });
        return pack.stored.thenApply(object -> {
            if (part.failure != null) {
                throw new CompletionException(part.failure);
            }
            draft.addPack(object, part.contents);
            return draft;
        });
    }

    private Pack begin(Object disk) {
        Pack pack = new Pack();
        open.put(disk, pack);
        pack.stored = lanes.submit(disk, false, lane -> {
            open.remove(disk, pack);
            ObjectKey key = ObjectBuilder.newKey(bucket.prefix(), bucket.round());
            return lane.read(() -> readAll(pack, lane.arena()))
                    .thenCompose(any -> any
                            ? lane.call(() -> pack.object.store(store, key))
                            : CompletableFuture.completedFuture(null));
        });
        return pack;
    }

    /** Returns whether any log could be read. */
    private static boolean readAll(Pack pack, Arena arena) {
        boolean any = false;
        for (Predicate<Arena> read : pack.reads) {
            any |= read.test(arena);
        }
        return any;
    }
}
