package io.kagami.mirror.failover.tail;

import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;

/**
 * How far one source partition is accounted for since a stop.
 *
 * @param pushId the last push to the source since that stop, or 0
 * @param commonOffset the records below it were mirrored or pushed
 * @param matchedOffset samples show that the logs are also equal up to this higher offset, as after an export; otherwise 0. Only the count relies on
 *     it: a salvage compares every record.
 * @param savedOffset every committed record below it is on this cluster or in a salvage file. It begins below {@code commonOffset} if the stop has
 *     aborted a transaction, which the source can still commit.
 * @param epoch a leader epoch in which the source's log reached the common and the saved offset, or -1
 * @param endOffset the source's last known high watermark
 * @param savedHash of the source's batch that ended at {@code savedOffset}, or 0
 */
record Tail(
        long stopId,
        long pushId,
        Uuid sourceTopicId,
        long commonOffset,
        long matchedOffset,
        long savedOffset,
        int epoch,
        long endOffset,
        int savedHash) {
    private static final int BYTES = 8 * Long.BYTES + 2 * Integer.BYTES;

    static Tail afterStop(long stopId, long pushId, Uuid sourceTopicId, PartitionReceipt stop, int epoch) {
        long end = stop.lastMirroredOffset();
        long first = stop.aborted().stream()
                .mapToLong(Receipt.AbortedTransaction::firstOffset)
                .filter(offset -> offset >= 0)
                .reduce(end, Math::min);
        return new Tail(stopId, pushId, sourceTopicId, end, 0, first, epoch, end, 0);
    }

    /** For a partition that was pushed up to the offset, or of which nothing was copied. */
    static Tail from(long stopId, long pushId, Uuid sourceTopicId, long offset) {
        return new Tail(stopId, pushId, sourceTopicId, offset, 0, offset, -1, offset, 0);
    }

    long equalOffset() {
        return Math.max(commonOffset, matchedOffset);
    }

    /** The offsets that are neither mirrored nor saved. */
    long unsaved() {
        return Math.max(0, endOffset - Math.max(equalOffset(), savedOffset));
    }

    /**
     * A source that has crashed can have lost its last records, and have given their offsets to others.
     *
     * @param epochEnd where {@link #epoch} ends on the source, or -1
     */
    Tail measured(long startOffset, long epochEnd, long highWatermark) {
        long kept = epochEnd < 0 ? Long.MAX_VALUE : epochEnd;
        long saved = Math.max(startOffset, Math.min(savedOffset, kept));
        long matched = kept < commonOffset ? 0 : Math.min(matchedOffset, highWatermark);
        return new Tail(
                stopId,
                pushId,
                sourceTopicId,
                Math.min(commonOffset, kept),
                matched,
                saved,
                epoch,
                highWatermark,
                hashAt(saved));
    }

    /** Applies a comparison of records. If equal records were replaced, so were the saved ones that followed them. */
    Tail beginningAt(long offset) {
        long saved = offset < equalOffset() ? Math.min(savedOffset, offset) : savedOffset;
        long matched = offset > commonOffset ? offset : 0;
        return new Tail(
                stopId,
                pushId,
                sourceTopicId,
                Math.min(commonOffset, offset),
                matched,
                saved,
                epoch,
                endOffset,
                hashAt(saved));
    }

    private int hashAt(long saved) {
        return saved == savedOffset ? savedHash : 0;
    }

    /** The source has replaced saved records, from an unknown offset. The next salvage skips the files that it can confirm. */
    Tail withSavedReplaced() {
        return savedTo(Math.min(savedOffset, commonOffset), epoch, 0);
    }

    Tail savedTo(long offset, int leaderEpoch, int hash) {
        return new Tail(
                stopId,
                pushId,
                sourceTopicId,
                commonOffset,
                matchedOffset,
                offset,
                leaderEpoch,
                Math.max(endOffset, offset),
                hash);
    }

    Tail deletedOnSource() {
        return new Tail(stopId, pushId, sourceTopicId, commonOffset, matchedOffset, savedOffset, epoch, 0, savedHash);
    }

    ByteBuffer encode() {
        return ByteBuffer.allocate(BYTES)
                .putLong(stopId)
                .putLong(pushId)
                .putLong(sourceTopicId.getMostSignificantBits())
                .putLong(sourceTopicId.getLeastSignificantBits())
                .putLong(commonOffset)
                .putLong(matchedOffset)
                .putLong(savedOffset)
                .putInt(epoch)
                .putLong(endOffset)
                .putInt(savedHash)
                .flip();
    }

    static Tail decode(ByteBuffer row) {
        return new Tail(
                row.getLong(),
                row.getLong(),
                new Uuid(row.getLong(), row.getLong()),
                row.getLong(),
                row.getLong(),
                row.getLong(),
                row.getInt(),
                row.getLong(),
                row.getInt());
    }
}
