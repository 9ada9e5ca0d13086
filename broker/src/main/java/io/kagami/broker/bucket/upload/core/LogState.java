package io.kagami.broker.bucket.upload.core;

import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.log.DamagedRange;
import io.kagami.log.LogView;
import io.kagami.log.Removals;
import io.kagami.log.StartDigest;

/**
 * A leader's log at the first step of a round.
 *
 * @param startDigest or -1
 * @param compactedTo the end of the last complete compaction
 * @param damage the offsets that have placeholders
 */
public record LogState(
        long startOffset,
        long localStartOffset,
        long highWatermark,
        long sizeInBytes,
        int startDigest,
        boolean compacted,
        long compactedTo,
        Removals removals,
        OffsetRanges damage) {
    public static LogState of(LogView view, long highWatermark, boolean compacted) {
        int digest = view.startDigest()
                .filter(kept -> kept.startOffset() == view.startOffset())
                .map(StartDigest::value)
                .orElse(-1);
        return new LogState(
                view.startOffset(),
                view.localStartOffset(),
                highWatermark,
                view.sizeInBytes(),
                digest,
                compacted,
                view.compactedTo(),
                view.removals(),
                damageOf(view));
    }

    public static OffsetRanges damageOf(LogView view) {
        OffsetRanges all = OffsetRanges.NONE;
        for (DamagedRange range : view.damage()) {
            all = all.plus(OffsetRanges.of(range.startOffset(), range.endOffset()));
        }
        return all;
    }

    /** The log may lack tombstones and transaction markers below this offset. */
    public long removedEnd() {
        return Math.min(removals.endOffset(), highWatermark);
    }
}
