package io.kagami.mirror.core.offsets;

import static io.kagami.mirror.core.offsets.ShareState.Delivery.ACKNOWLEDGED;
import static io.kagami.mirror.core.offsets.ShareState.Delivery.ARCHIVED;
import static io.kagami.mirror.core.offsets.ShareState.Delivery.AVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.ShareState.Range;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShareStateTest {
    private static final ShareState STATE = ShareState.of(
            0,
            List.of(
                    new Range(42, 99, ACKNOWLEDGED, 1),
                    new Range(0, 39, ACKNOWLEDGED, 1),
                    new Range(41, 41, ARCHIVED, 2)),
            7);

    @Test
    void theStartOffsetPassesWhatIsDone() {
        assertThat(STATE.startOffset()).isEqualTo(40);
        assertThat(STATE.ranges())
                .containsExactly(
                        new Range(40, 40, AVAILABLE, 0),
                        new Range(41, 41, ARCHIVED, 2),
                        new Range(42, 99, ACKNOWLEDGED, 1));
        assertThat(STATE.doneCount()).isEqualTo(59);
    }

    @Test
    void theStoredFormIsFixed() {
        assertThat(STATE.metadata()).isEqualTo("kagami.share:UA4AQqFy");
        assertThat(ShareState.parse(40, "kagami.share:UA4AQqFy")).isEqualTo(STATE);
    }

    @Test
    void aMovedOffsetHasNoRanges() {
        assertThat(ShareState.parse(41, STATE.metadata())).isEqualTo(ShareState.at(41));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "other", "kagami.share:!", "kagami.share:UA", "kagami.share:UA6h"})
    void otherMetadataYieldsOnlyTheOffset(String metadata) {
        assertThat(ShareState.parse(40, metadata)).isEqualTo(ShareState.at(40));
    }

    @Test
    void nothingIsDoneAboveALimit() {
        assertThat(STATE.below(50).endOffset()).isEqualTo(50);
        assertThat(STATE.below(10)).isEqualTo(ShareState.at(10));
    }

    @Test
    void whatIsDoneOnEitherClusterStaysDone() {
        ShareState other =
                ShareState.of(30, List.of(new Range(30, 30, AVAILABLE, 1), new Range(40, 40, ACKNOWLEDGED, 2)), -1);

        assertThat(STATE.plus(other).startOffset()).isEqualTo(100);
        assertThat(STATE.plus(ShareState.at(40))).isEqualTo(STATE);
        assertThat(STATE.plus(ShareState.at(120))).isEqualTo(ShareState.at(120));
    }

    @Test
    void aWindowIsBounded() {
        long last = 100 + ShareState.SPAN_MAX;
        assertThat(ShareState.of(
                                100,
                                List.of(
                                        new Range(last, last, ACKNOWLEDGED, 1),
                                        new Range(last + 1, last + 1, ARCHIVED, 1)),
                                -1)
                        .endOffset())
                .isEqualTo(last + 1);
        assertThat(ShareState.of(0, List.of(new Range(0, Long.MAX_VALUE, ACKNOWLEDGED, 1)), -1))
                .isEqualTo(ShareState.at(0));
        assertThat(ShareState.of(0, List.of(new Range(0, 0, AVAILABLE, 99)), -1).ranges())
                .containsExactly(new Range(0, 0, AVAILABLE, 31));
    }

    @Test
    void anEpochMarksLocalProgressUntilItsBatchIsTruncated() {
        ShareState state = new ShareState(Long.MAX_VALUE - 1, List.of(), 0);
        assertThat(state.toOffset().shareState()).isEqualTo(state);
        assertThat(state.isLocalProgress()).isTrue();
        assertThat(STATE.below(100)).isEqualTo(STATE);
        assertThat(STATE.below(99).isLocalProgress()).isFalse();
        assertThat(STATE.plus(ShareState.at(100))).isEqualTo(ShareState.at(100));
        assertThat(ShareState.at(5).metadata()).isEqualTo("kagami.share:");
    }

    @Test
    void theDeliveryCodesAreKafkas() {
        assertThat(ShareState.Delivery.values())
                .extracting(state -> (int) state.code())
                .containsExactly(0, 2, 4);
        assertThat(ShareState.Delivery.of((byte) 1)).isEqualTo(AVAILABLE);
    }

    @Test
    void rangesAgreeWithAStateForEachOffset() {
        Random random = new Random(1);
        for (int run = 0; run < 200; run++) {
            ShareState state = ShareState.at(1_000);
            Map<Long, Range> model = new HashMap<>();
            for (int step = 0; step < 8; step++) {
                long first = state.startOffset() + random.nextInt(10);
                Range range = new Range(
                        first,
                        first + random.nextInt(4),
                        List.of(AVAILABLE, ACKNOWLEDGED, ARCHIVED).get(random.nextInt(3)),
                        random.nextInt(3));
                LongStream.rangeClosed(first, range.last())
                        .forEach(offset -> model.put(offset, new Range(offset, offset, range.state(), range.count())));
                state = state.with(0, List.of(range));

                assertThat(state).isEqualTo(ShareState.of(1_000, model.values(), -1));
                assertThat(state.startOffset() - 1_000 + state.doneCount())
                        .isEqualTo(model.values().stream().filter(Range::isDone).count());
                assertThat(state.toOffset().shareState()).isEqualTo(state);
                assertThat(state.below(first).ranges()).allMatch(kept -> kept.size() > 0 && kept.last() < first);
            }
        }
    }
}
