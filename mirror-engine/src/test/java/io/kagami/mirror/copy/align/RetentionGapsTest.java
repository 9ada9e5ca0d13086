package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.Removal;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.ports.LocalConfigs;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The log ends at offset 5, and the source's begins at 9. */
class RetentionGapsTest {

    private static final long SOURCE_START = 9;

    private final AlignmentFixture fixture = new AlignmentFixture();
    private final List<String> outcomes = new ArrayList<>();
    private final Deque<LocalPartitions.Result> appends = new ArrayDeque<>();

    @BeforeEach
    void acceptPadding() {
        fixture.node.local.put(
                "appendMirrored",
                any -> completedFuture(
                        new LocalPartitions.AppendOutcome(appends.remove(), fixture.position.orElseThrow())));
    }

    private void handle() {
        MirrorFixture node = fixture.node;
        LogTruncator truncator = new LogTruncator(node.mirror);
        TruncationGuard guard = new TruncationGuard(node.mirror.executor(), node.source);
        TruncationPlanner planner = new TruncationPlanner(node.mirror, node.source, truncator, guard);
        RetentionGaps gaps = new RetentionGaps(
                node.mirror,
                node.source,
                planner,
                truncator,
                guard,
                fixture.retention,
                fixture.deletions,
                fixture.events);
        Position at = fixture.position.orElseThrow();
        gaps.handle(
                new RetentionGaps.Gap(
                        fixture.part,
                        () -> true,
                        at,
                        at.endOffset(),
                        SOURCE_START,
                        () -> outcomes.add("continued"),
                        reason -> outcomes.add("retried")),
                () -> outcomes.add("followed"));
        fixture.settle();
    }

