package io.kagami.mirror.copy.align;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.mirror.status.RetentionCheck;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a start takes from an existing log, which has the offsets 0 to 7. */
class FirstAlignmentTest {

    private final AlignmentFixture fixture = new AlignmentFixture();

    @BeforeEach
    void fillTheLog() {
        fixture.position = AlignmentFixture.log(0, 8);
    }

    private void start(Permit... permits) {
        fixture.command(Origin.START, permits);
        fixture.alignment().align(fixture.part);
    }

    @ParameterizedTest
    @CsvSource({
        ", NO_ALIGNMENT_POSITION, 0, 8, ''",
        "TRUNCATE_LOCAL, NO_ALIGNMENT_POSITION, 0, 8, ''",
        "FROM_SCRATCH, aligned, 2, 2, FAILBACK_CUT 0-7"
    })
    void aLogWithoutACommonHistoryIsEmptiedOnlyOnRequest(
            Permit permit, String outcome, long startOffset, long endOffset, String entries) {
        fixture.sourceStartsAt(2);
        start(permit);

        fixture.assertEnds(outcome, startOffset, endOffset, entries);
    }

    @ParameterizedTest
    @CsvSource({"8, -1, , 8, ''", "5, 8, , 5, FAILBACK_CUT 5-7", "5, 6, TRUNCATE_LOCAL, 5, FAILBACK_CUT 5-7"})
    void mirroringResumesAtTheLastStop(long stop, long marksEnd, Permit permit, long endOffset, String entries) {
        fixture.stoppedAt(stop);
        fixture.stopMarksEndAt(marksEnd);
        start(permit);

        fixture.assertEnds("aligned", 0, endOffset, entries);
    }

    /** A source that begins at 12 leaves a retention gap, which would empty the log. */
    @ParameterizedTest
    @CsvSource({"5, 6, 0, 5", "8, -1, 12, 0", "5, 8, 12, 0"})
    void applicationRecordsStayWithoutAPermitAndTheFailureNamesThem(
            long stop, long marksEnd, long sourceStart, long firstNamed) {
        fixture.stoppedAt(stop);
        fixture.stopMarksEndAt(marksEnd);
        fixture.sourceStartsAt(sourceStart);
        start();

        fixture.assertEnds("LOCAL_RECORDS", 0, 8, "");
        fixture.assertFailureNames(firstNamed, 8);
    }

    @ParameterizedTest
    @CsvSource({"8, RETENTION_GAP 8-11", "5, FAILBACK_CUT 5-7 RETENTION_GAP 5-11"})
    void aRetentionGapBeginsAtTheLastMirroredOffset(long stop, String entries) {
        fixture.stoppedAt(stop);
        fixture.sourceStartsAt(12);
        start(Permit.TRUNCATE_LOCAL);

        fixture.assertEnds("aligned", 12, 12, entries);
    }

    @Test
    void heldRecordsOutlastARetentionGapSoItNeedsNoPermit() {
        fixture.stoppedAt(8);
        fixture.sourceStartsAt(12);
        fixture.kept = new HeldRecords(true, false);
        fixture.verdicts.add(RetentionCheck.Verdict.HELD);
        fixture.node.local.put("appendMirrored", any -> {
            fixture.position = AlignmentFixture.log(0, 12);
            return completedFuture(new AppendOutcome(Result.APPENDED, fixture.position.orElseThrow()));
        });
        start();

        fixture.assertEnds("aligned", 0, 12, "RETENTION_GAP 8-11");
        assertThat(fixture.removals).isEmpty();
    }

    @Test
    void noPermitTruncatesHandedOverRecords() {
        fixture.stoppedAt(5);
        fixture.handOver(7);
        start(Permit.TRUNCATE_LOCAL);

        fixture.assertEnds("HANDOVER_LOST", 0, 8, "");
    }
}
