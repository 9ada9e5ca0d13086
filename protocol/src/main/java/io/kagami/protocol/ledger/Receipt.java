package io.kagami.protocol.ledger;

import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.status.Consequence;
import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * What a topic was when it was stopped. One per topic id and stop id. Numbers that are not known are -1.
 *
 * @param stopId metadata index of the record that asked for the stop
 * @param drained whether the stop waited until everything was copied
 * @param differences partitions, group offsets and configs that differ from the source's, or are not known to be equal
 * @param groupsOmitted the number of rows that {@code groups} lacks
 * @param offsetsAgeMs since the source last had no newer offsets than the groups have got; null if the mirror syncs none, or an earlier release wrote the receipt
 * @param handover whether the topic was handed over to the mirror's cluster instead. The end offsets are then those of both clusters, and the group
 *     offsets are the target's.
 * @param cut null unless the failover has taken all its topics to a consistent cut
 * @param cutMissed whether the failover was to go to a consistent cut, and has not
 * @param maySkip the status codes of the differences by which groups may skip work
 * @param differenceCodes one for each of the differences, in their order; empty before format version 9
 */
public record Receipt(
        String mirror,
        String topic,
        Uuid topicId,
        long stopId,
        String sourceClusterId,
        long stoppedAtMs,
        boolean drained,
        boolean forced,
        List<PartitionReceipt> partitions,
        List<GroupReceipt> groups,
        @IfSet List<String> differences,
        @IfSet int groupsOmitted,
        @IfSet Long offsetsAgeMs,
        @IfSet boolean handover,
        @IfSet Cut cut,
        @IfSet boolean cutMissed,
        @IfSet List<String> maySkip,
        @IfSet List<Difference> differenceCodes) {
    public Receipt {
        maySkip = maySkip == null ? List.of() : maySkip;
        differenceCodes = differenceCodes == null ? List.of() : differenceCodes;
    }

    public record Difference(String code, Consequence consequence) {}

    /** The mirrored offsets from the last mirrored offset on, which a consistent failover has removed. */
    public record Truncated(long offsets, boolean salvaged) {}

    /**
     * @param ageMs at the stop
     * @param counted whether the cut relies on counting the markers of transaction version 1
     */
    public record Cut(long ageMs, boolean counted) {}

    public Receipt(
            String mirror,
            String topic,
            Uuid topicId,
            long stopId,
            String sourceClusterId,
            long stoppedAtMs,
            boolean drained,
            boolean forced,
            List<PartitionReceipt> partitions,
            List<GroupReceipt> groups,
            List<String> differences,
            int groupsOmitted) {
        this(
                mirror,
                topic,
                topicId,
                stopId,
                sourceClusterId,
                stoppedAtMs,
                drained,
                forced,
                partitions,
                groups,
                differences,
                groupsOmitted,
                null,
                false,
                null,
                false,
                List.of(),
                List.of());
    }

    /** The same receipt with all group offsets omitted, which is small enough to stay in memory. */
    public Receipt withoutGroups() {
        return new Receipt(
                mirror,
                topic,
                topicId,
                stopId,
                sourceClusterId,
                stoppedAtMs,
                drained,
                forced,
                partitions,
                List.of(),
                differences,
                groupsOmitted + groups.size(),
                offsetsAgeMs,
                handover,
                cut,
                cutMissed,
                maySkip,
                differenceCodes);
    }

    /** Whether any group had an offset, also if its row is omitted. */
    public boolean hasGroups() {
        return !groups.isEmpty() || groupsOmitted > 0;
    }

    /**
     * @param lastMirroredEpoch leader epoch of the last mirrored batch
     * @param lastMirroredOffset end of the mirrored records, exclusive
     * @param lastMirroredTimestampMs largest record timestamp below it
     * @param endOffset log end after the stop, so including markers
     * @param sourceEndOffset last known high watermark of the source
     * @param sourceEndAgeMs age of that figure at the stop
     * @param recordsBehind sourceEndOffset less lastMirroredOffset, never negative
     * @param bytesBehind estimate
     * @param msBehind time since the mirror was last known to have everything
     * @param sourceSilent whether the source no longer answered when the stop began, so that what it got after the figure is not counted
     * @param aborted transactions that were open and are aborted here
     * @param remark what is missing or uncertain, or null
     * @param leftOut what the start position has left out; not part of recordsBehind
     * @param offsetGap null unless the failover has skipped offsets
     * @param truncated the part of recordsBehind that had been mirrored, or null
     */
    public record PartitionReceipt(
            int partition,
            int lastMirroredEpoch,
            long lastMirroredOffset,
            long lastMirroredTimestampMs,
            long endOffset,
            long sourceEndOffset,
            long sourceEndAgeMs,
            long recordsBehind,
            long bytesBehind,
            long msBehind,
            boolean sourceSilent,
            List<AbortedTransaction> aborted,
            String remark,
            @IfSet LeftOut leftOut,
            @IfSet Gap offsetGap,
            @IfSet Truncated truncated) {
        public PartitionReceipt(
                int partition,
                int lastMirroredEpoch,
                long lastMirroredOffset,
                long lastMirroredTimestampMs,
                long endOffset,
                long sourceEndOffset,
                long sourceEndAgeMs,
                long recordsBehind,
                long bytesBehind,
                long msBehind,
                boolean sourceSilent,
                List<AbortedTransaction> aborted,
                String remark,
                LeftOut leftOut) {
            this(
                    partition,
                    lastMirroredEpoch,
                    lastMirroredOffset,
                    lastMirroredTimestampMs,
                    endOffset,
                    sourceEndOffset,
                    sourceEndAgeMs,
                    recordsBehind,
                    bytesBehind,
                    msBehind,
                    sourceSilent,
                    aborted,
                    remark,
                    leftOut,
                    null,
                    null);
        }

        public long truncatedOffsets() {
            return truncated == null ? 0 : truncated.offsets();
        }

        /** The offsets that were never mirrored, or -1 if the source's end offset is unknown. */
        public long lag() {
            return recordsBehind < 0 ? -1 : Math.max(0, recordsBehind - truncatedOffsets());
        }

        public PartitionReceipt with(Gap gap, Truncated removed) {
            return new PartitionReceipt(
                    partition,
                    lastMirroredEpoch,
                    lastMirroredOffset,
                    lastMirroredTimestampMs,
                    endOffset,
                    sourceEndOffset,
                    sourceEndAgeMs,
                    recordsBehind,
                    bytesBehind,
                    msBehind,
                    sourceSilent,
                    aborted,
                    remark,
                    leftOut,
                    gap,
                    removed);
        }
    }

    /** The offsets [startOffset, endOffset) have only the stop's control records. */
    public record Gap(long startOffset, long endOffset, boolean estimated) {}

    /** A transaction open at the stop. */
    public record AbortedTransaction(long producerId, int producerEpoch, long firstOffset) {}

    /**
     * @param offset committed on the destination
     * @param ageMs time since the offset was last in sync with the source
     * @param difference null if none is known
     */
    public record GroupReceipt(
            String group,
            int partition,
            long offset,
            long ageMs,
            @IfSet GroupDifference difference) {}

    /** By partition. */
    public List<Long> endOffsets() {
        return partitions.stream().map(PartitionReceipt::endOffset).toList();
    }
}
