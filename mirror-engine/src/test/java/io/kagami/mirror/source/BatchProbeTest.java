package io.kagami.mirror.source;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.StartDigest;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.TailSearch;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BatchProbeTest {

    private final MirrorFixture fixture = new MirrorFixture();
    private final ByteBuffer last = TemporaryLog.batch(4, 0).build();
    private int localReads;

    @BeforeEach
    void evictTheLog() {
        fixture.local.put("evictedCrc", any -> Optional.of(BatchHeader.crc(last, 0)));
        fixture.local.put("lastBatch", any -> {
            localReads++;
            return completedFuture(Optional.of(last));
        });
    }

    private BatchProbe.Outcome compareWith(PartitionData source) {
        fixture.client.onFetch(offset -> source.duplicate());
        return fixture.result(new BatchProbe(fixture.mirror, fixture.source).compare(PARTITION, 5), 10_000);
    }

    private static BatchProbe.Outcome compared(TailSearch.Verdict verdict) {
        return new BatchProbe.Outcome.Compared(4, 5, verdict);
    }

    @Test
    void anEvictedBatchIsReadOnlyIfTheSourcesHasAnotherChecksumOrOffset() {
        assertThat(compareWith(StubSource.records(last))).isEqualTo(compared(TailSearch.Verdict.SAME));
        assertThat(localReads).isZero();

        assertThat(compareWith(StubSource.records(TemporaryLog.batch(4, 1).build())))
                .isEqualTo(compared(TailSearch.Verdict.OTHER));
        assertThat(compareWith(StubSource.records(TemporaryLog.batch(6, 0).build())))
                .isEqualTo(compared(TailSearch.Verdict.UNKNOWN));
        assertThat(localReads).isEqualTo(2);
    }

    @Test
    void anEmptyResponseProvesNothing() {
        assertThat(compareWith(new PartitionData().setHighWatermark(5)))
                .isInstanceOf(BatchProbe.Outcome.Unavailable.class);
        assertThat(compareWith(new PartitionData().setHighWatermark(4)))
                .isEqualTo(new BatchProbe.Outcome.Beyond(4, 5, false));
    }

    @Test
    void aCorruptBatchOfTheSourceProvesNothing() {
        ByteBuffer corrupt = TemporaryLog.batch(4, 0).build();
        corrupt.put(corrupt.limit() - 2, (byte) 9);

        assertThat(compareWith(StubSource.records(corrupt))).isInstanceOf(BatchProbe.Outcome.Unavailable.class);
    }

    @Test
    void aDigestOfAnotherOffsetIsNotCompared() {
        fixture.local.put("evictedCrc", any -> Optional.empty());
        fixture.local.put("lastBatch", any -> completedFuture(Optional.empty()));
        fixture.local.put("startDigest", any -> Optional.of(new StartDigest(6, 0)));

        assertThat(compareWith(StubSource.records(last))).isEqualTo(new BatchProbe.Outcome.None());
    }

    @Test
    void aHoleInTheSourcesLogIsNoDifference() {
        fixture.client.startOffsets.put(0, 0L);

        assertThat(compareWith(new PartitionData().setHighWatermark(5)))
                .isEqualTo(compared(TailSearch.Verdict.UNKNOWN));
    }

    @Test
    void aBatchAtAnotherOffsetIsFetchedAgainBecauseNoChecksumCoversTheOffset() {
        fixture.local.put("evictedCrc", any -> Optional.empty());
        fixture.client.onFetch(
                offset -> StubSource.records(TemporaryLog.batch(fixture.client.fetches.size() == 1 ? 6 : 4, 1)
                        .build()));

        assertThat(fixture.result(new BatchProbe(fixture.mirror, fixture.source).compare(PARTITION, 5)))
                .isEqualTo(compared(TailSearch.Verdict.OTHER));
        assertThat(fixture.client.fetches).hasSize(2);
    }
}
