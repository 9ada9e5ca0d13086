package io.kagami.log;

import static io.kagami.log.ResumeSchedule.BYTES_MAX;
import static io.kagami.log.ResumeSchedule.LOG_BYTES_MIN;
import static io.kagami.log.ResumeSchedule.WAIT_MS_MAX;
import static io.kagami.log.ResumeSchedule.WAIT_MS_MIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.ResumeCheckpoint.Backlog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ResumeScheduleTest {
    private final ResumeSchedule schedule = new ResumeSchedule();
    private final Map<LogName, Backlog> backlogs = new HashMap<>();

    private void add(int partitions, long bytes, boolean sealed) {
        for (int i = 0; i < partitions; i++) {
            backlogs.put(new LogName("t", backlogs.size()), new Backlog(bytes, sealed));
        }
    }

    private List<Integer> dueAt(long nowMs) {
        return schedule.due(backlogs, 0, nowMs).stream().map(LogName::partition).toList();
    }

    @Test
    void theLargestLogsAreChosenUntilTheRestIsWithinTheBound() {
        add(3, BYTES_MAX / 4, false);
        add(2, BYTES_MAX / 2, false);
        assertThat(dueAt(0)).isEmpty();
        assertThat(dueAt(WAIT_MS_MIN - 1)).isEmpty();
        assertThat(dueAt(WAIT_MS_MIN)).containsExactly(3, 4);
    }

    @Test
    void aLogWhosePointWasNotStoredWaitsAgain() {
        add(1, 100, true);
        dueAt(0);
        assertThat(dueAt(WAIT_MS_MIN)).containsExactly(0);
        assertThat(dueAt(2 * WAIT_MS_MIN - 1)).isEmpty();
        assertThat(dueAt(2 * WAIT_MS_MIN)).containsExactly(0);
    }

    @Test
    void smallBacklogsWaitUntilTheyAreOldAndThenGoAFewAtATime() {
        add(1_000, LOG_BYTES_MIN - 1, false);
        dueAt(0);
        assertThat(dueAt(WAIT_MS_MAX - 1)).isEmpty();
        assertThat(dueAt(WAIT_MS_MAX)).containsExactly(0, 1);
        assertThat(dueAt(WAIT_MS_MAX + 1)).containsExactly(2, 3);
    }

    @Test
    void aSlowDiskGetsNoFurtherPoints() {
        add(1_000, 100, true);
        dueAt(0);
        assertThat(schedule.due(backlogs, ResumeSchedule.LOGS_MAX, WAIT_MS_MIN)).isEmpty();
        assertThat(schedule.due(backlogs, 4, WAIT_MS_MIN)).hasSize(ResumeSchedule.LOGS_MAX - 4);
    }
}
