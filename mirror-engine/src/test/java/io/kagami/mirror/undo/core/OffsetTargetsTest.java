package io.kagami.mirror.undo.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.GroupPosition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OffsetTargetsTest {
    private static final List<Long> STARTS = List.of(10L, 10L);
    private static final List<Long> ENDS = List.of(50L, 50L);

    private static GroupPosition at(long offset) {
        return GroupPosition.consumer(offset, -1, "");
    }

    private static OffsetTargets point(boolean restartsUnknown) {
        return new OffsetTargets(STARTS, ENDS, Map.of("g", Map.of(0, at(30))), Map.of(), restartsUnknown);
    }

    @Test
    void aPointMovesAGroupInBothDirections() {
        assertThat(point(false).changes("g", Map.of(0, at(45)))).isEqualTo(Map.of(0, at(30)));
        assertThat(point(false).changes("g", Map.of(0, at(12)))).isEqualTo(Map.of(0, at(30)));
        assertThat(point(false).changes("g", Map.of())).isEqualTo(Map.of(0, at(30)));
        assertThat(point(false).changes("g", Map.of(0, at(30)))).isEmpty();
    }

    @Test
    void anOffsetThatThePointLacksStaysWithinTheLogOrRestartsAtACut() {
        assertThat(point(false).changes("new", Map.of(0, at(20), 1, at(70)))).isEqualTo(Map.of(1, at(50)));
        assertThat(point(true).changes("new", Map.of(0, at(20)))).isEqualTo(Map.of(0, at(10)));
    }

    @Test
    void aDeletionOnlyMovesAGroupBack() {
        OffsetTargets targets =
                new OffsetTargets(STARTS, ENDS, Map.of(), Map.of("g", Map.of(0, at(30), 1, at(30))), false);

        assertThat(targets.changes("g", Map.of(0, at(45), 1, at(12)))).isEqualTo(Map.of(0, at(30)));
        assertThat(targets.changes("g", Map.of())).isEmpty();
    }
}
