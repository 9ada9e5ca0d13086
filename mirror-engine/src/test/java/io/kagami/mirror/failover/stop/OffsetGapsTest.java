package io.kagami.mirror.failover.stop;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.stopped;
import static io.kagami.mirror.Ports.port;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.copy.lag.LagMemory;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.cut.coordinator.CutReview;
import io.kagami.mirror.cut.coordinator.ReviewFixture;
import io.kagami.mirror.failover.stop.GapReview.Planned;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OffsetGapsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final LagMemory lags = new LagMemory(fixture.mirror);
    private final OffsetGaps gaps = new OffsetGaps(fixture.mirror, fixture.source, fixture.leaders, lags);
    private CopyBack copyBack;

    @BeforeEach
    void retain() {
        fixture.pushes.put(
                "retained", any -> port(RetainedRecords.class, "copyBack", id -> Optional.ofNullable(copyBack)));
    }

    private void measure(long logEnd, long sourceEnd) {
        PartitionStatus status =
                Statuses.measured("t", Phase.MIRRORING, logEnd, sourceEnd, sourceEnd < 0 ? -1 : fixture.loop.nowMs());
        fixture.report(status);
        lags.observe(Statuses.snapshot(status));
    }

    /** The source grows by 1,000 offsets a second, up to 2,000. */
    private void measureRate() {
        measure(0, 0);
        fixture.loop.run(2_000);
        measure(2_000, 2_000);
    }

    private GapReview requested(long size) {
        return fixture.result(
                gaps.review(List.copyOf(fixture.topics.keySet()), size, CompletableFuture::completedFuture), 0);
    }

    private GapReview byDefault(CutReview cut, Flag... flags) {
        return fixture.result(
                        gaps.addDefault(
                                Assessment.of(fixture.topics("t"), Map.of()).with(cut),
                                new FailoverOptions(Set.of(flags), 0),
                                CompletableFuture::completedFuture),
                        10_000)
                .gaps();
    }

    /** Of the first partition; -1 without a gap. */
    private static long nextOffset(GapReview review, String topic) {
        return review.topics().getOrDefault(topic, List.of()).stream()
                .mapToLong(planned -> planned.gap().endOffset(planned.mirroredEnd()))
                .findFirst()
                .orElse(-1);
    }

    private static List<StatusCode> warnings(GapReview review) {
        return review.warnings().stream()
                .map(notice -> StatusCode.valueOf(notice.code()))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # the log's end, the source's as remembered and as reported, the handed-over end, the highest
        5, -1, -1, -1, 5
        5, -1,  7, -1, 7
        5,  8, -1, -1, 8
        5, -1,  7,  9, 9
        6, -1,  4, -1, 6
        """)
    void aGapBeginsAtTheHighestKnownEnd(long logEnd, long remembered, long reported, long handedOver, long expected) {
        measure(logEnd, remembered);
        measure(logEnd, reported);
        copyBack = new CopyBack(
                1, new CopyBack.Original(0, 0, handedOver, false, 0), new CopyBack.Pushed(0, 1, 0), List.of(), 0, -1);
        GapReview review = requested(100);
        assertThat(review.topics().get("t")).map(Planned::gap).containsExactly(new OffsetGap(expected, 100, false));
        assertThat(warnings(review).contains(StatusCode.OFFSET_GAP_END_UNKNOWN))
                .isEqualTo(Math.max(remembered, reported) < 0);
    }

    @Test
    void anEstimateNeedsARateAndGrowsWithTheSilence() {
        measure(0, 0);
        assertThat(requested(OffsetGap.AUTO).refusal().code()).isEqualTo(StatusCode.OFFSET_GAP_RATE_UNKNOWN.name());
        measureRate();
        assertThat(nextOffset(requested(OffsetGap.AUTO), "t")).isEqualTo(122_000);
        fixture.loop.run(10_000);
        assertThat(nextOffset(requested(OffsetGap.AUTO), "t")).isEqualTo(162_000);
    }

    @Test
    void aPartitionWithoutARateGetsTheHighestAndTheSourcesSilence() {
        measureRate();
        fixture.addTopic("new", 1);
        fixture.report(
                Statuses.measured("t", Phase.MIRRORING, 2_000, -1, -1),
                Statuses.measured("new", Phase.MIRRORING, 0, -1, -1));
        fixture.loop.run(10_000);
        GapReview review = requested(OffsetGap.AUTO);
        assertThat(nextOffset(review, "new")).isEqualTo(160_000);
        assertThat(warnings(review)).contains(StatusCode.OFFSET_GAP_RATE_ASSUMED);
    }

    @Test
    void aGapThatIsTooLargeRefusesOnlyAFailoverThatHasAskedForIt() {
        measure(5, 5);
        assertThat(requested(OffsetGap.SIZE_MAX).refusal()).isNull();
        assertThat(requested(OffsetGap.SIZE_MAX + 1).refusal().code())
                .isEqualTo(StatusCode.OFFSET_GAP_TOO_LARGE.name());
        measure(5, Long.MAX_VALUE - 1);
        assertThat(byDefault(null)).isEqualTo(GapReview.NONE);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # the log's high watermark below its end at 5, the source's end, next offset
        5,  5, MIRRORING,     NONE,    -1
        5,  5, PAUSED,        NONE,    -1
        4,  5, MIRRORING,     NONE,    10005
        5,  6, MIRRORING,     NONE,    10006
        5, -1, MIRRORING,     NONE,    10005
        5,  5, LOG_ALIGNMENT, NONE,    10005
        5,  5, MIRRORING,     RESTORE, 10005
        """)
    void thereIsNoDefaultGapOnlyIfAnAlignedLogHasAllOfASourceThatIsStill(
            long highWatermark, long sourceEnd, Phase phase, Refill refill, long expected) {
        fixture.setRole(new TopicRole.Mirrored("m", false, refill, Trigger.NONE, Set.of()));
        fixture.report(Statuses.at(
                0, Statuses.state(phase, null, null), new LocalPartitions.Position(0, 5, highWatermark, 0, 1, 0), 0));
        fixture.client.endOffsets.put(0, sourceEnd);
        assertThat(nextOffset(byDefault(null), "t")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"0, 1003", "120000, -1"})
    void aSlowProducerCountsAsStoppedOnlyAfterTwoMissedWrites(long silentMs, long expected) {
        for (int end = 0; end <= 3; end++) {
            fixture.loop.run(60_000);
            measure(end, end);
        }
        fixture.loop.run(silentMs);
        fixture.client.endOffsets.put(0, 3L);
        assertThat(nextOffset(byDefault(null), "t")).isEqualTo(expected);
    }

    @Test
    void theOffsetsThatACutRemovesAreSkippedEvenThen() {
        measure(7, 7);
        fixture.client.endOffsets.put(0, 7L);
        CutReview cut = new CutReview(
                null, 0, false, Map.of("t", List.of(ReviewFixture.plan(0, 1, 0))), List.of(), Set.of(), List.of());
        assertThat(byDefault(cut).topics().get("t")).containsExactly(new Planned(OffsetGap.upTo(7), 5));
    }

    @ParameterizedTest
    @CsvSource({
        "FORCE, '', true",
        "DRAIN, '', false",
        "OFFSET_GAP, '', false",
        "NO_OFFSET_GAP, '', false",
        "FORCE, none, false"
    })
    void theDefaultAppliesOnlyIfNothingHasChosenAGap(Permit option, String config, boolean applies) {
        fixture.configure("failover.offset.gap", config);
        measure(5, 6);
        assertThat(nextOffset(byDefault(null, option), "t")).isEqualTo(applies ? 10_006 : -1);
    }

    @Test
    void aLeaderThatHangsIsReplacedByWhatItHasReported() {
        measure(5, 6);
        fixture.leader.put("statuses", any -> new CompletableFuture<>());
        assertThat(nextOffset(byDefault(null), "t")).isEqualTo(10_006);
    }

    @Test
    void aSecondReviewWaitsUntilTheStopIsRecordedAndThenLeavesItsGapsAlone() {
        measure(5, 5);
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        fixture.run(gaps.review(List.of("t"), 100, review -> gaps.store(review).thenCompose(stored -> recorded)));
        CompletableFuture<Void> second = fixture.run(gaps.review(List.of("t"), 7, gaps::store));
        assertThat(fixture.result(gaps.of(List.of(PARTITION)))).isEmpty();
        fixture.setRole(stopped(Permit.OFFSET_GAP));
        recorded.complete(null);
        fixture.result(second);
        assertThat(fixture.result(gaps.of(List.of(PARTITION)))).containsEntry(PARTITION, new OffsetGap(5, 100, false));
    }

    @Test
    void onlyARequestedGapMustBeStoredBeforeTheStop() {
        measure(5, 6);
        fixture.storesRows = false;
        assertThat(fixture.error(gaps.store(requested(100)))).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(fixture.error(gaps.store(byDefault(null)))).isEqualTo(Errors.NONE);
    }
}
