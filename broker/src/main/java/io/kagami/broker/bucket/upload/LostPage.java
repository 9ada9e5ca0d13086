package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPrefixes;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import java.util.List;
import java.util.stream.IntStream;

/** Finds what a lost index page has listed in the points of the cluster that wrote it, whose other pages overlap it. It blocks on the bucket. */
record LostPage(Points points, BucketReader reader, PartitionId partition, BucketHead head, ChunkList.Page page) {
    /** The chunk with the offset. If no point tells it, the page counts as one chunk that cannot be read. */
    ChunkRef chunkAt(long offset) throws BucketException {
        ObjectKey key = page.copies().get(0);
        List<PointKey> all = points.available(key.prefix());
        int later =
                (int) all.stream().filter(point -> point.round() < key.round()).count();
        // A generation that began before the page, and still lasted after it, is the page's.
        long generation = head.generation() <= key.round() ? head.generation() : -1;
        for (int index : IntStream.of(all.size() - 1, (later + all.size()) / 2, later, later - 1)
                .filter(each -> each >= 0 && each < all.size())
                .distinct()
                .toArray()) {
            try {
                BucketHead other = points.read(all.get(index)).head(partition);
                if (index >= later && other.hasOffsets() && other.generation() <= key.round()) {
                    generation = other.generation();
                }
                ChunkRef chunk = ChunkPrefixes.chunkAt(reader, partition, other, offset);
                // No head takes a dropped chunk back, so an older chunk of a later head was not truncated.
                boolean same = other.generation() == generation
                        || (index >= later && chunk.object().key().round() <= key.round());
                if (same && other.lacksNothingOf(head, chunk.startOffset(), chunk.endOffset())) {
                    return ChunkRef.within(List.of(chunk), page.startOffset(), page.endOffset())
                            .get(0);
                }
            } catch (BucketException e) {
                e.requireLoss();
            }
        }
        return new ChunkRef(new ObjectRef(key, 0, 1), page.startOffset(), page.endOffset(), -1);
    }
}
