package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sampled")
class TopicChangeTest {
    private static final int NAMES = 300;

    private static ClusterState apply(ClusterState state, ClusterRecord record) {
        return state.apply(state.index() + 1, record).state();
    }

    private static Uuid id(int number) {
        return new Uuid(7, number);
    }

    private static ClusterRecord created(int number) {
        return new TopicRecord.TopicCreated("t" + number, id(number), List.of(0), Map.of(), null, Uuid.ZERO_UUID);
    }

    @Test
    void findsWhatAFullComparisonFinds() {
        Random random = new Random(1);
        List<ClusterState> history = new ArrayList<>(List.of(ClusterState.EMPTY));
        for (int step = 0; step < (Boolean.getBoolean("test.full") ? 1000 : 150); step++) {
            int number = random.nextInt(NAMES);
            ClusterRecord record =
                    switch (random.nextInt(4)) {
                        case 0 -> new TopicRecord.TopicDeleted(id(number));
                        case 1 -> new TopicRecord.LeaderEpochRaised(id(number), 0, random.nextInt(5));
                        default -> created(number);
                    };
            ClusterState after = apply(history.get(step), record);
            history.add(after);
            ClusterState before = history.get(random.nextInt(history.size()));
            List<TopicChange> expected = IntStream.range(0, NAMES)
                    .mapToObj(i -> new TopicChange(
                            before.topics().get("t" + i), after.topics().get("t" + i)))
                    .filter(change -> !Objects.equals(change.before(), change.after()))
                    .toList();
            assertThat(TopicChange.between(before, after))
                    .hasSameSizeAs(expected)
                    .containsAll(expected);
        }
    }

    @Test
    void aTopicThatWasCreatedAgainCountsAsDeleted() {
        ClusterState before = apply(apply(ClusterState.EMPTY, created(1)), created(2));
        ClusterState raised = apply(before, new TopicRecord.LeaderEpochRaised(id(2), 0, 9));
        ClusterState after = apply(apply(raised, new TopicRecord.TopicDeleted(id(1))), created(1));

        assertThat(TopicChange.deleted(before, raised)).isEmpty();
        assertThat(TopicChange.deleted(before, after))
                .containsExactly(before.topics().get("t1"));
    }

    @Test
    void aRestoredSnapshotChangesNothing() {
        ClusterState state = apply(apply(ClusterState.EMPTY, created(1)), created(2));

        assertThat(TopicChange.between(state, ClusterSnapshot.decode(ClusterSnapshot.encode(state))))
                .isEmpty();
    }
}
