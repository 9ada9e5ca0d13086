package io.kagami.mirror.sync.covered;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.sync.core.StopChoice;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** See {@link StoppingGroup}. */
class OffsetClampTest {
    private final StoppingGroup group = new StoppingGroup();
    private final MirrorFixture fixture = group.fixture;
    private final CoveredStore store = new CoveredStore(fixture.mirror);
    private final OffsetClamp clamp = new OffsetClamp(
            fixture.mirror,
            fixture.leaders,
            group.synced,
            new CoveredOffsets(fixture.mirror, group.synced, store, null, () -> 0));

    /** @param covered the group's offset in the round that the failover has chosen, or null */
    private CompletableFuture<Void> stop(FinalLog log, long onSource, State state, long current, Long covered) {
        fixture.setRole(MirrorFixture.stopped());
        group.sync(onSource, state);
        group.offset = current;
        if (covered != null) {
            store.fix(StoppingGroup.KEY, StoppingGroup.position(covered));
            store.put(TOPIC_ID, new StopChoice(1, 0, false, true, 0, "", List.of()));
        }
        return fixture.run(clamp.clamp(List.of(log)));
    }

    @ParameterizedTest
    @CsvSource({
        "8, SYNCED, 8, 5, 5",
        "8, SYNCED, 8, 1, 2",
        "8, SYNCED, 8, 9, 8",
        "8, SYNCED, 9, 5, 9",
        "15, CLAMPED, 7, , 10",
        "15, CLAMPED, 7, 9, 9",
        "15, CLAMPED, 7, 7, 7",
        "15, SYNCED, 13, , 10",
        "15, SYNCED, 12, , 12",
        "1, SYNCED, 1, , 2"
    })
    void aGroupResumesWithinTheLogAndNotBeyondItsCoveredOffset(
            long onSource, State state, long current, Long covered, long expected) {
        assertThat(stop(StoppingGroup.LOG, onSource, state, current, covered)).isCompleted();
        assertThat(group.offset).isEqualTo(expected);
        assertThat(group.flushes).isOne();
        assertThat(clamp.differences("t")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, false, g, 7, 7", "false, true, g, 7, 7", "false, false, other, 7, 7", "true, false, g, 13, 10"})
    void aGroupThatDoesNotFollowTheSourceOnlyReturnsIntoTheLog(
            boolean subscribed, boolean neverAligned, String selected, long current, long expected) {
        group.subscribed = subscribed;
        fixture.configure("groups.include", selected);
        stop(new FinalLog(PARTITION, 1, StoppingGroup.LOG.range(), 10, neverAligned), 15, State.CLAMPED, current, 5L);
        assertThat(group.offset).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"14000, 5, 0", "15000, 8, 1"})
    void theStopWaitsFifteenSecondsForAnOffsetToGoBack(long outageMs, long expected, int differences) {
        group.available = false;
        CompletableFuture<Void> clamped = stop(StoppingGroup.LOG, 8, State.SYNCED, 8, 5L);
        assertThat(fixture.run(clamped, outageMs).isDone()).isEqualTo(differences > 0);
        group.available = true;
        fixture.result(clamped, 500);
        assertThat(group.offset).isEqualTo(expected);
        assertThat(clamp.differences("t")).hasSize(differences);
    }

    @Test
    void aFailedFlushIsRepeatedAndThenNamed() {
        fixture.groups.put("flush", any -> failedFuture(new IllegalStateException("the disk is full")));
        CompletableFuture<Void> clamped = stop(StoppingGroup.LOG, 8, State.SYNCED, 8, 5L);
        assertThat(fixture.run(clamped, 14_999)).isNotDone();
        fixture.result(clamped, 1);
        assertThat(clamp.differences("t")).hasSize(1);
    }

    @Test
    void anOfflineLogIsNamed() {
        assertThat(stop(new FinalLog(PARTITION, 1, Optional.empty(), 10, false), 8, State.SYNCED, 8, null))
                .isCompleted();
        assertThat(clamp.differences("t")).hasSize(1);
    }
}
