package io.kagami.mirror.failover.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.copy.CopyBack;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A handover has truncated a log with the offsets 2 to 7, and stop 9 interrupts the copy-back. */
class HandoverRestoreTest {
    private static final long STOP_ID = 9;

    private final MirrorFixture fixture = new MirrorFixture();
    private final StoppingLog log = new StoppingLog(fixture, 2, 5);
    private final HandoverRestore restore = new HandoverRestore(fixture.mirror, log.chunks, log.part);
    private CopyBack copy = copy(4, false);
    private long retainedEnd = 8;

    private static CopyBack copy(long keptOffset, boolean compacted) {
        return new CopyBack(
                1,
                new CopyBack.Original(2, keptOffset, 8, compacted, 0),
                new CopyBack.Pushed(0, 7, -1),
                List.of(0),
                0,
                -1);
    }

    @BeforeEach
    void retain() {
        log.retained.put("copyBack", any -> Optional.of(copy));
        log.retained.put("read", arguments -> StoppingLog.read(arguments[3], 2, retainedEnd));
        log.retained.put("storeRestored", arguments -> {
            copy = copy.restored((Long) arguments[2], (Long) arguments[3]);
            return log.called("store " + arguments[3]);
        });
    }

    /** Completes with the offset that the stop's control records follow. */
    private CompletableFuture<Long> stop() {
        return fixture.run(restore.close()
                .thenCompose(closed ->
                        restore.after(completedFuture(new LastPosition(STOP_ID, "m", 1, log.position.endOffset(), 0))))
                .thenApply(LastPosition::endOffset));
    }

    @ParameterizedTest
    @CsvSource({
        // Where the handover has truncated the log, and where the log and the retained records end now.
        "false, 4, 5, 8, '',              8",
        "false, 4, 5, 7, '',              7",
        "false, 4, 8, 8, '',              8",
        "false, 4, 9, 9, '',              9",
        "false, 4, 5, 9, '',              8",
        "false, 0, 1, 8, lower 2; ALL 2,  8",
        "false, 0, 2, 8, '',              8",
        "false, 0, 1, 0, '',              1",
        "true,  4, 4, 8, '',              8",
        "true,  4, 5, 8, lower 4; TAIL 4, 8",
        "true,  0, 5, 8, lower 2; ALL 2,  8",
        "true,  4, 8, 8, '',              8",
        "true,  4, 5, 0, '',              5"
    })
    void theLogIsRewoundOnlyIfTheRetainedRecordsMustAndCanReplaceIt(
            boolean compacted, long keptOffset, long end, long retainedTo, String removal, long restoredEnd) {
        copy = copy(keptOffset, compacted);
        log.moveTo(0, end);
        retainedEnd = retainedTo;

        assertThat(stop()).isCompletedWithValue(restoredEnd);
        assertThat(log.calls("lower", "ALL", "TAIL")).isEqualTo(removal);
        assertThat(log.calls).endsWith("force", "store " + restoredEnd);
    }

    @Test
    void aCompactedLogThatWasNotRewoundIsNotContinued() {
        copy = copy(4, true);
        retainedEnd = 0;
        fixture.result(restore.close());
        retainedEnd = 8;

        assertThat(fixture.result(restore.after(completedFuture(new LastPosition(STOP_ID, "m", 1, 5, 0))))
                        .endOffset())
                .isEqualTo(5);
    }

    @Test
    void aSupersededStopTruncatesNothing() {
        copy = copy(4, true);
        log.action++;

        assertThat(fixture.error(stop())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(log.calls("TAIL")).isEmpty();
    }

    @Test
    void theStopWaitsAMinuteForAHolder() {
        log.retained.put("read", any -> failedFuture(new IllegalStateException("the node is down")));
        assertThat(stop()).isCompletedExceptionally();
        fixture.loop.run(59_999);
        assertThat(stop()).isCompletedExceptionally();
        fixture.loop.run(1);

        assertThat(stop()).isCompletedWithValue(5L);
    }

    @Test
    void theLogKeepsAnEndOffsetThatMayHaveBeenStored() {
        retainedEnd = 6;
        log.retained.put("storeRestored", any -> failedFuture(new IllegalStateException("timed out")));
        assertThat(stop()).isCompletedExceptionally();
        retain();
        retainedEnd = 8;

        assertThat(stop()).isCompletedWithValue(6L);
    }
}
