package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.GroupPartition;
import io.kagami.mirror.cut.coordinator.core.CutOffsets.Write;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CutOffsetsTest {
    private static final GroupPartition KEY = new GroupPartition("g", new PartitionName("t", 0));

    private final CutOffsets offsets = new CutOffsets(key -> true);

    private static GroupPosition position(long offset) {
        return GroupPosition.consumer(offset, -1, "");
    }

    private List<GroupOffsets> changes() {
        return List.copyOf(offsets.take(false, topic -> 2));
    }

    @ParameterizedTest
    @CsvSource({"false, -1, 3", "false, 20, 3", "true, -1, 0", "true, 20, 3"})
    void aTransactionalGroupGetsAPlainOffsetOnlyFromTheLog(boolean transactional, long logOffset, long expected) {
        offsets.onInherited(
                new Write(new GroupPartition("g", new PartitionName("t", 1)), position(1), 10), transactional);
        offsets.onAdmitted(new Write(KEY, position(3), logOffset));
        assertThat(offsets.offset(KEY)).isEqualTo(expected);
    }

    @Test
    void theOffsetsOfATransactionalGroupAreIncompleteUntilItHasBeenFetched() {
        offsets.onInherited(new Write(KEY, position(1), 10), true);
        assertThat(offsets.unfetched()).containsExactly("g");
        assertThat(offsets.isComplete(at -> true)).isFalse();
        offsets.onRefetched("g", Map.of(), Set.of());
        assertThat(offsets.isComplete(at -> true)).isTrue();
    }

    @Test
    void aShareGroupIsStoredAgainOnlyWhenItsOffsetHasChanged() {
        offsets.onAdmitted(new Write(KEY, position(1).asShare(), -1));
        assertThat(changes()).hasSize(1);
        offsets.onAdmitted(new Write(KEY, position(1).asShare(), -1));
        assertThat(changes()).isEmpty();
        offsets.onAdmitted(new Write(KEY, position(2).asShare(), -1));
        assertThat(changes())
                .containsExactly(
                        new GroupOffsets("g", "t", false, Map.of(0, position(2).asShare())));
    }

    @Test
    void aDeletedGroupCountsOnceTowardsTheSizeLimitUntilACutHasIt() {
        for (long logOffset = 0; logOffset < 6; logOffset += 2) {
            offsets.onInherited(new Write(KEY, position(1), logOffset), false);
            offsets.onAdmitted(new Write(KEY, null, logOffset + 1));
        }
        assertThat(offsets.size()).isEqualTo(1);
        assertThat(changes()).containsExactly(new GroupOffsets("g", "t", false, Map.of()));
        assertThat(offsets.size()).isZero();
    }
}
