package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which groups a cut has. */
class GroupAccessTest extends Script {
    @Test
    void aNewGroupIsStoredOnceTheSourceHasShownIt() {
        commitPlain("fresh", A, 1);
        commitPlain("excluded", A, 1);
        commitPlain("elsewhere", OLD, 1);
        commitPlain("deleted", A, -1);
        assertThat(settle()).isTrue();
        assertThat(rows).isEmpty();
        assertThat(tracker.uncheckedGroups()).containsExactly("fresh");
        assertThat(tracker.isWithheld("fresh")).isTrue();

        tracker.onVisible("fresh", Map.of(A, position(8), B, position(2)));
        round();
        assertThat(List.of(offset("fresh", A), offset("fresh", B))).isEqualTo(List.of(1L, 2L));
        assertThat(tracker.isWithheld("fresh")).isFalse();
        assertThat(tracker.size()).isEqualTo(4);
    }

    @Test
    void aHiddenGroupIsLeftOutAndCheckedAgainLater() {
        commitPlain("g", A, 1);
        commitPlain("hidden", A, 1);
        settle();
        commitPlain("hidden", A, 2);
        round();
        tracker.onHidden(Set.of("hidden"));
        commitPlain("hidden", B, -1);
        settle();
        commitPlain("hidden", A, 3);
        settle();
        assertThat(rows).containsOnlyKeys(List.of(List.of("g", "a")));
        assertThat(tracker.uncheckedGroups()).isEmpty();

        tracker.expireHiddenGroups();
        assertThat(tracker.isWithheld("hidden")).isTrue();
        commitPlain("hidden", A, 4);
        round();
        assertThat(tracker.uncheckedGroups()).containsExactly("hidden");
    }

    @Test
    void anIdleHiddenGroupIsForgotten() {
        tracker.onHidden(Set.of("x".repeat(600)));
        assertThat(tracker.size()).isEqualTo(4);
        tracker.expireHiddenGroups();
        tracker.expireHiddenGroups();
        assertThat(tracker.size()).isEqualTo(1);
    }

    @Test
    void thereIsNoCutBeforeATransactionalGroupIsKnownToBeVisible() {
        settle();
        commitPlain("fresh", B, 1);
        sendOffset(1, "fresh", A, 0);
        commit(1, OFFSETS);
        assertThat(settle()).isFalse();
        assertThat(tracker.unfetchedGroups()).containsExactly("fresh");
        tracker.onRefetched("fresh", Map.of(), Set.of());
        assertCurrent();
        assertThat(List.of(offset("fresh", A), offset("fresh", B))).isEqualTo(List.of(0L, 1L));
        assertThat(tracker.size()).isEqualTo(5);
    }
}
