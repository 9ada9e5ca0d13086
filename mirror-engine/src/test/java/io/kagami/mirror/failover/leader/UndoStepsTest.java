package io.kagami.mirror.failover.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.LogRewrite.Prefix;
import io.kagami.mirror.core.failover.LogRewrite.Rewind;
import io.kagami.mirror.core.failover.LogRewrite.SavedFile;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.CoordinatorLink;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.status.KeptItem.Cause;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stop of an undo has the ID 2. Its point has the offsets 2 to 4, with the timestamp 1. */
class UndoStepsTest {
    private static final long STOP_ID = 2;
    private static final LastPosition POSITION = new LastPosition(STOP_ID, "m", 1, 5, 0);
    private static final String RANGE = "0123456789ab";

    private final MirrorFixture fixture = new MirrorFixture();
    private final StoppingLog log = new StoppingLog(fixture, 2, 9);
    private TemporaryLog records;
    private Cuts truncations = Cuts.NONE;
    private LastPosition stored;
    private long retainedFrom;
    private long retainedTo;
    private long backupEnd = 5;
    private Flag option = Mark.UNDO;

    @BeforeEach
    void open(@TempDir Path root) {
        records = new TemporaryLog(root);
        fixture.local.put("log", any -> Optional.of(records.leaderLog()));
        fixture.journal.put("cuts", any -> truncations);
        fixture.journal.put("lastPosition", any -> Optional.ofNullable(stored));
        fixture.groups.put("fenceCommits", any -> log.called("fence").thenAccept(ignored -> {}));
        fixture.points.put("read", arguments -> StoppingLog.read(arguments[3], 2, backupEnd));
        fixture.local.put(
                "salvage",
                arguments -> log.called("keep " + arguments[2] + "-" + arguments[3])
                        .thenApply(kept -> Optional.of(new Salvaged(0, "path", "", 1))));
        fixture.ledger.put("add", arguments -> {
            LedgerEntry entry = (LedgerEntry) arguments[0];
            return log.called("entry " + entry.firstOffset() + "-" + (entry.lastOffset() + 1))
                    .thenApply(added -> entry);
        });
        log.retained.put("read", arguments -> StoppingLog.read(arguments[3], retainedFrom, retainedTo));
        log.retained.put("retain", arguments -> {
            RetainedRecords.Range range = (RetainedRecords.Range) arguments[1];
            retainedFrom = Math.max(range.from(), log.position.startOffset());
            retainedTo = range.to();
            return log.called("retain").thenApply(done -> List.of(0));
        });
    }

    @AfterEach
    void close() {
        records.close();
    }

    private static LogRewrite rewind(Uuid topicId, long expiredMs) {
        return LogRewrite.of(new Rewind("point", topicId, 1_000, 2_000, 2, 5, 0, 0, expiredMs, List.of()));
    }

    private UndoSteps rewrite(LogRewrite rewrite) {
        CoordinatorCalls coordinator =
                port(CoordinatorCalls.class, "rewritesOf", any -> completedFuture(Map.of(PARTITION, rewrite)));
        UndoSteps steps = new UndoSteps(
                fixture.mirror,
                new LeaderEvents(
                        fixture.mirror,
                        new CoordinatorLink(fixture.mirror, port(MirrorPeers.class, "on", any -> coordinator)),
                        () -> {}),
                new StopPositions(fixture.mirror, fixture.source),
                log.chunks,
                log.part,
                fixture.setRole(new TopicRole.Stopping(new TopicRole.Stop("m", false, false, false, Set.of(option)))));
        fixture.result(steps.rewrite(), 1_000);
        return steps;
    }

    private String changes() {
        return log.calls("keep", "retain", "ALL", "TAIL");
    }

