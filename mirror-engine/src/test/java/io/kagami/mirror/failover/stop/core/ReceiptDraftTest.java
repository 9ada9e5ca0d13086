package io.kagami.mirror.failover.stop.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.failover.core.ReceiptGroups;
import io.kagami.mirror.failover.core.ReceiptText;
import io.kagami.mirror.failover.stop.core.ReceiptDraft.Partition;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.status.StopReport;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReceiptDraftTest {
    private static final long STOP_ID = 7;
    private static final long NOW_MS = 100_000;
    private static final Notice SHARE = StatusCode.SHARE_GROUPS.of("groups", "q");
    private static final Notice DAMAGE = StatusCode.DAMAGE_LOST.of("firstOffset", 1, "lastOffset", 2);

    private static ReceiptDraft draft(Notice... differences) {
        return new ReceiptDraft("m", "source", ReceiptGroups.of(List.of()), List.of(differences));
    }

    private static LocalTopic topic(Permit... options) {
        TopicRole role = new TopicRole.Writable(new TopicRole.Stop("m", false, false, false, Set.of(options)), null);
        return new LocalTopic("t", Uuid.ONE_UUID, 1, role, Uuid.ONE_UUID, STOP_ID, 0, 0);
    }

    private static StopReport report(long stopId, long atMs, long mirroredEnd, long end) {
        return new StopReport(
                Statuses.id("t"),
                new LastPosition(stopId, "m", 0, mirroredEnd, atMs),
                new StopMarks(-1, List.of(), end),
                null,
                StopReport.Before.UNKNOWN);
    }

    /** The source ends at offset 100. */
    private static List<Partition> partition(
            StopReport report, CopyBack copy, OffsetGap gap, Receipt.Truncated truncated) {
        return List.of(new Partition(
                report, new StopFigures(100, NOW_MS, NOW_MS, 1, true), LeftOut.NONE, copy, gap, truncated));
    }

    private static PartitionReceipt row(StopReport report, CopyBack copy) {
        return draft().ofStop(topic(), NOW_MS, partition(report, copy, null, null), null, null)
                .partitions()
                .get(0);
    }

    @Test
    void eachDifferenceHasItsCodeAndEveryPossibleSkipIsListed() {
        Notice behind = StatusCode.GROUPS_BEHIND.of("groups", "g");
        Receipt receipt = draft(SHARE, DAMAGE, behind, Consequence.SKIPS.mark(behind), StatusCode.CONFIGS_NOT_READ.of())
                .ofStop(topic(), NOW_MS, List.of(), null, 5L);
        assertThat(receipt.differences()).hasSize(5).startsWith(SHARE.text(), DAMAGE.cause());
        assertThat(receipt.differenceCodes())
                .extracting(Receipt.Difference::consequence)
                .containsExactly(
                        Consequence.SKIPS,
                        Consequence.LOSES,
                        Consequence.REPEATS,
                        Consequence.SKIPS,
                        Consequence.DIFFERS);
        assertThat(receipt.maySkip()).containsExactly(SHARE.code(), behind.code());
        assertThat(receipt.offsetsAgeMs()).isEqualTo(5);
        assertThat(receipt.cutMissed()).isFalse();
        assertThat(draft(StatusCode.CUT_MISSED.of())
                        .ofStop(topic(Permit.CONSISTENT), NOW_MS, List.of(), null, 5L)
                        .cutMissed())
                .isTrue();
    }

    @Test
    void noTimeBoundsATruncationWhoseCutWasMissed() {
        List<Partition> partitions =
                partition(report(STOP_ID, NOW_MS, 60, 61), null, null, new Receipt.Truncated(37, true));
        Receipt receipt = draft().ofStop(topic(Permit.CONSISTENT), NOW_MS, partitions, null, 5L);
        assertThat(receipt.partitions().get(0).msBehind()).isEqualTo(-1);
    }

    @Test
    void truncatedOffsetsAreMissingButAreNoLag() {
        List<Partition> partitions =
                partition(report(STOP_ID, NOW_MS, 60, 61), null, null, new Receipt.Truncated(37, true));
        Receipt.Cut cut = new Receipt.Cut(2_000, false);
        Receipt receipt = draft().ofStop(topic(Permit.CONSISTENT), NOW_MS, partitions, cut, 5L);
        assertThat(receipt.partitions().get(0))
                .extracting(
                        PartitionReceipt::recordsBehind,
                        PartitionReceipt::lag,
                        PartitionReceipt::msBehind,
                        PartitionReceipt::remark)
                .containsExactly(40L, 3L, 2_000L, null);
        assertThat(receipt.offsetsAgeMs()).isEqualTo(5);
        assertThat(ReceiptText.line(receipt)).contains("the lag was 3 ", "37 mirrored offsets truncated and salvaged");
    }

    @ParameterizedTest
    @CsvSource({
        "100, 100,",
        "100, -1,",
        "100, 99, OFFSET_GAP_MISSED",
        "100, 0, OFFSET_GAP_MISSED",
        "99, 99, OFFSET_GAP_EXCEEDED"
    })
    void aGapMustBeInTheLogAndEndAboveTheSourcesOffsets(long size, long end, String code) {
        Receipt receipt = draft().ofStop(
                        topic(Permit.OFFSET_GAP),
                        NOW_MS,
                        partition(report(STOP_ID, NOW_MS, 0, end), null, new OffsetGap(0, size, false), null),
                        null,
                        null);
        assertThat(receipt.maySkip()).isEqualTo(Stream.ofNullable(code).toList());
    }

    private static CopyBack restored(long offset) {
        return new CopyBack(1, new CopyBack.Original(0, 0, 120, false, 0), null, List.of(1), STOP_ID, offset);
    }

    @Test
    void handedOverRecordsAreMissingUnlessTheyWereRestored() {
        assertThat(row(report(STOP_ID, NOW_MS, 119, 120), restored(119)).recordsBehind())
                .isEqualTo(1);
        assertThat(row(report(STOP_ID, NOW_MS, 120, 121), restored(120)).remark())
                .isEqualTo(StatusCode.HANDOVER_RESTORED.of("lastOffset", 119).text());
    }

    @Test
    void aStopIsDatedByItsFirstPartitionAndDoubtsAreRemarked() {
        StopReport lost = new StopReport(
                Statuses.id("t"),
                null,
                null,
                "state lost",
                new StopReport.Before(StopFigures.UNKNOWN, false, "denied"));
        assertThat(row(lost, null).remark()).contains("state lost", "denied");
        assertThat(row(report(STOP_ID - 1, NOW_MS, 0, 1), null).remark()).isNotNull();
        assertThat(ReceiptDraft.stoppedAtMs(List.of(
                        lost,
                        report(STOP_ID - 1, 1, 0, 1),
                        report(STOP_ID, -1, 0, 1),
                        report(STOP_ID, 9, 0, 1),
                        report(STOP_ID, 5, 0, 1))))
                .contains(5L);
    }

    @Test
    void aHandoverMissesNoRecords() {
        PushedTopic topic = new PushedTopic(
                "t", Uuid.ONE_UUID, new Push("m", 1, STOP_ID, Push.Stage.HANDED_OVER, false, null, List.of()));
        Receipt receipt = draft(StatusCode.HANDOVER_OFFSETS_DIFFER.of("groups", "g"))
                .ofHandover(topic, List.of(0L, 8L), false, NOW_MS);
        assertThat(receipt.handover()).isTrue();
        assertThat(receipt.partitions())
                .hasSize(2)
                .endsWith(new PartitionReceipt(1, -1, 8, -1, 8, 8, 0, 0, 0, 0, false, List.of(), null, LeftOut.NONE));
        assertThat(receipt.maySkip()).containsExactly(StatusCode.HANDOVER_OFFSETS_DIFFER.name());
    }

    @Test
    void aPartitionWithoutAStoredPositionHasNoOffsetGap() {
        OffsetGap gap = new OffsetGap(0, 1_000, false);
        StopReport unknown = new StopReport(Statuses.id("t"), null, null, null, StopReport.Before.UNKNOWN);
        assertThat(Stream.of(report(STOP_ID, NOW_MS, 60, -1), unknown))
                .extracting(report ->
                        draft().ofStop(topic(Permit.OFFSET_GAP), NOW_MS, partition(report, null, gap, null), null, null)
                                        .partitions()
                                        .get(0)
                                        .offsetGap()
                                != null)
                .containsExactly(true, false);
    }
}
