package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.move.PlanSummary;
import io.kagami.protocol.status.PushCost;
import java.util.List;
import org.junit.jupiter.api.Test;

class PlanTest {
    private static PlanSummary.Topic topic(String name, int partitions, long bytes) {
        return new PlanSummary.Topic(name, partitions, new PushCost(0, bytes, 0, 0, 0, 0, 0, 0), false, false, false);
    }

    @Test
    void onlyALargeMoveIsSharedAndNoApplicationIsSplit() {
        List<List<String>> sets = List.of(List.of("a"), List.of("b"), List.of("c", "d"));

        assertThat(Plan.shares(
                        List.of(topic("a", 10, 0), topic("b", 10, 0), topic("c", 7_000, 0), topic("d", 10, 0)), sets))
                .isEmpty();
        assertThat(Plan.shares(
                        List.of(
                                topic("a", 3_000, 0),
                                topic("b", 1, 2_000_000_000_000L),
                                topic("c", 3_000, 0),
                                topic("d", 3_000, 0)),
                        sets))
                .containsExactly(List.of("c", "d"), List.of("a", "b"));
    }
}
