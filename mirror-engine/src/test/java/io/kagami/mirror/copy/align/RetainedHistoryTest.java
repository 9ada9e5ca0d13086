package io.kagami.mirror.copy.align;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.mirror.ports.RetainedRecords;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log is empty, and the offsets 2 to 4 are wanted. */
class RetainedHistoryTest {
    private final AlignmentFixture fixture = new AlignmentFixture();
    private final Deque<Result> results = new ArrayDeque<>();

    private CompletableFuture<Boolean> copy(long retainedEnd, boolean compacted, boolean current) {
        MirrorFixture node = fixture.node;
        fixture.position = AlignmentFixture.log(0, 0);
        node.pushes.put(
                "retained",
                any -> port(
                        RetainedRecords.class,
                        "read",
                        arguments -> completedFuture(
                                (long) arguments[3] < retainedEnd
                                        ? TemporaryLog.batch((long) arguments[3], 0)
                                                .build()
                                        : ByteBuffer.allocate(0))));
        node.local.put("appendMirrored", arguments -> {
            Result result = results.isEmpty() ? Result.APPENDED : results.remove();
            fixture.position = AlignmentFixture.log(
                    fixture.position.orElseThrow().startOffset(),
                    (long) arguments[1] + (result == Result.APPENDED ? 1 : 0));
            return completedFuture(new LocalPartitions.AppendOutcome(result, fixture.position.orElseThrow()));
        });
        CopyBack copy = new CopyBack(1, new CopyBack.Original(2, 0, 5, compacted, 0), null, List.of(0), 0, -1);
        return node.run(
                new RetainedHistory(
                                node.mirror, new Flow.Gate(node.mirror.flow(), 1), fixture.part, copy, () -> current)
                        .copy(2, 5),
                1_000);
    }

    @ParameterizedTest
    @CsvSource({"5, false, true, true", "4, false, true, false", "2, true, true, false", "5, false, false, false"})
    void theLogChangesOnlyIfAllRecordsCanBeSupplied(
            long retainedEnd, boolean compacted, boolean current, boolean reached) {
        assertThat(copy(retainedEnd, compacted, current)).isCompletedWithValue(reached);
        assertThat(fixture.position).isEqualTo(reached ? AlignmentFixture.log(2, 5) : AlignmentFixture.log(0, 0));
    }

    @ParameterizedTest
    @CsvSource({"NO_SPACE, NONE", "STALE, NOT_LEADER_OR_FOLLOWER", "NOT_MIRRORED, NOT_LEADER_OR_FOLLOWER"})
    void onlyAFullDiskIsWaitedFor(Result first, Errors expected) {
        results.add(first);
        assertThat(fixture.node.error(copy(5, false, true))).isEqualTo(expected);
    }
}
