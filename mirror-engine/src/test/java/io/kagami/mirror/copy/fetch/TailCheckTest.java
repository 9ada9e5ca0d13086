package io.kagami.mirror.copy.fetch;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.StartDigest;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log ends at offset 5. */
class TailCheckTest {

    enum Result {
        PASSED,
        REWRITTEN,
        NOT_COMPARED
    }

    private final MirrorFixture fixture = new MirrorFixture();
    private final PartitionFetch part = new FetchedPartition(fixture, 0).fetch;
    private final TailCheck check = new TailCheck(fixture.loop, new BatchProbe(fixture.mirror, fixture.source));
    private final Connection connection = port(Connection.class, Map.of());
    private final Connection reconnected = port(Connection.class, Map.of());
    private long startOffset;

    @BeforeEach
    void makeTheLogsEqual() {
        fixture.local.put("evictedCrc", any -> Optional.empty());
        fixture.local.put(
                "lastBatch",
                any -> completedFuture(Optional.of(TemporaryLog.batch(4, 0).build())));
        sourceResponds(0, Errors.NONE);
    }

    private void sourceResponds(int value, Errors error) {
        fixture.client.onFetch(offset ->
                StubSource.records(TemporaryLog.batch(offset, value).build()).setErrorCode(error.code()));
    }

    private CompletableFuture<Result> begin(Connection on) {
        return check.of(part, on, new Position(startOffset, 5, 5, 0, 0, 0)).handle((passed, failure) -> {
            if (failure == null) {
                return Result.PASSED;
            }
            return ((TailCheck.NotPassed) Causes.of(failure)).rewritten() ? Result.REWRITTEN : Result.NOT_COMPARED;
        });
    }

    private Result run(Connection on) {
        return fixture.result(begin(on));
    }

    @ParameterizedTest
    @CsvSource({"1, NONE, REWRITTEN", "0, OFFSET_OUT_OF_RANGE, NOT_COMPARED", "0, NOT_LEADER_OR_FOLLOWER, NOT_COMPARED"
    })
    void aCheckThatDoesNotPassBlocksTheAppendAndIsRepeated(int value, Errors error, Result result) {
        sourceResponds(value, error);
        assertThat(run(connection)).isEqualTo(result);
        assertThat(part.tail().passedOn(connection)).isFalse();

        sourceResponds(0, Errors.NONE);
        assertThat(run(connection)).isEqualTo(Result.PASSED);
    }

    @Test
    void aPassedCheckHoldsOnlyForItsConnection() {
        assertThat(run(connection)).isEqualTo(Result.PASSED);
        assertThat(part.tail().passedOn(connection)).isTrue();
        assertThat(part.tail().passedOn(reconnected)).isFalse();

        sourceResponds(1, Errors.NONE);
        assertThat(run(connection)).isEqualTo(Result.PASSED);
        assertThat(run(reconnected)).isEqualTo(Result.REWRITTEN);
    }

    @Test
    void waitingAppendsShareOneFetchAndKeepTheirOrder() {
        fixture.client.responding = new CompletableFuture<>();
        List<Integer> released = new ArrayList<>();
        List<CompletableFuture<Void>> appends = Stream.of(1, 2, 3)
                .map(append -> begin(connection).thenRun(() -> released.add(append)))
                .toList();
        fixture.loop.run(0);
        assertThat(appends).noneMatch(CompletableFuture::isDone);
        assertThat(part.tail().passedOn(connection)).isFalse();

        fixture.client.responding.complete(null);
        fixture.loop.run(0);
        assertThat(released).containsExactly(1, 2, 3);
        assertThat(fixture.client.fetches).hasSize(1);
    }

    @Test
    void aPendingCheckReleasesNoAppendAfterAReconnectOrADetach() {
        fixture.client.responding = new CompletableFuture<>();
        CompletableFuture<Result> replaced = begin(connection);
        CompletableFuture<Result> detached = begin(reconnected);
        assertThat(replaced).isCompletedWithValue(Result.NOT_COMPARED);

        TailCheck.drop(part);
        fixture.client.responding.complete(null);
        assertThat(fixture.result(detached)).isEqualTo(Result.NOT_COMPARED);
        assertThat(part.tail().passedOn(reconnected)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0, false, 4, 1", "0, false, 5, 0", "5, true, 4, 1", "5, false, 4, 0"})
    void theSourceIsReadOnlyIfBothClustersKnowTheLastRecord(
            long logStart, boolean digest, long sourceStart, int fetches) {
        startOffset = logStart;
        fixture.local.put("startDigest", any -> digest ? Optional.of(new StartDigest(5, 1)) : Optional.empty());
        part.onSourceStart(sourceStart);

        assertThat(run(connection)).isEqualTo(Result.PASSED);
        assertThat(fixture.client.fetches).hasSize(fetches);
    }
}
