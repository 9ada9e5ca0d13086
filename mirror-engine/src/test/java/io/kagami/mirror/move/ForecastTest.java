package io.kagami.mirror.move;

import static io.kagami.mirror.move.Samples.NOW_MS;
import static io.kagami.mirror.move.Samples.batch;
import static io.kagami.mirror.move.Samples.log;
import static io.kagami.mirror.move.Samples.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.PlanSummary;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ForecastTest {
    private static final long DAY_MS = 86_400_000;
    private static final Map<String, String> A_WEEK = Map.of("retention.ms", Long.toString(7 * DAY_MS));

    @Test
    void samplesStandForTheOffsetsUpToTheNext() {
        PushCost cost = log(500, 1_000_500, 100, 0).cost(false);

        assertThat(cost.leading()).isEqualTo(500);
        assertThat(cost.holes()).isEqualTo(990_000);
        assertThat(cost.bytes()).isBetween(10_000_000L, 10_200_000L);
    }

    @Test
    void theHolesOfACompactedTopicArePricedAsFillersIfTheTargetCleans() {
        List<SourceTopic> sparse =
                List.of(topic("sparse", 1, log(0, 1_000_000, 100, 0), Map.of("cleanup.policy", "compact")));
        Forecast withoutCleaner = new Forecast(
                sparse,
                Map.of("sparse", StatusCode.PUSH_NO_FILLERS.of("reason", "the cleaner is off")),
                NOW_MS,
                0,
                PlanSummary.BYTES_PER_SECOND);

        assertThat(new Forecast(sparse, Map.of(), NOW_MS, 0, PlanSummary.BYTES_PER_SECOND)
                        .cost()
                        .fillers())
                .isEqualTo(990_000);
        assertThat(withoutCleaner.cost().holes()).isEqualTo(990_000);
        assertThat(withoutCleaner.warnings()).extracting(Finding::code).contains("PUSH_NO_FILLERS");
    }

    @Test
    void aSampleThatBeginsInsideABatchCountsOnlyItsPart() {
        LogSample log = new LogSample(90, 1_090, -1);

        log.add(List.of(batch(0, 100, 1, NOW_MS)), new CommitFilter(List.of()), 1);

        assertThat(log.cost(false).holes()).isZero();
        assertThat(log.bytes()).isBetween(1_000_000L, 1_020_000L);
    }

    private static long secondsAt50Ms(int partitions, LogSample log) {
        return new Forecast(
                                List.of(topic("t", partitions, log, Map.of())),
                                Map.of(),
                                NOW_MS,
                                50,
                                PlanSummary.BYTES_PER_SECOND)
                        .durationMs()
                / 1000;
    }

    @Test
    void eachRunOfMarkersTakesRoundTripsAndPartitionsOverlap() {
        assertThat(secondsAt50Ms(1, log(0, 800, 2, 0))).isBetween(60L, 75L);
        assertThat(secondsAt50Ms(6, log(0, 800, 2, 0))).isEqualTo(secondsAt50Ms(1, log(0, 800, 2, 0)));
    }

    @Test
    void oldRecordsAndThoseOfAShareGroupTakeMoreRoundTrips() {
        LogSample shared = log(0, 1_000_000, 1, 0);
        assertThat(secondsAt50Ms(1, shared)).isBetween(14L, 16L);
        assertThat(secondsAt50Ms(1, log(0, 1_000_000, 1, 2 * DAY_MS))).isBetween(54L, 57L);
        shared.onShareGroup(900_000);
        assertThat(secondsAt50Ms(1, shared)).isBetween(114L, 116L);
    }

    @Test
    void onlyTopicsNearTheirRetentionGoFirst() {
        Forecast forecast = new Forecast(
                List.of(
                        topic("old", 1, log(0, 1_000, 1, 7 * DAY_MS), A_WEEK),
                        topic("young", 1, log(0, 1_000, 1, DAY_MS), A_WEEK),
                        topic("full", 1, log(0, 1_000, 1, DAY_MS), Map.of("retention.bytes", "1000000")),
                        topic(
                                "compacted",
                                1,
                                log(0, 1_000, 1, 7 * DAY_MS),
                                Map.of("cleanup.policy", "compact", "retention.ms", "1"))),
                Map.of(),
                NOW_MS,
                0,
                PlanSummary.BYTES_PER_SECOND);

        assertThat(forecast.urgent()).extracting(SourceTopic::name).containsExactly("old", "full");
        assertThat(forecast.retentionWarnings()).isEmpty();
    }

    @Test
    void retentionWinsOverAHighStartOffsetOrALongCopy() {
        long start = 10_000_000_000L;
        for (SourceTopic topic : List.of(
                topic("high", 1, log(start, start + 1_000, 1, 7 * DAY_MS), A_WEEK),
                topic("large", 1, log(0, 1_000_000_000, 1, 3_600_000), Map.of("retention.ms", "3600000")))) {
            assertThat(new Forecast(List.of(topic), Map.of(), NOW_MS, 0, PlanSummary.BYTES_PER_SECOND)
                            .retentionWarnings())
                    .extracting(Finding::code)
                    .containsExactly("RETENTION_MAY_WIN");
        }
    }

    @Test
    void aTopicIsCreatedHereOnlyIfTheTargetsDefaultsWouldWeakenIt() {
        LogSample log = log(0, 10, 1, 0);
        assertThat(Planner.creation(topic("t", 2, log, Map.of()), 3, 3)).isEmpty();
        assertThat(Planner.creation(topic("t", 2, log, A_WEEK), 3, 3))
                .contains(new TopicCalls.NewTopic("t", 2, 3, A_WEEK));
        assertThat(Planner.creation(topic("t", 2, log, Map.of()), 3, 1))
                .contains(new TopicCalls.NewTopic("t", 2, 3, Map.of()));
        assertThat(Planner.creation(topic("t", 2, log, Map.of("min.insync.replicas", "3")), 2, 2))
                .contains(new TopicCalls.NewTopic("t", 2, 2, Map.of("min.insync.replicas", "2")));
    }
}
