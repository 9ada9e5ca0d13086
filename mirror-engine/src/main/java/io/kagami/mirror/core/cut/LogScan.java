package io.kagami.mirror.core.cut;

import io.kagami.mirror.core.Cuts;
import java.util.List;

/**
 * What a partition's leader has found in its committed log since the previous scan.
 *
 * @param endOffset where the next scan begins; -1 if the log cannot be scanned at the moment
 * @param sparse whether the scanned range lacks records
 * @param skipped whether records were deleted before they could be scanned
 * @param sourceStartOffset -1 if it is unknown
 * @param resting whether the partition is paused or has failed permanently
 */
public record LogScan(
        long endOffset,
        List<Piece> pieces,
        boolean sparse,
        boolean skipped,
        long startOffset,
        long sourceStartOffset,
        boolean resting,
        Cuts truncations) {
    public static LogScan unavailable(boolean resting, Cuts truncations) {
        return new LogScan(-1, List.of(), false, false, -1, -1, resting, truncations);
    }
}