    private void assertRestarted(long firstMissing) {
        assertThat(outcomes).containsExactly("continued");
        assertThat(fixture.position).isEqualTo(AlignmentFixture.log(SOURCE_START, SOURCE_START));
        assertThat(fixture.ledger)
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(Kind.RETENTION_GAP, firstMissing, SOURCE_START - 1));
        assertThat(fixture.part.retentionGap()).map(Notice::code).contains(StatusCode.RETENTION_GAP.name());
        assertThat(fixture.part.fetch().hasSkipped(firstMissing, firstMissing)).isTrue();
    }

    private void assertKept(String... expected) {
        assertThat(outcomes).containsExactly(expected);
        assertThat(fixture.removals).isEmpty();
    }

    private void findMistake() {
        fixture.mistake = Optional.of(
                new DeletionCheck.Mistake(PARTITION, new Removal.Extent(0, SOURCE_START), "unread", Map.of(), true));
    }

    private void startWithHeldRecords() {
        fixture.command(Origin.START);
        fixture.verdicts.addAll(List.of(RetentionCheck.Verdict.UNKNOWN, RetentionCheck.Verdict.HELD));
    }

    @Test
    void anUnknownVerdictIsAskedForAgain() {
        fixture.verdicts.addAll(List.of(RetentionCheck.Verdict.UNKNOWN, RetentionCheck.Verdict.HELD));
        handle();

        assertKept();
        assertThat(fixture.failureCodes()).containsExactly(StatusCode.RETENTION_GAP_KEPT);
        fixture.assertFailureNames(0, 5);
    }

    @Test
    void handedOverRecordsAreNoLoss() {
        fixture.handOver(SOURCE_START);
        fixture.verdicts.add(RetentionCheck.Verdict.UNKNOWN);
        handle();

        assertKept("followed");
        assertThat(fixture.ledger).isEmpty();
    }

    @Test
    void theLossBeginsWhereTheHandedOverRecordsEnd() {
        fixture.handOver(7);
        handle();

        assertRestarted(7);
    }

    @Test
    void unreadHandedOverRecordsAreDeletedOnlyOnRequest() {
        fixture.handOver(SOURCE_START);
        findMistake();
        handle();
        assertKept();
        assertThat(fixture.failureCodes()).containsExactly(StatusCode.RETENTION_GAP_KEPT);

        fixture.command(Origin.FAILURE, Permit.TRUNCATE_LOCAL);
        handle();
        assertThat(fixture.position).isEqualTo(AlignmentFixture.log(SOURCE_START, SOURCE_START));
    }

    @Test
    void aStartPadsALogWithHeldRecords() {
        startWithHeldRecords();
        appends.add(LocalPartitions.Result.APPENDED);
        handle();

        assertKept("continued");
        assertThat(appends).isEmpty();
        assertThat(fixture.ledger)
                .extracting(LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactly(tuple(5L, 8L));
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_SPACE", "STALE"})
    void refusedPaddingIsRetried(LocalPartitions.Result result) {
        startWithHeldRecords();
        appends.add(result);
        handle();

        assertKept("retried");
    }

    @Test
    void aStartHaltsIfTheGapHasNoRoomForTheAbortMarkers() {
        startWithHeldRecords();
        ProducerEntry open = new ProducerEntry(1, (short) 0, 0, 0, 0, List.of(), null);
        fixture.node.local.put("openTransactions", any -> completedFuture(Collections.nCopies(5, open)));
        handle();

        assertKept();
        assertThat(fixture.failureCodes()).containsExactly(StatusCode.RETENTION_GAP_KEPT);
    }

    @Test
    void theEndOfTheGapIsNotTakenFromAMovedStartOrAnIncompleteBatch() {
        startWithHeldRecords();
        fixture.fetchesFail(Errors.OFFSET_OUT_OF_RANGE);
        handle();
        startWithHeldRecords();
        fixture.node.client.onFetch(offset ->
                StubSource.records(TemporaryLog.batch(offset, 0).build().limit(30)));
        handle();

        assertKept("retried", "retried");
        assertThat(fixture.ledger).isEmpty();
    }

    @Test
    void aLedgerThatCannotBeWrittenStopsThePadding() {
        startWithHeldRecords();
        fixture.node.ledger.put("add", any -> failedFuture(new IllegalStateException()));
        handle();

        assertKept();
        assertThat(fixture.failureCodes()).containsExactly(StatusCode.LEDGER_WRITE_FAILED);
    }

    @Test
    void anEmptyLogHasNothingToHoldOrToReview() {
        fixture.position = AlignmentFixture.log(5, 5);
        fixture.verdicts.add(RetentionCheck.Verdict.HELD);
        findMistake();
        handle();

        assertRestarted(5);
    }

    @ParameterizedTest
    @CsvSource({"8, true", "9, false"})
    void aLogIsPaddedWhileTheConsistentCutNeedsItsRecords(long heldOffset, boolean padded) {
        fixture.node.configure("failover.consistent", "true");
        LocalConfigs configs = port(
                LocalConfigs.class, Map.of("hold", any -> new CutHold(0, 0, heldOffset), "overrides", any -> Map.of()));
        fixture.node.cluster.put("configs", any -> configs);
        appends.add(LocalPartitions.Result.APPENDED);
        handle();

        assertThat(outcomes).containsExactly("continued");
        assertThat(appends).hasSize(padded ? 0 : 1);
        assertThat(fixture.removals).hasSize(padded ? 0 : 1);
        assertThat(fixture.entries()).isEqualTo("RETENTION_GAP 5-8");
    }

    @ParameterizedTest
    @CsvSource({
        "9, 9, UNREAD_DELETED 0-8 RETENTION_GAP 5-8",
        "7, 7, UNREAD_DELETED 0-8 RETENTION_GAP 5-6",
        "5, 5, UNREAD_DELETED 0-8",
        "4, 9, UNREAD_DELETED 0-8 RETENTION_GAP 5-8"
    })
    void afterAMistakeTheSourcesFirstBatchIsCopiedWholeUnlessItOverlapsTheLog(
            long baseOffset, long restartOffset, String entries) {
        BatchBuilder batch = TemporaryLog.batch(baseOffset, 0);
        for (long offset = baseOffset; offset < SOURCE_START; offset++) {
            batch.append(1, null, new byte[1]);
        }
        ByteBuffer first = batch.build();
        fixture.node.client.onFetch(offset -> StubSource.records(first.duplicate()));
        findMistake();
        handle();

        assertThat(outcomes).containsExactly("continued");
        assertThat(fixture.position).isEqualTo(AlignmentFixture.log(restartOffset, restartOffset));
        assertThat(fixture.entries()).isEqualTo(entries);
        assertThat(fixture.fetched.fetchOffset(restartOffset, 0)).isEqualTo(SOURCE_START);
    }
}
