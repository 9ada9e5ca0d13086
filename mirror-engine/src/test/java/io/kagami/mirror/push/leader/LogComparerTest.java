package io.kagami.mirror.push.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.push.leader.RecordComparison.Result;
import io.kagami.mirror.source.RangeReader;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** This cluster has the offsets 0 to 299. The target returns one batch for each fetch. */
class LogComparerTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final LogComparer comparer = new PushContext(
                    fixture.mirror,
                    fixture.source,
                    new FlightBudget(1 << 20, ByteRate.UNLIMITED),
                    RangeReader.ofTarget(fixture.mirror, fixture.source))
            .comparer();
    private TemporaryLog log;

    @BeforeEach
    void open(@TempDir Path root) {
        log = new TemporaryLog(root);
        log.fillTo(300);
        fixture.pushes.put("log", any -> Optional.of(log.leaderLog()));
    }

    @AfterEach
    void close() {
        log.close();
    }

    private static LogComparer.Pair pair(long commonOffset) {
        PushProgress known = new PushProgress(
                new PushProgress.Origin(commonOffset, 300, 0),
                new PushProgress.Compaction(0, 0, 0),
                0,
                300,
                0,
                0,
                null);
        return new LogComparer.Pair(PARTITION, TOPIC_ID, new RecordComparison.Rules(7, 300, false, 0, known, 300));
    }

    private static PartitionData recordAt(long offset, int value) {
        return StubSource.records(TemporaryLog.batch(offset, value).build());
    }

    private void targetStartsAt(long startOffset) {
        fixture.client.startOffsets.put(0, startOffset);
        fixture.client.onFetch(offset -> offset < startOffset
                ? new PartitionData().setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code())
                : recordAt(offset, 0));
    }

    private CompletableFuture<Result> step(long from) {
        return comparer.step(pair(0), from, 300, LogComparer.FETCH_BYTES);
    }

    @Test
    void theTargetsRetentionMayHaveDeletedOnlyWhatWasMirroredFromIt() {
        targetStartsAt(3);
        assertThat(fixture.result(comparer.range(pair(3), 0, 5), 1_000))
                .extracting(Result::equal, Result::difference)
                .containsExactly(2L, null);
        Result lacking = fixture.result(comparer.range(pair(2), 0, 5), 1_000);
        assertThat(lacking.difference().offset()).isEqualTo(2);
        assertThat(lacking.nextOffset()).isEqualTo(3);
    }

    @Test
    void aResponseBelowTheRequestedOffsetFailsTheStep() {
        fixture.client.onFetch(offset -> recordAt(4, 0));
        assertThat(fixture.result(step(4)).equal()).isEqualTo(1);
        assertThat(fixture.run(step(5))).isCompletedExceptionally();
    }

    @Test
    void aFailedReadNamesTheTarget() {
        fixture.client.onFetch(offset -> new PartitionData().setErrorCode(Errors.KAFKA_STORAGE_ERROR.code()));
        assertThatThrownBy(() -> fixture.run(step(4)).getNow(null))
                .hasRootCauseMessage("the target cannot be read: Fetch: KAFKA_STORAGE_ERROR");
    }

    @Test
    void aThrottledFetchIsNotTakenForAMissingBatch() {
        fixture.client.onFetch(offset -> null);
        CompletableFuture<Integer> hash = fixture.run(comparer.hashBatch(PARTITION, TOPIC_ID, 4));
        assertThat(hash).isNotDone();
        targetStartsAt(0);
        assertThat(fixture.result(hash, 100))
                .isEqualTo(TemporaryLog.batch(4, 0).build().hashCode());
    }

    @Test
    void fetchesGrowWithFastResponsesAndShrinkWithSlowOnes() {
        ByteBuffer large = new BatchBuilder(Codec.NONE)
                .append(1, new byte[0], new byte[400_000])
                .build();
        fixture.client.onFetch(offset -> offset == 0
                ? StubSource.records(large.duplicate())
                : new PartitionData().setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
        assertThat(fixture.error(step(0))).isEqualTo(Errors.NONE);
        assertThat(fixture.error(step(1))).isEqualTo(Errors.NETWORK_EXCEPTION);
        fixture.client.responding = new CompletableFuture<>();
        CompletableFuture<Result> slow =
                fixture.run(step(0), fixture.mirror.config().fetchTimeoutMs() / 4 + 1);
        fixture.client.responding.complete(null);
        assertThat(fixture.error(slow)).isEqualTo(Errors.NONE);
        assertThat(fixture.error(step(0))).isEqualTo(Errors.NONE);
        assertThat(fixture.client.fetches)
                .extracting(fetch -> fetch.partitionMaxBytes())
                .containsExactly(256 << 10, 2 * large.limit(), 2 * large.limit(), large.limit());
    }

    @Test
    void aLookBackEndsAtEqualRecordsOrAtADifference() {
        targetStartsAt(0);
        assertThat(fixture.result(comparer.lookBack(pair(0), 0, 300)))
                .extracting(Result::equal, Result::difference)
                .containsExactly(100L, null);
        fixture.client.onFetch(offset -> recordAt(offset, 1));
        assertThat(fixture.result(comparer.lookBack(pair(0), 0, 300))
                        .difference()
                        .offset())
                .isEqualTo(200);
    }

    @Test
    void aLookBackPassesARangeWithoutRecords() {
        fixture.client.onFetch(offset -> recordAt(offset < 300 ? offset : 400, offset == 299 ? 1 : 0));
        log.log().appendMirrored(TemporaryLog.batch(400, 0).build());
        assertThat(fixture.result(comparer.lookBack(pair(0), 300, 400)).difference())
                .isNull();
        assertThat(fixture.result(comparer.lookBack(pair(0), 290, 400))
                        .difference()
                        .offset())
                .isEqualTo(299);
    }
}
