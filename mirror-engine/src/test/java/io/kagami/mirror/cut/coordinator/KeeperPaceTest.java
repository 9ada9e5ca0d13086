package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How often a {@link CutKeeper} turns to the source, which decides the age of the cut and the load on the source. */
class KeeperPaceTest {
    private final KeeperFixture node = new KeeperFixture();

    private static List<Long> intervals(List<Long> times) {
        return IntStream.range(1, times.size())
                .mapToObj(i -> times.get(i) - times.get(i - 1))
                .toList();
    }

    @Test
    void aLargeMirrorHasLongRoundsExceptForFourAfterItHasFallenBehind() {
        node.fixture.addTopic("t", 240);
        node.run(3_000);
        node.rounds.clear();
        node.run(1_400);
        node.copyLimit = 5;
        node.endOffset = 6;
        node.run(3_600);
        assertThat(intervals(node.rounds)).containsExactly(600L, 600L, 500L, 500L, 500L, 500L, 600L, 600L);
    }

    @Test
    void aCompactedLogCausesABoundedNumberOfShortRounds() {
        node.settle();
        node.sparse = true;
        node.run(5_000);
        assertThat(intervals(node.rounds)).filteredOn(ms -> ms < 200).hasSize(24);
        assertThat(intervals(node.rounds)).endsWith(500L, 500L);
    }

    @ParameterizedTest
    @CsvSource({"false, 500", "true, 5000"})
    void aCauseThatOnlyTheSourceCanRemoveDelaysTheNextSession(boolean unknownRecord, long pauseMs) {
        node.run(0);
        if (unknownRecord) {
            node.appendUnknownRecord();
        } else {
            node.appendAfterGap();
        }
        node.run(6_000);
        assertThat(node.sessions).containsExactly(0L, node.rounds.get(0) + pauseMs);
        assertThat(node.discoveries).isEmpty();
    }

    @Test
    void aPartitionThatKeepsASessionFromStartingIsLookedForEverySecond() {
        node.fixture.client.putTopic("t", TOPIC_ID, 2, Errors.NONE);
        node.run(2_000);
        node.assertObstacle(StatusCode.CUT_WAITS_FOR_TOPICS);
        assertThat(node.discoveries).containsExactly(0L, 1_000L, 2_000L);
    }

    @Test
    void aPartitionForWhichACommitWaitsIsLookedForAtOnceAndThenLessOften() {
        node.settle();
        assertThat(node.discoveries).isEmpty();
        node.fixture.client.putTopic("t", TOPIC_ID, 2, Errors.NONE);
        node.logCommit(2, new PartitionName("t", 1));
        node.run(200);
        assertThat(node.discoveries).hasSize(1);
        node.run(6_000);
        node.assertObstacle(StatusCode.CUT_WAITS_FOR_TOPICS);
        assertThat(intervals(node.discoveries)).containsExactly(500L, 500L, 500L, 1_000L, 1_500L, 2_000L);
    }
}
