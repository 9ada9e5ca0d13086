package io.kagami.mirror.sync.configs;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.Statuses;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The destination has the offsets 0 to 2. */
class HoldReviewTest {
    private static final HeldRecords DELETED = new HeldRecords(true, false);
    private static final HeldRecords COMPACTED = new HeldRecords(false, true);

    private final MirrorFixture fixture = new MirrorFixture();
    private final HoldReview review = new HoldReview(fixture.mirror, fixture.source, fixture.leaders);
    private Position log = new Position(0, 3, 3, 0, 0, 0);

    @BeforeEach
    void start() {
        fixture.client.startOffsets.put(0, 0L);
        PartitionState mirroring = new PartitionState(Phase.MIRRORING, 1, null, 0, null);
        fixture.leader.put(
                "statuses",
                any -> completedFuture(new StatusSnapshot(
                        Map.of("t", List.of(Statuses.of("t", mirroring, log, -1, -1, null))), List.of())));
    }

    private static PartitionData recordAt(long offset) {
        return StubSource.records(TemporaryLog.batch(offset, 0).build());
    }

    private HeldRecords ended(HeldRecords held) {
        return fixture.result(review.findEmpty(Map.of("t", held))).getOrDefault("t", HeldRecords.NONE);
    }

    @ParameterizedTest
    @CsvSource({"0, 0, true", "0, 1, false", "3, 5, true", "0, -1, false"})
    void theHoldOfTheLogStartEndsIfTheLogIsKnownToKeepNoDeletedRecord(long localStart, long sourceStart, boolean ends) {
        log = new Position(localStart, 3, 3, 0, 0, 0);
        fixture.client.startOffsets.put(0, sourceStart);
        assertThat(ended(DELETED)).isEqualTo(ends ? DELETED : HeldRecords.NONE);
    }

    @Test
    void anOfflineLogKeepsTheHold() {
        assertThat(ended(DELETED)).isEqualTo(DELETED);
        log = null;
        assertThat(ended(DELETED)).isEqualTo(HeldRecords.NONE);
    }

    @Test
    void aCommandDuringTheReviewKeepsTheHold() {
        CompletableFuture<Map<String, HeldRecords>> found = review.findEmpty(Map.of("t", DELETED));
        fixture.setRole(MIRRORED);
        assertThat(fixture.result(found)).isEmpty();
        assertThat(ended(DELETED)).isEqualTo(DELETED);
    }

    @Test
    void theHoldOfCompactionEndsOnlyAfterTheSourcesWholeLogWasRead() {
        fixture.client.onFetch(offset ->
                offset == 0 ? recordAt(0) : new PartitionData().setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code()));
        assertThat(ended(COMPACTED)).isEqualTo(HeldRecords.NONE);
        fixture.client.onFetch(offset -> recordAt(0));
        assertThat(ended(COMPACTED)).isEqualTo(HeldRecords.NONE);
        fixture.client.onFetch(HoldReviewTest::recordAt);
        assertThat(ended(COMPACTED)).isEqualTo(COMPACTED);
        assertThat(fixture.client.fetches)
                .extracting(fetch -> fetch.fetchOffset())
                .containsExactly(0L, 1L, 1L, 1L, 2L);
    }

    @Test
    void aSlowSearchContinuesInTheNextRound() {
        CompletableFuture<Void> slow = new CompletableFuture<>();
        fixture.client.onFetch(offset -> {
            fixture.client.responding = slow;
            return recordAt(offset);
        });
        CompletableFuture<Map<String, HeldRecords>> found =
                fixture.run(review.findEmpty(Map.of("t", COMPACTED)), 2_000);
        slow.complete(null);
        assertThat(fixture.result(found)).isEmpty();
        assertThat(fixture.client.fetches).hasSize(2);
        assertThat(ended(COMPACTED)).isEqualTo(COMPACTED);
    }

    @ParameterizedTest
    @CsvSource({"compact, 1000, false", "compact, 1001, true", "delete, 1001, false"})
    void aGapOnTheSourceKeepsTheHoldUntilTheTopicHasCompactedItself(String policy, long waitMs, boolean ends) {
        fixture.overrides.put("cleanup.policy", policy);
        fixture.client.onFetch(offset -> recordAt(2));
        assertThat(ended(COMPACTED)).isEqualTo(HeldRecords.NONE);
        fixture.loop.run(waitMs);
        assertThat(ended(COMPACTED)).isEqualTo(ends ? COMPACTED : HeldRecords.NONE);
    }

    @Test
    void anotherHoldStartsTheReviewAgain() {
        fixture.overrides.put("cleanup.policy", "compact");
        fixture.client.onFetch(offset -> recordAt(2));
        assertThat(ended(COMPACTED)).isEqualTo(HeldRecords.NONE);
        fixture.loop.run(1_001);
        assertThat(ended(COMPACTED.plus(DELETED))).isEqualTo(DELETED);
    }
}
