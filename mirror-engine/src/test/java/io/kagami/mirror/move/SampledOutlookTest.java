package io.kagami.mirror.move;

import static io.kagami.mirror.move.Samples.NOW_MS;
import static io.kagami.mirror.move.Samples.batch;
import static io.kagami.mirror.move.Samples.log;
import static io.kagami.mirror.move.Samples.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SampledOutlookTest {
    private static final long HOUR_MS = 3_600_000;
    private static final Map<String, String> LAGGING =
            Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", Long.toString(HOUR_MS));

    private static SampledOutlook outlook(LogSample log, Map<String, String> configs, String noFillers) {
        return new SampledOutlook(topic("t", 1, log, configs), noFillers, NOW_MS);
    }

    /** The records take 10 MB, and the markers 77 MB. */
    @ParameterizedTest
    @CsvSource({"delete,80000000,true", "delete,90000000,false", "delete,-1,false", "'compact,delete',20000000,false"})
    void markersCountTowardsTheSizeLimitAndFillersDoNot(String policy, String limit, boolean refused) {
        SampledOutlook outlook =
                outlook(log(0, 1_000_000, 100, 0), Map.of("cleanup.policy", policy, "retention.bytes", limit), null);

        assertThat(outlook.excess().map(Notice::code).orElse(null))
                .isEqualTo(refused ? "PUSH_EXCEEDS_RETENTION" : null);
        assertThat(outlook.differences()).hasSize(policy.equals("delete") ? 1 : 0);
    }

    @Test
    void aSampleThatBeginsNearTheEndOfACompactedBatchShowsAGap() {
        LogSample log = new LogSample(190, 1_000_000, -1);
        log.add(List.of(batch(0, 100, 2, NOW_MS)), new CommitFilter(List.of()), 1);

        assertThat(log.cost(true).holes()).isZero();
        assertThat(outlook(log, Map.of("cleanup.policy", "compact"), null).overflow())
                .isEmpty();
    }

    @Test
    void aSingleRunOfHolesIsNotExtrapolated() {
        LogSample log = new LogSample(0, 1_000_000, -1);
        log.add(List.of(batch(1, 1, 1, NOW_MS), batch(2, 1, 1, NOW_MS)), new CommitFilter(List.of()), 1);

        assertThat(log.traces(false).surplusBytes()).isEqualTo(78);
    }

    @ParameterizedTest
    @CsvSource({"compact,20000000,true", "compact,90000000,false", "delete,20000000,false"})
    void markersMustNotRollTheSegmentOfACompactedTopic(String policy, String limit, boolean refused) {
        SampledOutlook outlook = outlook(
                log(0, 1_000_000, 100, 0), Map.of("cleanup.policy", policy, "segment.bytes", limit), "no cleaner");

        assertThat(outlook.overflow().map(Notice::code).orElse(null))
                .isEqualTo(refused ? "PUSH_EXCEEDS_SEGMENT" : null);
    }

    @Test
    void gapsNeedACleanerAndRecordsThatAreOlderThanTheLag() {
        assertThat(outlook(log(0, 1_000, 100, HOUR_MS), LAGGING, null).unfilledGaps())
                .isEmpty();
        assertThat(outlook(log(0, 1_000, 100, HOUR_MS), LAGGING, "no cleaner").unfilledGaps())
                .isPresent();
        assertThat(outlook(log(0, 1_000, 100, HOUR_MS - 1), LAGGING, null).unfilledGaps())
                .isPresent();
        assertThat(outlook(log(0, 1_000, 1, 0), LAGGING, "no cleaner").unfilledGaps())
                .isEmpty();
        assertThat(outlook(log(0, 1_000, 100, 0), Map.of(), "no cleaner").unfilledGaps())
                .isEmpty();
    }

    @Test
    void aYoungRecordBehindTheLastGapDoesNotMatter() {
        LogSample log = new LogSample(0, 6, -1);
        log.add(List.of(batch(0, 1, 1, NOW_MS - HOUR_MS), batch(5, 1, 1, NOW_MS)), new CommitFilter(List.of()), 1);

        assertThat(log.hasGaps()).isTrue();
        assertThat(outlook(log, LAGGING, null).unfilledGaps()).isEmpty();
    }
}
