package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.partition.BackupSource;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogView;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.Placeholders;
import io.kagami.log.core.ProducerEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What is still known of the aborts whose markers lie at or after a lost offset. */
final class LaterAborts {
    private final LogView view;
    private final List<AbortedTxn> known = new ArrayList<>();

    /** A transaction that begins at or above this offset may have an abort marker in a lost object. */
    private long unknownFrom = ChunkRef.NO_ABORTS;

    /** Reads the aborts of the transactions that begin below the offset. It blocks on the bucket and the disk. */
    LaterAborts(BucketReader reader, BackupSource log, BucketHead head, long offset) throws BucketException {
        view = log.view();
        ChunkList later = head.chunks().within(offset, view.localStartOffset());
        List<ChunkRef> chunks = new ArrayList<>(later.recent());
        for (ChunkList.Page page : later.pages()) {
            if (page.abortedFrom() < offset) {
                BucketReader.Layout listed = reader.layout(log.id(), head, page.startOffset(), page.endOffset());
                chunks.addAll(listed.runs());
                unknownFrom = listed.losses().isEmpty() ? unknownFrom : Math.min(unknownFrom, page.abortedFrom());
            }
        }
        for (ChunkRef chunk :
                chunks.stream().filter(each -> each.abortedFrom() < offset).toList()) {
            try {
                reader.summary(chunk).aborts().stream()
                        .filter(abort ->
                                abort.lastOffset() >= chunk.startOffset() && abort.lastOffset() < chunk.endOffset())
                        .forEach(known::add);
            } catch (BucketException e) {
                e.requireLoss();
                unknownFrom = Math.min(unknownFrom, chunk.abortedFrom());
            }
        }
        known.addAll(view.abortedIn(view.localStartOffset(), view.localStartOffset() + 1));
    }

    List<AbortedTxn> known() {
        return known;
    }

    long unknownFrom() {
        return unknownFrom;
    }

    /** @param affectedOffset see {@link DamagedRange} */
    record Filler(List<ByteBuffer> batches, long affectedOffset) {}

    /**
     * The placeholders for a range. Each transaction that may have ended in it gets a marker, and is aborted if its outcome is unknown.
     *
     * @param open at the start of the range
     */
    Filler fill(long from, long to, List<ProducerEntry> open) {
        List<Map.Entry<ProducerEntry, Integer>> markers = new ArrayList<>();
        List<Map.Entry<ProducerEntry, Integer>> commits = new ArrayList<>();
        long affectedOffset = from;
        for (ProducerEntry producer : open) {
            Optional<AbortedTxn> abort = known.stream()
                    .filter(each -> each.producerId() == producer.producerId() && each.firstOffset() < from)
                    .findFirst();
            if (abort.isPresent()) {
                if (abort.get().lastOffset() < to) {
                    markers.add(0, Map.entry(producer, ControlRecord.ABORT));
                }
            } else if (producer.firstOffset() >= unknownFrom) {
                markers.add(Map.entry(producer, ControlRecord.ABORT));
                affectedOffset = Math.min(affectedOffset, Math.max(view.startOffset(), producer.firstOffset()));
            } else if (Math.max(view.startOffset(), producer.firstOffset()) < view.lastStableOffset()) {
                commits.add(Map.entry(producer, ControlRecord.COMMIT));
            }
        }
        markers.addAll(commits);
        List<ByteBuffer> batches = new ArrayList<>();
        for (long offset = from; offset < to; ) {
            int next = batches.size();
            ByteBuffer batch = next < markers.size()
                    ? Placeholders.marker(
                            offset,
                            view.epochAt(offset),
                            markers.get(next).getKey(),
                            markers.get(next).getValue())
                    : Placeholders.range(
                            offset, Placeholders.endOfOne(offset, epochEnd(offset, to)), view.epochAt(offset));
            batches.add(batch);
            offset = BatchHeader.lastOffset(batch, 0) + 1;
        }
        return new Filler(batches, affectedOffset);
    }

    private long epochEnd(long offset, long bound) {
        return view.epochs().entries().stream()
                .mapToLong(EpochHistory.Entry::startOffset)
                .filter(start -> start > offset)
                .reduce(bound, Math::min);
    }
}
