package io.kagami.mirror.copy.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FetchedPartition;
import io.kagami.mirror.core.LogMatch;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each log ends at offset 5. */
class LogMatcherTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final FetchedPartition partition = new FetchedPartition(fixture, 0);

    @BeforeEach
    void addLog() {
        fixture.local.put("position", any -> Optional.of(Statuses.log(0, 5)));
        fixture.local.put("evictedCrc", any -> Optional.empty());
        fixture.local.put(
                "lastBatch",
                any -> completedFuture(Optional.of(TemporaryLog.batch(4, 0).build())));
    }

    private LogMatch match() {
        LogMatcher matcher = new LogMatcher(
                fixture.mirror,
                fixture.source,
                new BatchProbe(fixture.mirror, fixture.source),
                id -> Optional.of(partition.led()));
        return fixture.result(matcher.match(fixture.mirror.partitionsOf(fixture.topics.get("t"))), 1_000)
                .get("t");
    }

    @ParameterizedTest
    @CsvSource({
        "MIRRORING, , , 0, SAME",
        "MIRRORING, , , 1, DIFFERENT",
        "LOG_ALIGNMENT, START, , 1, NO_EVIDENCE",
        "STOPPED, , , 1, NO_EVIDENCE",
        "FAILED, , TOPIC_DELETED, 0, GONE"
    })
    void theLastBatchDecidesOnlyIfItCameFromTheSource(
            Phase phase, Origin origin, StatusCode error, int valueOnSource, LogMatch expected) {
        partition.state = Statuses.state(phase, origin, error);
        fixture.client.onFetch(offset ->
                StubSource.records(TemporaryLog.batch(offset, valueOnSource).build()));
        assertThat(match()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "OFFSET_OUT_OF_RANGE, 5, NO_EVIDENCE",
        "OFFSET_OUT_OF_RANGE, 4, DIFFERENT",
        "OFFSET_OUT_OF_RANGE, -1, UNKNOWN",
        "NOT_LEADER_OR_FOLLOWER, 0, UNKNOWN"
    })
    void aShorterLogIsAnotherTopic(Errors error, long sourceStart, LogMatch expected) {
        fixture.client.onFetch(offset -> new PartitionData().setErrorCode(error.code()));
        fixture.client.startOffsets.put(0, sourceStart);
        assertThat(match()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"1, 0, SAME", "0, 1, SAME", "1, 1, DIFFERENT"})
    void oneEqualPartitionProvesTheTopic(int first, int second, LogMatch expected) {
        fixture.addTopic("t", 2);
        fixture.client.onFetch(offset -> StubSource.records(
                TemporaryLog.batch(offset, fixture.client.fetches.getLast().partition() == 0 ? first : second)
                        .build()));
        assertThat(match()).isEqualTo(expected);
    }
}
