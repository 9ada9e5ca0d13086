package io.kagami.mirror.sync.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupProblemsTest {
    private static final List<String> TOPICS = List.of("failed", "postponed", "synced");
    private static final Notice ERROR = StatusCode.SYNC_GROUP_TYPE.of("group", "g");

    private final GroupProblems problems = new GroupProblems();

    @Test
    void aProblemConcernsOnlyItsTopic() {
        GroupPlan.Problem paused = GroupPlan.notMirroring(new PartitionName("postponed", 1));
        problems.add(paused);
        problems.add(new GroupPlan.Problem(new PartitionName("failed", 0), ERROR));

        assertThat(TOPICS).map(problems::hasFailed).containsExactly(true, false, false);
        assertThat(TOPICS).map(problems::hasAny).containsExactly(true, true, false);
        assertThat(problems.of(TOPICS)).containsExactly(ERROR, paused.notice());
        assertThat(problems.of(List.of("synced"))).isEmpty();
        assertThat(problems.notMirroring()).containsExactly(paused.partition());
    }

    @Test
    void aProblemWithoutATopicFailsAll() {
        problems.add(ERROR);
        assertThat(TOPICS).allMatch(problems::hasFailed);
        assertThat(problems.failures(TOPICS)).containsExactly(ERROR);
    }

    @Test
    void theListIsBounded() {
        IntStream.range(0, 10).forEach(i -> problems.add("failed", StatusCode.SYNC_GROUP_TYPE.of("group", i % 5)));
        assertThat(problems.of(TOPICS)).hasSize(5);
        problems.add("failed", ERROR);
        assertThat(problems.of(TOPICS)).hasSize(6).endsWith(StatusCode.SYNC_MORE_PROBLEMS.of());
    }
}
