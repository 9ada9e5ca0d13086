package io.kagami.mirror.push.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Traces;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeaderProgressTest {
    private static final PushProgress STORED = PushProgress.NEW.at(10, 20);
    private static final LeaderProgress AHEAD = new LeaderProgress(50, 40, Traces.NONE, 3);

    private static List<Long> offsets(LeaderProgress progress) {
        return List.of(progress.confirmed(), progress.compared());
    }

    @ParameterizedTest
    @CsvSource({"3, 0, 50, 40", "4, 0, 20, 10", "4, 15, 20, 15", "4, 30, 30, 30"})
    void afterATruncationOnlyTheStoredAndTheDroppedOffsetsCount(
            int epoch, long dropped, long confirmed, long compared) {
        assertThat(offsets(AHEAD.resumed(STORED, epoch, dropped))).containsExactly(confirmed, compared);
    }

    @Test
    void nothingCountsAsComparedThatIsNotConfirmed() {
        assertThat(offsets(AHEAD.comparedTo(60))).containsExactly(50L, 50L);
        assertThat(AHEAD.comparedTo(30)).isEqualTo(AHEAD);
    }

    @Test
    void aRecoverChecksAgainFromTheDifference() {
        assertThat(offsets(AHEAD.before(new Divergence.Differs(45, "why")))).containsExactly(45L, 40L);
        assertThat(offsets(AHEAD.before(new Divergence.ForeignWrite(30, 1)))).containsExactly(30L, 30L);
        assertThat(offsets(AHEAD.before(new Divergence.Truncated(5, 50)))).containsExactly(5L, 5L);
        assertThat(AHEAD.before(new Divergence.Differs(55, "why"))).isEqualTo(AHEAD);
        assertThat(AHEAD.before(new Divergence.Unverifiable(30))).isEqualTo(AHEAD);
    }

    @Test
    void aHandoverWaitsUntilTheComparisonAndTheTracesAreStored() {
        LeaderProgress marked = AHEAD.with(new Traces(false, true, false, false, 78));
        assertThat(AHEAD.isStoredIn(STORED)).isFalse();
        assertThat(marked.isStoredIn(AHEAD.over(STORED))).isFalse();
        assertThat(marked.isStoredIn(marked.over(STORED))).isTrue();
    }

    /** Earlier releases have stored these codes too. */
    @ParameterizedTest
    @CsvSource({
        "PUSH_DIFFERS, true",
        "PUSH_FOREIGN_WRITE, true",
        "PUSH_UNVERIFIABLE, true",
        "PUSH_TOO_SPARSE, true",
        "PUSH_TARGET_REPLACED, true",
        "PUSH_HISTORY_MISSING, true",
        "PUSH_TOMBSTONES_GONE, true",
        "PUSH_TARGET_TRUNCATED, false",
        "PUSH_REJECTED, false",
        "PUSH_DENIED, false"
    })
    void theCodeOfAStoredFailureTellsWhetherANewTopicRepairsIt(String code, boolean diverged) {
        Push push = Push.unstarted("m").with(List.of(STORED, STORED.failed(new Notice(code, Map.of()))));
        assertThat(push.failure().map(Notice::code)).contains(code);
        assertThat(push.divergence().isPresent()).isEqualTo(diverged);
    }
}
