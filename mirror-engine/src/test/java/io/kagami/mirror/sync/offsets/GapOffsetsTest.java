package io.kagami.mirror.sync.offsets;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.sync.covered.StoppingGroup;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** See {@link StoppingGroup}. */
class GapOffsetsTest {
    @ParameterizedTest
    @CsvSource({
        "OFFSET_GAP, g, 9, 9",
        "OFFSET_GAP, g, 10, 12",
        "OFFSET_GAP, g, 13, 13",
        "OFFSET_GAP, other, 10, 10",
        "FORCE, g, 10, 10"
    })
    void onlyASyncedGroupThatHasReadEverythingPassesTheGap(
            Permit option, String selected, long current, long expected) {
        StoppingGroup group = new StoppingGroup();
        group.fixture.setRole(MirrorFixture.stopped(option));
        group.fixture.configure("groups.include", selected);
        group.offset = current;
        group.fixture.result(
                new GapOffsets(group.fixture.mirror, group.fixture.leaders).pass(List.of(StoppingGroup.LOG)));
        assertThat(group.offset).isEqualTo(expected);
    }
}
