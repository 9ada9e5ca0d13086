package io.kagami.broker.metadata.core;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaPlacementTest {
    @ParameterizedTest
    @ValueSource(ints = {0, 5, -1, Integer.MAX_VALUE, Integer.MIN_VALUE})
    void replicasSpanTheRacksAndSpreadEvenly(int start) {
        Brokers brokers =
                TestCluster.onRacks("a", "a", "b", "b", "c", "c").state().brokers();
        List<List<Integer>> placed = ReplicaPlacement.place(brokers, 18, 3, start);
        assertThat(placed)
                .allSatisfy(replicas ->
                        assertThat(replicas.stream().map(id -> (id - 1) / 2)).containsExactlyInAnyOrder(0, 1, 2));
        assertThat(placed.stream()
                        .collect(groupingBy(replicas -> replicas.get(0), counting()))
                        .values())
                .containsOnly(3L);
        assertThat(placed.stream()
                        .flatMap(List::stream)
                        .collect(groupingBy(id -> id, counting()))
                        .values())
                .containsOnly(9L);
    }

    @Test
    void theSuccessorsOfOneLeaderDiffer() {
        List<List<Integer>> placed =
                ReplicaPlacement.place(TestCluster.of(3).state().brokers(), 6, 3, 0);
        assertThat(placed).doesNotHaveDuplicates();
    }

    @Test
    void fencedBrokersComeLast() {
        TestCluster cluster = TestCluster.of(3);
        cluster.fence(2);
        assertThat(ReplicaPlacement.place(cluster.state().brokers(), 6, 3, 0))
                .allMatch(replicas -> replicas.get(2) == 2);
    }
}
