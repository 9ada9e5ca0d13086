package io.kagami.mirror.copy.align;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.Permit;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where an alignment puts a log without records. Unless a test changes them, the log is empty at offset 5 and the source's begins at 2. */
class EmptyLogAlignmentTest {

    private final AlignmentFixture fixture = new AlignmentFixture();
    private final Alignment alignment = fixture.alignment();

    @BeforeEach
    void emptyTheLog() {
        fixture.position = AlignmentFixture.log(5, 5);
        fixture.sourceStartsAt(2);
    }

    private void align(Origin origin, Permit... permits) {
        fixture.command(origin, permits);
        alignment.align(fixture.part);
    }

    @ParameterizedTest
    @CsvSource({"START, , false, 4", "START, RECOPY, false, 2", "START, , true, 2", "FAILURE, , false, 2"})
    void onlyAnUntouchedLogBeginsAtTheStartPosition(Origin origin, Permit permit, boolean truncated, long offset) {
        fixture.position = AlignmentFixture.log(0, 0);
        fixture.leaveOut(4);
        fixture.cuts = truncated ? Cuts.NONE.with(0, 0) : Cuts.NONE;
        align(origin, permit);

        fixture.assertEnds("aligned", offset, offset, "");
    }

    @Test
    void aLogThatGoesOfflineAfterItsMoveIsAwaited() {
        fixture.position = AlignmentFixture.log(0, 0);
        fixture.node.local.put("remove", any -> {
            fixture.position = Optional.empty();
            return completedFuture(AlignmentFixture.log(2, 2).orElseThrow());
        });
        align(Origin.START);
        assertThat(fixture.outcome()).isEmpty();

        fixture.position = AlignmentFixture.log(2, 2);
        assertThat(fixture.outcome()).isEqualTo("aligned");
    }

    @ParameterizedTest
    @CsvSource({"5, 2, 2, 1", "5, 5, 5, 0", "0, 2, 5, 0"})
    void aRecopyMovesBackOnlyForLeftOutOffsetsThatTheSourceStillHas(
            long leftOut, long sourceStart, long offset, int moves) {
        fixture.keepDigest();
        fixture.leaveOut(leftOut);
        fixture.sourceStartsAt(sourceStart);
        align(Origin.FAILURE, Permit.RECOPY);

        assertThat(fixture.outcome()).isEqualTo("aligned");
        assertThat(fixture.position).isEqualTo(AlignmentFixture.log(offset, offset));
        assertThat(fixture.removals).hasSize(moves);
    }

    @ParameterizedTest
    @CsvSource({
        "FAILURE, false, 2, RETENTION_GAP 0-1 FAILBACK_CUT 2-4",
        "FAILURE, true, 5, ''",
        "ALIGNMENT, false, 5, ''"
    })
    void aRecoverCopiesAgainWhatNoDigestProves(Origin origin, boolean digest, long offset, String entries) {
        if (digest) {
            fixture.keepDigest();
        }
        align(origin);

        fixture.assertEnds("aligned", offset, offset, entries);
        assertThat(fixture.rewinds).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, EMPTY_LOG_DIVERGES, 5, ''", "true, aligned, 2, RETENTION_GAP 0-1 TRUNCATED 2-4"})
    void aReplacedLastRecordMovesTheLogBackOnlyIfTheTopicAllowsIt(
            boolean follows, String outcome, long offset, String entries) {
        fixture.keepDigest();
        fixture.sourceDiffersFrom(4);
        fixture.followUncleanElections(follows);
        align(Origin.ALIGNMENT);

        fixture.assertEnds(outcome, offset, offset, entries);
    }

    @ParameterizedTest
    @CsvSource({"4, false, EMPTY_LOG_DIVERGES", "4, true, followUnclean", "5, true, resumeFetching"})
    void aNewLeaderIsComparedWithTheDigest(long firstDifferent, boolean follows, String outcome) {
        fixture.keepDigest();
        fixture.sourceDiffersFrom(firstDifferent);
        fixture.followUncleanElections(follows);
        alignment.newLeader(fixture.part);

        fixture.assertEnds(outcome, 5, 5, "");
    }

    @ParameterizedTest
    @CsvSource({"2, 2, FAILBACK_CUT 2-4", "5, 5, ''"})
    void aStartMovesBackToTheLastMirroredOffsetWithoutAPermit(long stop, long offset, String entries) {
        fixture.keepDigest();
        fixture.stoppedAt(stop);
        align(Origin.START);

        fixture.assertEnds("aligned", offset, offset, entries);
    }
}
