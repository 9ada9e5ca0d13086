package io.kagami.mirror.cut.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PlainGateTest extends Script {
    @BeforeEach
    void commitOnce() {
        commitPlain("g", A, 1);
        settle();
        compares = false;
    }

    @Test
    void onlyPlainCommitsAndDeletionsWaitAndTheirAgeIsStated() {
        assertThat(tracker.needsComparison()).isFalse();
        long beforeMs = nowMs;
        commitPlain("g", A, 2);
        transact(1, A, B);
        log(A).sourceStart = 2;
        settle();
        assertCurrent();
        assertThat(stable(B)).isEqualTo(2);
        assertThat(offset("g", A)).isOne();
        assertThat(tracker.sourceStarts().applyAsLong(A)).isZero();
        assertThat(cut.atMs() - cut.plainLagMs()).isEqualTo(beforeMs);

        compares = true;
        round();
        assertThat(offset("g", A)).isEqualTo(2);
        assertThat(tracker.sourceStarts().applyAsLong(A)).isEqualTo(2);
        assertThat(cut.plainLagMs()).isOne();
    }

    @Test
    void eachSlowComparisonReleasesTheCommitsFromBeforeItBegan() {
        for (int i = 2; i < 6; i++) {
            tracker.onComparing();
            commitPlain("g", A, i);
            settle();
            assertThat(offset("g", A)).isEqualTo(Math.max(1, i - 2));
            tracker.onCompared();
        }
    }

    @Test
    void failedComparisonsLeaveOneCommitForEachOffset() {
        long size = tracker.size();
        commitPlain("g", B, 1);
        for (int i = 2; i < 10; i++) {
            commitPlain("g", A, i);
            settle();
            tracker.onComparing();
        }
        assertThat(tracker.size()).isEqualTo(size + 2);
        tracker.onCompared();
        round();
        assertThat(offset("g", A)).isEqualTo(9);
        assertThat(offset("g", B)).isOne();
    }

    @Test
    void aFetchedOffsetDoesNotDisplaceAWaitingCommit() {
        commitPlain("g", A, 2);
        settle();
        tracker.onVisible("g", Map.of(A, position(2)));
        settle();
        compares = true;
        round();
        assertThat(offset("g", A)).isEqualTo(2);
    }
}
