package io.kagami.mirror.core.failover;

import io.kagami.mirror.core.Cuts;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.KeptId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** What the stop of an undo does to one log, before it stores the last mirrored position. */
public record LogRewrite(Prefix prefix, Rewind rewind) {
    /** Puts back what an abandoned rewrite has removed. */
    public static final LogRewrite ROLLBACK = new LogRewrite(null, null);

    /** A kept range or a salvage file, as a {@link Salvaged} names it, with the offsets from {@code startOffset} on. */
    public record SavedFile(int node, String path, long startOffset) {}

    /** @param unread whether a group had not read its records */
    public record Piece(SavedFile file, long endOffset, boolean unread) {}

    /**
     * Deleted records that return below the log's start.
     *
     * @param files ascending; none if the log only continues at that offset
     * @param logStartOffset that of the log when the undo was planned
     */
    public record Prefix(List<SavedFile> files, long logStartOffset) {
        /** Leaves out the pieces that add no offset. Empty if there is none. */
        public static Optional<Prefix> of(List<Piece> pieces, long logStartOffset) {
            List<SavedFile> files = new ArrayList<>();
            long covered = -1;
            for (Piece piece : pieces.stream()
                    .sorted(Comparator.comparingLong((Piece each) -> each.file().startOffset())
                            .thenComparingLong(each -> -each.endOffset()))
                    .toList()) {
                if (piece.endOffset() > covered) {
                    files.add(piece.file());
                    covered = piece.endOffset();
                }
            }
            return files.isEmpty() ? Optional.empty() : Optional.of(new Prefix(List.copyOf(files), logStartOffset));
        }

        public long startOffset() {
            return files.isEmpty() ? logStartOffset : files.getFirst().startOffset();
        }

        /** Where the next file or the log continues a file. The file also has later markers of its transactions, which those repeat. */
        public long endOf(int index) {
            return index + 1 < files.size() ? files.get(index + 1).startOffset() : logStartOffset;
        }

        /** The offset below which the log gets the records of the range with this name; 0 if it gets none. */
        public long takenEnd(String range) {
            return IntStream.range(0, files.size())
                    .filter(index -> KeptId.parse(files.get(index).path())
                            .filter(id -> id.range().equals(range))
                            .isPresent())
                    .mapToLong(this::endOf)
                    .findFirst()
                    .orElse(0);
        }
    }

    /**
     * The log in a point of the backup.
     *
     * @param topicId the topic's at that time
     * @param beganAtMs when the undo was planned; later truncations are its own
     * @param compactedMax a log that is compacted beyond this offset lacks records of the point
     * @param removedOffset below it, the point lacks tombstones and transaction markers
     * @param expiredMs older records need not return
     * @param committed the producers whose transaction is committed although it is open at the end offset
     */
    public record Rewind(
            String point,
            Uuid topicId,
            long pointTimeMs,
            long beganAtMs,
            long startOffset,
            long endOffset,
            long compactedMax,
            long removedOffset,
            long expiredMs,
            List<Long> committed) {
        /** The clocks of the nodes that have dated the point and a truncation may differ. */
        private static final long SKEW_MS = 60_000;

        /** Whether the log has grown from the point's. If not, none of its records may be in the point. */
        public boolean isPrefixOf(Uuid logTopicId, Cuts truncations) {
            return topicId.equals(logTopicId)
                    && truncations.all().stream()
                            .noneMatch(cut -> cut.offset() < endOffset
                                    && cut.atMs() > pointTimeMs - SKEW_MS
                                    && cut.atMs() <= beganAtMs);
        }
    }

    public static LogRewrite of(Prefix prefix) {
        return new LogRewrite(prefix, null);
    }

    public static LogRewrite of(Rewind rewind) {
        return new LogRewrite(null, rewind);
    }
}
