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
 */
public record LogScan(
        long endOffset,
        List<Piece> pieces,
        boolean sparse,
        boolean skipped,
        long startOffset,
        long sourceStartOffset,
        Cuts truncations) {
    public static LogScan unavailable(Cuts truncations) {
        return new LogScan(-1, List.of(), false, false, -1, -1, truncations);
    }
}
