package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.GroupPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BarrierTest {
    private static final GroupPartition KEY = new GroupPartition("g", Script.A);

    private static Barrier barrier(long number, CutOffsets.Write plain) {
        Writes commits = new Writes();
        commits.put(plain);
        return new Barrier(number, 0, 0, new SourceEnds(number, Map.of(), Map.of()), List.of(), commits, 0);
    }

    @ParameterizedTest
    @CsvSource({"4, false, 20", "6, false, 10", "6, true, 20"})
    void aMergeKeepsThePlainCommitWithTheHigherLogOffsetButNoEarlierDeletion(
            long earlierLogOffset, boolean deletion, long expected) {
        Barrier later = barrier(2, new CutOffsets.Write(KEY, Script.position(20), 5));
        later.replace(barrier(1, new CutOffsets.Write(KEY, deletion ? null : Script.position(10), earlierLogOffset)));
        List<GroupPosition> admitted = new ArrayList<>();
        later.admit(write -> admitted.add(write.value()));
        assertThat(admitted).containsExactly(Script.position(expected));
    }
}
