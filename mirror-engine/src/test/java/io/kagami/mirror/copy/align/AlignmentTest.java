package io.kagami.mirror.copy.align;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AlignmentTest {

    private final AlignmentFixture fixture = new AlignmentFixture();
    private final PartitionAlignment part = fixture.part;
    private final Alignment alignment = fixture.alignment();

    private void assertOnly(String... results) {
        fixture.settle();
        assertThat(fixture.results).containsExactly(results);
        assertThat(fixture.failures).isEmpty();
        assertThat(fixture.removals).isEmpty();
    }

    private void assertFails(StatusCode code) {
        fixture.settle();
        assertThat(fixture.failureCodes()).containsExactly(code);
        assertThat(fixture.results).isEmpty();
        assertThat(fixture.removals).isEmpty();
    }

    @Test
    void anOfflineLogAndAnAppendInFlightAreAwaited() {
        fixture.command(Origin.FAILURE);
        fixture.position = Optional.empty();
        alignment.align(part);
        assertOnly();

        fixture.position = AlignmentFixture.log(0, 5);
        part.fetch().beginWrite();
        assertOnly();

        part.fetch().endWrite();
        assertOnly("aligned");
    }

    @Test
    void aLogThatGoesOfflineDuringTheLookupIsComparedOnceItIsBack() {
        fixture.command(Origin.FAILURE);
        alignment.align(part);
        fixture.position = Optional.empty();
        assertOnly();

        fixture.position = AlignmentFixture.log(0, 5);
        assertOnly("aligned");
    }

    @Test
    void aTopicWithAnotherIdIsNotAligned() {
        fixture.command(Origin.FAILURE);
        fixture.node.client.putTopic("t", new Uuid(7, 7), 1, Errors.NONE);
        fixture.node.refreshMetadata();
        alignment.align(part);

        assertFails(StatusCode.TOPIC_RECREATED);
    }

    @Test
    void aLaterActionDiscardsTheResponses() {
        fixture.sourceDiffersFrom(3);
        alignment.outOfRange(part);
        alignment.newLeader(part);
        alignment.diverged(part, 0, 3);
        fixture.fetched.action++;

        assertOnly();
    }

    @ParameterizedTest
    @CsvSource({"3, LOGS_DIVERGE", "5, DIVERGENCE_NOT_CONFIRMED"})
    void aDivergingEpochFailsForGoodOnlyIfTheRecordsDiffer(long firstDifferent, StatusCode code) {
        fixture.sourceDiffersFrom(firstDifferent);
        alignment.diverged(part, 0, 3);

        assertFails(code);
        assertThat(fixture.failures.get(0).permanent()).isEqualTo(code == StatusCode.LOGS_DIVERGE);
    }

    @Test
    void aDivergenceThatCannotBeLocatedIsAlignedAgain() {
        fixture.node.client.startOffsets.clear();
        alignment.diverged(part, 0, 3);

        assertFails(StatusCode.DIVERGENCE_NOT_LOCATED);
    }

    @Test
    void aSourceThatLosesHandedOverRecordsIsNotFollowed() {
        fixture.handOver(4);
        fixture.sourceDiffersFrom(3);
        alignment.diverged(part, 0, 3);

        assertFails(StatusCode.valueOf(
                fixture.copyBack.orElseThrow().lostFrom(3).cause().code()));
    }

    @Test
    void aDivergenceAboveTheHandedOverRecordsIsAnOrdinaryOne() {
        fixture.handOver(3);
        fixture.sourceDiffersFrom(3);
        alignment.diverged(part, 0, 3);

        assertFails(StatusCode.LOGS_DIVERGE);
    }

    @ParameterizedTest
    @CsvSource({"3, 3", "5, 5"})
    void anUncleanElectionTruncatesOnlyWhatDiffers(long firstDifferent, long endOffset) {
        fixture.fetched.state = new PartitionState(Phase.ULE_RECOVERY, 1, Origin.UNCLEAN_ELECTION, 0, null);
        fixture.sourceDiffersFrom(firstDifferent);
        alignment.converge(part);
        fixture.settle();

        assertThat(fixture.results).containsExactly("converged");
        assertThat(fixture.position).isEqualTo(AlignmentFixture.log(0, endOffset));
        assertThat(fixture.ledger).hasSize(endOffset < 5 ? 1 : 0);
    }

    @Test
    void aRecopyWaitsForTheSourcesLogStartOffset() {
        fixture.command(Origin.FAILURE, Permit.RECOPY);
        fixture.node.client.startOffsets.clear();
        alignment.align(part);
        assertOnly();

        fixture.node.client.startOffsets.put(0, 2L);
        fixture.node.loop.run(10_000);
        assertThat(fixture.position).isEqualTo(AlignmentFixture.log(2, 2));
        assertThat(fixture.ledger)
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(Kind.FAILBACK_CUT, 0L, 4L));
    }

    @Test
    void aRecopyWithoutTheRightToReadKeepsTheLog() {
        fixture.command(Origin.FAILURE, Permit.RECOPY);
        fixture.node.client.listOffsetsError = Errors.TOPIC_AUTHORIZATION_FAILED;
        fixture.node.client.startOffsets.clear();
        alignment.align(part);

        assertFails(StatusCode.READ_DENIED);
    }

    @Test
    void aLogThatCannotBeMovedToTheSourcesStartIsAlignedAgain() {
        fixture.position = AlignmentFixture.log(0, 0);
        fixture.node.client.startOffsets.put(0, 7L);
        fixture.node.local.put("remove", any -> failedFuture(new IllegalStateException()));
        alignment.outOfRange(part);

        assertFails(StatusCode.LOG_RESET_FAILED);
    }

    @Test
    void aNewLeaderThatCannotBeComparedYetIsAskedAgain() {
        fixture.position = AlignmentFixture.log(5, 5);
        fixture.node.local.put("lastBatch", any -> failedFuture(new IllegalStateException()));
        alignment.newLeader(part);
        assertOnly();

        fixture.node.local.put("lastBatch", any -> completedFuture(Optional.empty()));
        fixture.node.loop.run(10_000);
        assertOnly("resumeFetching");
    }

    @ParameterizedTest
    @CsvSource({
        "FAILURE, , false, LOGS_DIVERGE, 5, ''",
        "FAILURE, , true, aligned, 3, TRUNCATED 3-4",
        "FAILURE, TRUNCATE_LOCAL, false, aligned, 3, TRUNCATED 3-4",
        "ALIGNMENT, TRUNCATE_LOCAL, false, LOGS_DIVERGE, 5, ''"
    })
    void anEpochThatEndsEarlierIsTruncatedOnlyIfTheTopicOrThisCommandAllowsIt(
            Origin origin, Permit permit, boolean follows, String outcome, long endOffset, String entries) {
        fixture.command(origin, permit);
        fixture.followUncleanElections(follows);
        fixture.node.client.endEpochs(epoch -> new EpochAnswer(0, 3));
        alignment.align(part);

        fixture.assertEnds(outcome, 0, endOffset, entries);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 5, false, resumeFetching",
        "0, 3, false, LOGS_DIVERGE",
        "0, 3, true, followUnclean",
        "-1, -1, true, EPOCH_UNKNOWN"
    })
    void aNewLeaderIsFetchedFromOnlyIfItsEpochCoversTheLog(int epoch, long epochEnd, boolean follows, String outcome) {
        fixture.followUncleanElections(follows);
        fixture.node.client.endEpochs(requested -> new EpochAnswer(epoch, epochEnd));
        alignment.newLeader(part);

        fixture.assertEnds(outcome, 0, 5, "");
        assertThat(fixture.fetched.takeComparison(0)).isEqualTo(epochEnd == 5);
    }

    @Test
    void recordsThatWereRewrittenInTheSameEpochDiverge() {
        fixture.command(Origin.ALIGNMENT);
        fixture.node.client.endEpochs(epoch -> new EpochAnswer(0, 5));
        fixture.sourceDiffersFrom(3);
        alignment.align(part);

        assertFails(StatusCode.LOGS_DIVERGE);
        fixture.assertFailureNames(3, 5);
    }

    @ParameterizedTest
    @CsvSource({"FAILURE, 5, RETENTION_GAP 0-4", "FAILURE, 4, ''", "ALIGNMENT, 5, ''"})
    void aRecoverReportsALogThatCanNoLongerBeCompared(Origin origin, long sourceStart, String entries) {
        fixture.command(origin);
        fixture.sourceStartsAt(sourceStart);
        alignment.align(part);

        fixture.assertEnds("aligned", 0, 5, entries);
    }

    @Test
    void fetchingResumesAfterARetentionGap() {
        fixture.sourceStartsAt(9);
        alignment.outOfRange(part);

        fixture.assertEnds("resumeFetching", 9, 9, "RETENTION_GAP 5-8");
    }

    @ParameterizedTest
    @CsvSource({
        "UNCLEAN_ELECTION, true, true, ''",
        "UNCLEAN_ELECTION, true, false, aligned",
        "UNCLEAN_ELECTION, false, true, aligned",
        "ALIGNMENT, true, true, aligned"
    })
    void onlyATruncationAfterAnUncleanElectionWaitsForReplicasThatAreOutOfSync(
            Origin origin, boolean follows, boolean truncated, String outcome) {
        fixture.command(origin);
        fixture.followUncleanElections(follows);
        fixture.cuts = truncated ? Cuts.NONE.with(5, 0) : Cuts.NONE;
        fixture.node.local.put("replicasApart", arguments -> (boolean) arguments[1] ? List.of(2) : List.of());
        alignment.align(part);

        assertThat(fixture.outcome()).isEqualTo(outcome);
    }

    @ParameterizedTest
    @CsvSource({
        "ALIGNMENT, " + 2 * EpochFence.JUMP_MAX + ", EPOCH_JUMPED",
        "FAILURE, " + 2 * EpochFence.JUMP_MAX + ", aligned",
        "FAILURE, " + (EpochFence.EPOCH_MAX + 1) + ", EPOCH_TOO_HIGH"
    })
    void onlyACommandAcceptsAnEpochJumpAndNoneAnOverflow(Origin origin, int leaderEpoch, String outcome) {
        fixture.command(origin);
        assertThat(fixture.node.source.hint("t", 0, 1, leaderEpoch)).isTrue();
        alignment.align(part);

        assertThat(fixture.outcome()).isEqualTo(outcome);
    }
}
