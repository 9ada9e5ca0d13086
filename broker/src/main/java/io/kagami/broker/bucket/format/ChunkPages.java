package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import java.util.ArrayList;
import java.util.List;

/** Reads and writes the index pages of a {@link ChunkList}. */
public final class ChunkPages {
    private static final int RECENT_MAX = 7;
    private static final int PAGE_CHUNKS = 1_024;

    private ChunkPages() {}

    /** The chunks in the page's range, from the first intact copy. */
    public static List<ChunkRef> read(ObjectStore store, ChunkList.Page page) throws BucketException {
        for (int copy = 0; ; copy++) {
            try {
                return ChunkRef.within(readCopy(store, page.copies().get(copy)), page.startOffset(), page.endOffset());
            } catch (BucketException e) {
                if (!e.isLoss() || copy == page.copies().size() - 1) {
                    throw e;
                }
            }
        }
    }

    public static List<ChunkRef> readCopy(ObjectStore store, ObjectKey copy) throws BucketException {
        return Envelope.unwrap(copy.path(), store.get(copy.path()), in -> in.list(() -> ChunkRef.read(in)));
    }

    public static void writeCopy(ObjectStore store, ObjectKey copy, List<ChunkRef> chunks) throws BucketException {
        store.put(copy.path(), List.of(Envelope.wrap(copy.path(), out -> out.list(chunks, chunk -> chunk.write(out)))));
    }

    /**
     * Puts consecutive chunks in the place of whatever the list has at their offsets, and stores the pages that this takes.
     *
     * @param added at least one; they must leave no gap
     */
    public static ChunkList with(ObjectStore store, ChunkList list, List<ChunkRef> added, String prefix, long round)
            throws BucketException {
        ChunkList before = list.within(0, added.get(0).startOffset());
        ChunkList after = list.within(added.get(added.size() - 1).endOffset(), Long.MAX_VALUE);
        List<ChunkList.Page> pages = new ArrayList<>(before.pages());
        List<ChunkRef> loose = new ArrayList<>(before.recent());
        loose.addAll(added);
        if (after.pages().isEmpty() && loose.size() + after.recent().size() <= RECENT_MAX) {
            loose.addAll(after.recent());
            return new ChunkList(pages, loose);
        }
        try {
            List<ChunkRef> last = pages.isEmpty() ? List.of() : read(store, pages.get(pages.size() - 1));
            if (!last.isEmpty() && last.size() < PAGE_CHUNKS) {
                pages.remove(pages.size() - 1);
                loose.addAll(0, last);
            }
        } catch (BucketException e) {
            // A lost page stays in the list, so that the audit has its range uploaded again.
            e.requireLoss();
        }
        for (int from = 0; from < loose.size(); from += PAGE_CHUNKS) {
            pages.add(write(store, loose.subList(from, Math.min(loose.size(), from + PAGE_CHUNKS)), prefix, round));
        }
        pages.addAll(after.pages());
        return new ChunkList(pages, after.recent());
    }

    private static ChunkList.Page write(ObjectStore store, List<ChunkRef> chunks, String prefix, long round)
            throws BucketException {
        // An unreadable page protects the objects up to its own round from collection.
        long newest =
                chunks.stream().mapToLong(chunk -> chunk.object().key().round()).reduce(round, Math::max);
        List<ObjectKey> copies = List.of(ObjectBuilder.newKey(prefix, newest), ObjectBuilder.newKey(prefix, newest));
        for (ObjectKey copy : copies) {
            writeCopy(store, copy, chunks);
        }
        ChunkList all = new ChunkList(List.of(), chunks);
        return new ChunkList.Page(
                copies,
                chunks.get(0).startOffset(),
                all.endOffset(),
                all.sizeInBytes(),
                chunks.stream().mapToLong(ChunkRef::maxTimestampMs).max().orElse(-1),
                chunks.stream().mapToLong(ChunkRef::abortedFrom).min().orElse(ChunkRef.NO_ABORTS),
                all.inherited(prefix));
    }
}
