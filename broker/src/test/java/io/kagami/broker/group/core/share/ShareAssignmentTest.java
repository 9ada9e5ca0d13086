package io.kagami.broker.group.core.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShareAssignmentTest {
    private static List<List<Integer>> all(int members, int partitions, int seed) {
        return IntStream.range(0, members)
                .mapToObj(rank ->
                        ShareAssignment.partitions(members, partitions, seed).get(rank))
                .toList();
    }

    private static int spread(Stream<? extends List<?>> lists) {
        IntSummaryStatistics sizes = lists.mapToInt(List::size).summaryStatistics();
        return sizes.getMax() - sizes.getMin();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 6, 7, 50})
    void aNewMemberMovesOnlyWhatItTakesAndTheResultIsEven(int partitions) {
        for (int seed = -3; seed < 3; seed++) {
            List<List<Integer>> before = List.of();
            for (int members = 1; members <= 20; members++) {
                List<List<Integer>> after = all(members, partitions, seed);
                List<Integer> dealt = after.stream().flatMap(List::stream).toList();

                assertThat(dealt)
                        .hasSize(Math.max(members, partitions))
                        .hasSameElementsAs(
                                IntStream.range(0, partitions).boxed().toList());
                assertThat(spread(after.stream())).isLessThanOrEqualTo(1);
                assertThat(spread(dealt.stream().collect(Collectors.groupingBy(each -> each)).values().stream()))
                        .isLessThanOrEqualTo(1);
                for (int rank = 0; rank < before.size(); rank++) {
                    assertThat(before.get(rank)).containsAll(after.get(rank));
                }
                before = after;
            }
        }
    }

    @Test
    void theRemaindersOfManyTopicsGoToAllMembers() {
        for (int rank = 0; rank < 3; rank++) {
            int total = 0;
            for (int topic = 0; topic < 300; topic++) {
                total += ShareAssignment.partitions(3, 4, ("topic-" + topic).hashCode())
                        .get(rank)
                        .size();
            }
            assertThat(total).isBetween(360, 440);
        }
    }
}
