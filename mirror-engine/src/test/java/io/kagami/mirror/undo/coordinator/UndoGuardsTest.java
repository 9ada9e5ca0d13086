package io.kagami.mirror.undo.coordinator;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.BackupPoints;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.status.TargetLog;
import io.kagami.mirror.undo.coordinator.core.UnitState.Obstacle;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The topic has one partition with 100 records, of which a point has the first 50. */
class UndoGuardsTest {
    private static final long POINT_INDEX = 5;
    private static final long POINT_MS = 1_000;

    private final MirrorFixture fixture = new MirrorFixture();
    private final UndoContext context =
            new UndoContext(fixture.mirror, null, null, null, null, null, null, null, null, null, null, null);

    private PastState past(int partitions) {
        BackupPoints.Topic topic = new BackupPoints.Topic(
                TOPIC_ID, Map.of(), Collections.nCopies(partitions, new BackupPoints.Log(0, 50, 0, 0)));
        BackupPoints.Point point =
                new BackupPoints.Point("key", POINT_INDEX, POINT_MS, Map.of("t", topic), Map.of(), Map.of());
        return new PastState(fixture.mirror, point, Optional.empty(), false);
    }

    private TopicReview review(PartitionStatus status, Uuid sourceId, List<Long> sourceEnds, Optional<PastState> past) {
        UndoTarget.State source = new UndoTarget.State(
                new Topic("t", sourceId, sourceEnds.size(), 1, 0, 0, List.of(0)),
                sourceEnds.stream()
                        .map(end -> new TargetLog(0, 0, end, end, end, List.of()))
                        .toList(),
                new TargetConfigs(Map.of(), Set.of()));
        return new TopicReview(
                context, context.copy("t"), Optional.empty(), source, List.of(status), List.of(), past, true);
    }

    private static String haltOf(Runnable check) {
        Throwable thrown = catchThrowable(check::run);
        return thrown == null ? null : ((Halt) thrown).notice().code();
    }

    @ParameterizedTest
    @CsvSource({
        // The point's partitions, whether the source's topic is new, and the end offset of its second partition.
        "1, false, 5, ",
        "2, false, 0, UNDO_IMPOSSIBLE",
        "1, true,  0, ",
        "1, true,  5, UNDO_IMPOSSIBLE"
    })
    void aReturnToAPointLosesNoPartition(int partitions, boolean recreated, long secondEnd, String refusal) {
        TopicReview review = review(
                Statuses.mirroring("t", 100, 0, -1),
                recreated ? new Uuid(0, 9) : TOPIC_ID,
                List.of(100L, secondEnd),
                Optional.of(past(partitions)));
        assertThat(haltOf(review::requirePossible)).isEqualTo(refusal);
    }

    @ParameterizedTest
    @CsvSource({
        "HANDOVER_LOST, -1, HANDOVER_LOST",
        "PUSH_DIFFERS, -1, UNDO_IMPOSSIBLE",
        "PUSH_DIFFERS, 1, ",
        "RETENTION_GAP_KEPT, -1, "
    })
    void aCopyThatHasFailedForGoodIsNotPushed(String failure, int attempt, String refusal) {
        PartitionStatus failed = Statuses.failed("t", attempt, new Notice(failure, Map.of()));
        assertThat(haltOf(review(failed, TOPIC_ID, List.of(100L), Optional.empty())::requirePossible))
                .isEqualTo(refusal);
    }

    @ParameterizedTest
    @CsvSource({
        // The kind, metadata index, time and first offset of the entry.
        "UNDONE,    6, 1001, 49, true",
        "TRUNCATED, 6, 1001, 49, false",
        "UNDONE,    5, 1001, 49, false",
        "UNDONE,    6, 1000, 49, false",
        "UNDONE,    6, 1001, 50, false"
    })
    void aPointReversesOnlyALaterUndoThatHasRemovedItsRecords(
            LedgerEntry.Kind kind, long index, long timeMs, long first, boolean reverses) {
        LedgerEntry entry =
                new LedgerEntry(timeMs, "m", "t", TOPIC_ID, 0, kind, first, 99, index, 0, "", null, null, null);
        assertThat(past(1).reverses(entry)).isEqualTo(reverses);
    }

    @Test
    void aRefusedCommandEndsTheUndo() {
        UndoNotes notes = new UndoNotes();
        TopicResult done = TopicResults.ok("a");
        notes.requireSuccess(List.of(done));
        assertThat(haltOf(() -> notes.requireSuccess(
                        List.of(done, TopicResults.invalidState("b", StatusCode.SUPERSEDED.of())))))
                .isEqualTo("SUPERSEDED");
        short timedOut = Errors.REQUEST_TIMED_OUT.code();
        assertThat(Refused.codeOf(
                        catchThrowable(() -> notes.requireSuccess(List.of(new TopicResult("b", timedOut, "late"))))))
                .isEqualTo(timedOut);
    }

    @Test
    void noPhaseBeginsAfterTheCommandHasEnded() {
        Operation operation = TestOperations.drain(fixture.loop, "t");
        UndoProgress progress = new UndoProgress(fixture.mirror, operation, List.of("t"));
        progress.begin(UndoProgress.Phase.STOP);
        operation.finish();
        assertThat(haltOf(() -> progress.begin(UndoProgress.Phase.PUSH))).isEqualTo("SUPERSEDED");
    }

    private static Optional<Obstacle> backlog(long lag, boolean fillers, Notice... notes) {
        return UnitPush.backlog(
                List.of(new MirrorPartitionDescription(
                        0, PushState.PUSHING.name(), 0, 9, 0, 9, lag, 0, 0, 0, 0, 0, null, null, null, List.of(notes))),
                fillers);
    }

    @Test
    void theHandoverWaitsForTheRecordsAndTheSweep() {
        assertThat(backlog(0, false)).isEmpty();
        assertThat(backlog(0, true)).isPresent();
        assertThat(backlog(-1, false)).isPresent();
    }

    @Test
    void writtenRecordsAreProgressAndAnotherErrorIsNot() {
        Notice retrying = StatusCode.PUSH_RETRYING.of("reason", "one error");
        Object before = backlog(5, false, retrying).orElseThrow().progress();
        assertThat(backlog(4, false, retrying).orElseThrow().progress()).isNotEqualTo(before);
        assertThat(backlog(5, false, retrying.with("reason", "another"))
                        .orElseThrow()
                        .progress())
                .isEqualTo(before);
    }
}
