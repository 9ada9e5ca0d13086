package io.kagami.broker.bucket.offload;

import static io.kagami.broker.bucket.offload.EvictionPlan.SMALL_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.core.OffloadRoom;
import io.kagami.log.LogOptions.Tiering;
import io.kagami.log.clean.core.SegmentFacts;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EvictionPlanTest {
    private static final long ALL = Long.MAX_VALUE;
    private static final Tiering UNLIMITED = new Tiering(Tiering.Mode.ON, -1, -1);
    private static final Tiering BRIEF = new Tiering(Tiering.Mode.ON, 1, -1);
    private static final OffloadRoom ROOM = new OffloadRoom(1_000, 2, 0);

    /** Segment i has the offset i and the timestamp i. It is 100 now. */
    private static EvictionPlan plan(Tiering tiering, long licensedEnd, long preferredEnd, long... sizes) {
        List<SegmentFacts> segments = IntStream.range(0, sizes.length)
                .mapToObj(i -> new SegmentFacts(i, sizes[i] == 0 ? i : i + 1, sizes[i], 0, i, i))
                .toList();
        return new EvictionPlan(segments, tiering, licensedEnd, preferredEnd, 100);
    }

    @Test
    void aTimestampInTheFutureCountsAsTheTimeOfItsFile() {
        Tiering tiering = new Tiering(Tiering.Mode.ON, 50, -1);
        List<SegmentFacts> segments = List.of(
                new SegmentFacts(0, 1, 5, 0, 9_999, 9_999, 10),
                new SegmentFacts(1, 2, 5, 0, 1, 1, 90),
                new SegmentFacts(2, 3, 5, 0, 2, 9_999, 90),
                new SegmentFacts(3, 9, 5, 0, 3, 3, 90));

        assertThat(new EvictionPlan(segments, tiering, ALL, ALL, 100).evictedEnd())
                .isEqualTo(2);
        assertThat(new EvictionPlan(segments, tiering, ALL, ALL, 141).evictedEnd())
                .isEqualTo(3);
        assertThat(new EvictionPlan(segments.subList(0, 1), tiering, ALL, ALL, 100).roll(new OffloadRoom(0, 2, 0)))
                .hasValue(0);
    }

    @Test
    void theLocalRetentionEvictsOnlyWhatIsLicensedAndAsksForTheRest() {
        assertThat(plan(new Tiering(Tiering.Mode.ON, 98, -1), ALL, ALL, 5, 5, 5, 5)
                        .evictedEnd())
                .isEqualTo(2);
        assertThat(plan(new Tiering(Tiering.Mode.ON, -1, 11), ALL, ALL, 5, 5, 5, 5)
                        .evictedEnd())
                .isOne();
        assertThat(plan(UNLIMITED, ALL, ALL, 5, 5, 5, 5).evictedEnd()).isZero();
        assertThat(plan(BRIEF, ALL, 2, 5, 5, 5, 5).evictedEnd()).isEqualTo(2);
        assertThat(plan(BRIEF, 1, ALL, 5, 5, 5, 5))
                .returns(1L, EvictionPlan::evictedEnd)
                .returns(3L, EvictionPlan::wantedEnd)
                .returns(false, EvictionPlan::isUrgent);
    }

    @Test
    void anIdleLogIsRolledOnceAndKeepsOnlyASmallLastSegment() {
        assertThat(plan(BRIEF, 0, ALL, 5).roll(ROOM)).hasValue(0);
        assertThat(plan(BRIEF, 0, ALL, 5, 5).roll(ROOM)).isEmpty();
        assertThat(plan(BRIEF, ALL, ALL, 0).roll(ROOM)).isEmpty();
        assertThat(plan(BRIEF, ALL, ALL, 5, SMALL_BYTES, 0).evictedEnd()).isOne();
        assertThat(plan(BRIEF, ALL, ALL, 5, SMALL_BYTES + 1, 0).evictedEnd()).isEqualTo(2);
    }

    @Test
    void aDiskGetsTwoMarginsFromItsLargestLog() {
        EvictionPlan small = plan(UNLIMITED, ALL, ALL, 100, 100);
        EvictionPlan large = plan(UNLIMITED, ALL, ALL, 500, 500, 500, 500);
        EvictionPlan.makeRoom(List.of(small, large), ROOM, 3_400);
        assertThat(List.of(small, large)).extracting(EvictionPlan::evictedEnd).containsExactly(0L, 2L);
        assertThat(large.isUrgent()).isFalse();
    }

    @Test
    void aStuckLogDelaysOnlyItself() {
        EvictionPlan small = plan(UNLIMITED, ALL, ALL, 100, 100);
        EvictionPlan stuck = plan(UNLIMITED, 0, ALL, 2_000, 2_000);
        EvictionPlan.makeRoom(List.of(small, stuck), ROOM, 5_000);
        assertThat(List.of(small, stuck)).extracting(EvictionPlan::evictedEnd).containsExactly(1L, 0L);
        assertThat(List.of(small, stuck)).extracting(EvictionPlan::isUrgent).containsExactly(false, true);
        OffloadRoom room = new OffloadRoom(1_000, 2, 4_100);
        assertThat(room.delays(4_000, 900)).isTrue();
        assertThat(room.delays(100, 900)).isFalse();
    }

    /** The disk may be filled by other files, which no upload would free. */
    @Test
    void emptyLogsNeverWait() {
        assertThat(ROOM.delays(0, 1)).isFalse();
    }

    @Test
    void theCutAndTheLastSegmentYieldOnlyWhereTheMirrorWouldWait() {
        for (long usableBytes : List.of(3_000L, 2_999L)) {
            EvictionPlan held = plan(BRIEF, ALL, 0, 1_000, 1_000, 0);
            EvictionPlan.makeRoom(List.of(held), ROOM, usableBytes);
            assertThat(held.evictedEnd()).isEqualTo(usableBytes == 3_000 ? 0 : 2);
        }
    }

    @Test
    void aLocalSizeLimitRollsAtItsHalfAndNoLimitNever() {
        OffloadRoom noMargin = new OffloadRoom(0, 2, 0);
        Tiering limited = new Tiering(Tiering.Mode.ON, -1, 4L * SMALL_BYTES);
        assertThat(plan(limited, 0, ALL, 2L * SMALL_BYTES).roll(noMargin)).isEmpty();
        assertThat(plan(limited, 0, ALL, 2L * SMALL_BYTES + 1).roll(noMargin)).hasValue(0);
        assertThat(plan(UNLIMITED, 0, ALL, 9L * SMALL_BYTES).roll(noMargin)).isEmpty();
        assertThat(plan(new Tiering(Tiering.Mode.ON, 100, -1), 0, ALL, 5).roll(noMargin))
                .isEmpty();
    }
}
