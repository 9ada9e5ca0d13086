package io.kagami.mirror.failover.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.ports.LocalCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ClosedLogTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final StoppingLog log = new StoppingLog(fixture, 0, 9);
    private final ClosedLog closed = new ClosedLog(fixture.mirror, log.part);
    private final LogRefill refill = new LogRefill(fixture.mirror, log.chunks, log.part, closed);
    private final List<String> calls = log.calls;

    /** Each batch has its offset as its leader epoch, less 3. */
    private CompletableFuture<Void> refill(boolean readable) {
        LogRefill.Source source = new LogRefill.Source(
                offset -> readable
                        ? completedFuture(TemporaryLog.batch(offset, 0)
                                .leaderEpoch((int) offset - 3)
                                .build())
                        : failedFuture(new IllegalStateException("the node is down")),
                7);
        return fixture.run(refill.run(List.of(source), 3, 0), 70_000);
    }

    @Test
    void aRefillLowersThePositionsFirstAndNeverLetsEpochsFall() {
        assertThat(refill(true)).isCompleted();
        assertThat(calls)
                .containsExactly(
                        "lower 3",
                        "ALL 3",
                        "append 3@1",
                        "append 4@1",
                        "append 5@2",
                        "epoch 3",
                        "append 6@3",
                        "force",
                        "HEAD 3");
    }

    @Test
    void theLogStaysIfItsReplacementCannotBeRead() {
        assertThat(refill(false)).isCompletedExceptionally();
        assertThat(calls).isEmpty();
    }

    @Test
    void aSupersededStopChangesNoLog() {
        log.action++;
        assertThat(fixture.error(refill(true))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(calls).containsExactly("lower 3");
        assertThatThrownBy(closed::position).isInstanceOf(LocalCluster.Refused.class);
    }

    @Test
    void anAppendWaitsForAnUploadForAMinute() {
        fixture.cluster.put("awaitsUpload", any -> true);
        fixture.local.put("force", any -> log.called("force at " + fixture.loop.elapsedMs()));
        assertThat(refill(true)).isCompleted();
        assertThat(calls).contains("force at 60000");
    }
}
