package io.kagami.mirror.core.group;

import static io.kagami.mirror.core.group.ShareState.Delivery.ACKNOWLEDGED;
import static io.kagami.mirror.core.group.ShareState.Delivery.ARCHIVED;
import static io.kagami.mirror.core.group.ShareState.Delivery.AVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.group.ShareState.Range;
import java.util.List;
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
}
