package io.kagami.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.Node;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProgressMergeTest {
    /** From its generation, term, vote and index. */
    private static Progress progress(String text) {
        long[] numbers = Stream.of(text.split(" ")).mapToLong(Long::parseLong).toArray();
        return new Progress(
                new Member(new Node(1, new UUID(1, 1), ""), numbers[0]),
                numbers[1],
                numbers[2] > 0,
                numbers[3],
                numbers[3] / 2);
    }

    @ParameterizedTest
    @CsvSource({"5 1 0 2, 4 9 1 8, 5 1 0 2", "5 3 0 2, 5 2 1 8, 5 3 0 2", "5 3 1 2, 5 3 0 8, 5 3 1 8"})
    void twoObservationsGiveTheFurtherProgressInEitherOrder(String one, String other, String merged) {
        assertThat(List.of(progress(one).merge(progress(other)), progress(other).merge(progress(one))))
                .containsOnly(progress(merged));
    }
}
