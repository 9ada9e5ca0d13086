package io.kagami.mirror.copy.align;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AlignmentTest {

    private final AlignmentFixture fixture = new AlignmentFixture();
    private final PartitionAlignment part = fixture.part;
    private final Alignment alignment = new Alignment(
            fixture.node.mirror,
            fixture.node.source,
            fixture.probe(),
            fixture.retention,
            fixture.deletions,
            fixture.events);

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
}