    @ParameterizedTest
    @CsvSource({
        // The log's policy and offsets, and the time before which records have expired.
        "delete,  2, 9, 0, keep 5-9; TAIL 5",
        "delete,  0, 9, 0, keep 5-9; TAIL 5",
        "delete,  2, 5, 0, ''",
        "delete,  2, 4, 0, retain; ALL 2",
        "delete,  3, 9, 1, keep 5-9; retain; ALL 2",
        "delete,  3, 9, 2, keep 5-9; TAIL 5",
        "delete,  5, 9, 2, keep 5-9; TAIL 5",
        "delete,  6, 9, 2, keep 6-9; retain; ALL 2",
        "compact, 2, 5, 0, ''",
        "compact, 2, 6, 0, keep 5-6; retain; ALL 2",
        "compact, 1, 9, 0, keep 1-5; keep 5-9; retain; ALL 2"
    })
    void aReturnToAPointFirstKeepsWhatThePointLacks(
            String policy, long start, long end, long expiredMs, String expected) {
        fixture.overrides.put("cleanup.policy", policy);
        log.moveTo(start, end);
        UndoSteps steps = rewrite(rewind(TOPIC_ID, expiredMs));

        assertThat(changes()).isEqualTo(expected);
        assertThat(log.calls("entry")).isEqualTo(log.calls("keep").replace("keep", "entry"));
        assertThat(log.calls).endsWith("fence");
        assertThat(log.position.endOffset()).isEqualTo(5);
        assertThat(steps.position(POSITION)).isEqualTo(expected.contains("ALL") ? POSITION.withoutEpoch() : POSITION);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 5, keep 5-9; TAIL 5",
        "1, 4, keep 2-5; keep 5-9; retain; ALL 2",
        "9, 5, keep 2-5; keep 5-9; retain; ALL 2"
    })
    void aLogThatHasNotGrownFromThePointIsKeptAsAWhole(long topicId, long truncatedTo, String expected) {
        truncations = new Cuts(List.of(new Cuts.Cut(truncatedTo, 1_500)));
        rewrite(rewind(new Uuid(0, topicId), 0));

        assertThat(changes()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"3, keep 5-9; TAIL 5", "2, keep 5-9; retain; ALL 2"})
    void aLogThatWasCompactedSinceThePointIsRefilledWhateverItsPolicy(long compactedAtPoint, String expected) {
        records.log().appendReplicated(0, TemporaryLog.batch(4, 0).build(), 3);
        rewrite(LogRewrite.of(new Rewind("point", TOPIC_ID, 1_000, 2_000, 2, 5, compactedAtPoint, 0, 0, List.of())));

        assertThat(changes()).isEqualTo(expected);
    }

    @Test
    void theOffsetsOfThePointAreNotUsedAgain() {
        backupEnd = 3;
        log.moveTo(0, 0);
        rewrite(rewind(TOPIC_ID, 0));

        assertThat(log.position.endOffset()).isEqualTo(5);
    }

    @Test
    void aLogThatAnEarlierLeaderHasRefilledGetsNoEpoch() {
        retainedTo = 9;
        log.moveTo(2, 5);

        assertThat(rewrite(rewind(TOPIC_ID, 0)).position(POSITION)).isEqualTo(POSITION.withoutEpoch());
    }

    @ParameterizedTest
    @CsvSource({"UNDO, 1, true", "UNDO, 2, false", "STORED_MODE, 1, false"})
    void onlyAnUndoRewritesAndOnlyUntilItsPositionIsStored(Mark mark, long lastStopId, boolean rewrites) {
        option = mark;
        stored = new LastPosition(lastStopId, "m", 1, 5, 0);
        rewrite(rewind(TOPIC_ID, 0));

        assertThat(log.position.endOffset()).isEqualTo(rewrites ? 5 : 9);
    }

    @Test
    void purgedRecordsReturnBelowTheRetainedLog() {
        fixture.saved.put("read", arguments -> StoppingLog.read(arguments[2], 4, 20));
        log.moveTo(6, 8);
        rewrite(LogRewrite.of(new Prefix(List.of(new SavedFile(0, "path", 4)), 6)));

        assertThat(log.calls("retain", "ALL", "append"))
                .isEqualTo("retain; ALL 4; append 4@1; append 5@1; append 6@1; append 7@1");
    }

    @ParameterizedTest
    @CsvSource({"0, '', 9", "4, ALL 0, 4"})
    void aRollbackReplacesOnlyALogThatWasRetained(long retainedEnd, String expected, long end) {
        retainedTo = retainedEnd;
        rewrite(LogRewrite.ROLLBACK);

        assertThat(changes()).isEqualTo(expected);
        assertThat(log.position.endOffset()).isEqualTo(end);
    }

    /** What the stop does with a range. The log has the offsets 2 to 9 but 7, each with the value 0. */
    private String mark(Cause cause, long from, long to, long takenEnd, LongFunction<BatchBuilder> batches) {
        records.fillTo(7);
        records.log().appendMirrored(TemporaryLog.batch(8, 0).build());
        records.fillTo(10);
        records.log().advanceStart(2);
        KeptRange range = new KeptRange(
                RANGE, PARTITION, KeptRange.Purpose.of(cause), 0, from, to, false, Optional.empty(), null);
        fixture.saved.put("keptOf", any -> List.of(range));
        fixture.saved.put(
                "read",
                arguments -> Flow.attempt(
                        () -> completedFuture(batches.apply((Long) arguments[1]).build())));
        fixture.saved.put(
                "relabel", arguments -> log.called("range " + arguments[1]).thenAccept(ignored -> {}));
        fixture.saved.put(
                "markReturned",
                arguments -> log.called("range returned " + arguments[1]).thenAccept(ignored -> {}));
        Prefix prefix = new Prefix(List.of(new SavedFile(0, range.id().toString(), from)), takenEnd);
        fixture.result(new ReturnedRanges(
                        fixture.mirror, log.chunks, PARTITION, records.log().view(), Optional.of(prefix), STOP_ID)
                .mark());
        return log.calls("range").replace("range ", "");
    }

    @ParameterizedTest
    @CsvSource({
        // The range, the end of what the log has taken from it, and an offset at which it has another value.
        "PURGED, 2,  6,  0, -1, returned 2",
        "PURGED, 2,  6,  0, 2,  SOURCE_TRUNCATED",
        "PURGED, 2,  6,  0, 5,  SOURCE_TRUNCATED",
        "PURGED, 2,  6,  0, 6,  returned 2",
        "PURGED, 2,  6,  4, 3,  returned 2",
        "PURGED, 2,  6,  4, 4,  SOURCE_TRUNCATED",
        "PURGED, 1,  6,  4, -1, ''",
        "PURGED, 9,  10, 0, -1, returned 2",
        "PURGED, 9,  11, 0, -1, SOURCE_TRUNCATED",
        "PURGED, 10, 11, 0, -1, ''",
        "TAIL,   2,  6,  0, -1, ''"
    })
    void aRangeHasReturnedOnlyIfTheLogHasItsRecords(
            Cause cause, long from, long to, long taken, long other, String expected) {
        assertThat(mark(cause, from, to, taken, offset -> TemporaryLog.batch(offset, offset == other ? 1 : 0)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "delete,  false, 7,  0, SOURCE_TRUNCATED",
        "delete,  true,  7,  0, returned 2",
        "compact, false, 7,  0, returned 2",
        "compact, false, 8,  1, SOURCE_TRUNCATED",
        "compact, false, 10, 0, SOURCE_TRUNCATED"
    })
    void theLogMayLackOnlyWhatWasCompactedOrAborted(
            String policy, boolean transactional, long last, int value, String expected) {
        fixture.overrides.put("cleanup.policy", policy);

        assertThat(mark(Cause.PURGED, 6, last + 1, 0, offset -> {
                    BatchBuilder batch = TemporaryLog.batch(offset, offset == last ? value : 0);
                    return transactional ? batch.producer(1, (short) 0, 0).transactional() : batch;
                }))
                .isEqualTo(expected);
    }

    @Test
    void anUnreadableRangeStays() {
        assertThat(mark(Cause.PURGED, 2, 6, 0, offset -> {
                    throw new IllegalStateException("the range has no leader");
                }))
                .isEmpty();
    }
}
