package io.kagami.mirror.failover.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.Removal;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalPartitions.Position;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClosedLogTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private long action;
    private final LedPartition part =
            port(LedPartition.class, Map.of("id", any -> PARTITION, "action", any -> action, "note", any -> null));
    private final ClosedLog closed = new ClosedLog(fixture.mirror, part);
    private final LogRefill refill =
            new LogRefill(fixture.mirror, new Flow.Gate(fixture.mirror.flow(), 1), part, closed);
    private final List<String> calls = new ArrayList<>();
    private Position log = new Position(0, 9, 9, 2, 2, 0);

    @BeforeEach
    void addLog() {
        fixture.cluster.put("awaitsUpload", any -> false);
        fixture.journal.put(
                "lowerPositions", arguments -> called("lower " + arguments[2]).thenAccept(ignored -> {}));
        fixture.local.put("position", any -> Optional.of(log));
        fixture.local.put("force", any -> called("force"));
        fixture.local.put("raiseLeaderEpoch", arguments -> called("epoch " + arguments[1]));
        fixture.local.put("remove", arguments -> {
            Removal removal = (Removal) arguments[1];
            log = new Position(
                    removal.offset(),
                    removal.shape() == Removal.Shape.ALL ? removal.offset() : log.endOffset(),
                    0,
                    1,
                    2,
                    0);
            return called(removal.shape() + " " + removal.offset());
        });
        fixture.local.put("appendRestored", arguments -> {
            ByteBuffer batch = (ByteBuffer) arguments[2];
            log = new Position(log.startOffset(), BatchHeader.lastOffset(batch, batch.position()) + 1, 0, 1, 2, 0);
            return called("append " + arguments[1] + "@" + BatchHeader.leaderEpoch(batch, batch.position()));
        });
    }

    private CompletableFuture<Position> called(String call) {
        calls.add(call);
        return completedFuture(log);
    }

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
        action++;
        assertThat(fixture.error(refill(true))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(calls).containsExactly("lower 3");
        assertThatThrownBy(closed::position).isInstanceOf(LocalCluster.Refused.class);
    }

    @Test
    void anAppendWaitsForAnUploadForAMinute() {
        fixture.cluster.put("awaitsUpload", any -> true);
        fixture.local.put("force", any -> called("force at " + fixture.loop.elapsedMs()));
        assertThat(refill(true)).isCompleted();
        assertThat(calls).contains("force at 60000");
    }
}
