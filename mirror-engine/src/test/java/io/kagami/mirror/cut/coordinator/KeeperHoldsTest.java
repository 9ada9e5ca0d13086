package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.lang.Long.MAX_VALUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.cut.CutHold;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** What a {@link CutKeeper} tells the brokers to keep. It does so every 2 seconds, and so at the end of each {@link KeeperFixture#settle}. */
class KeeperHoldsTest {
    private final KeeperFixture node = new KeeperFixture();

    private Map<Uuid, List<CutHold>> lastHolds() {
        return node.holds.get(node.holds.size() - 1);
    }

    private void assertHold(long compactionOffset, long retentionOffset, long startOffset) {
        assertThat(lastHolds().get(TOPIC_ID))
                .containsExactly(new CutHold(
                        compactionOffset,
                        retentionOffset,
                        startOffset,
                        node.cutOffset().isPresent()));
    }

    @Test
    void theHoldsFollowTheStoredCut() {
        node.sourceStartOffset = 2;
        node.run(0);
        assertHold(5, MAX_VALUE, 0);
        node.settle();
        assertHold(5, 5, 2);
        node.endOffset = 8;
        node.sourceStartOffset = 6;
        node.settle();
        assertHold(8, 8, 6);
    }

    @Test
    void whileAnOpenTransactionDelaysTheFirstCutTheLogStartOffsetFollowsTheSource() {
        node.beginTransaction();
        node.sourceStartOffset = 2;
        node.settle();
        assertThat(node.cutOffset()).isEmpty();
        assertHold(5, MAX_VALUE, 2);
    }

    @Test
    void withoutACutTheLogStartOffsetIsReleasedOnceInEachStallTime() {
        node.fixture.configure("failover.consistent.stall.ms", "10000");
        node.copyLimit = 4;
        node.run(8_000);
        assertHold(5, MAX_VALUE, 0);
        node.settle();
        assertHold(5, MAX_VALUE, MAX_VALUE);
        node.settle();
        assertHold(5, MAX_VALUE, 0);
    }

    @Test
    void aTopicOutsideTheCutIsNotHeld() {
        node.mirror("deleted");
        node.fixture.client.topics.remove("deleted");
        node.run(0);
        assertThat(lastHolds()).containsOnlyKeys(TOPIC_ID);
    }

    @Test
    void onlyACutThatNeedsMoreRecordsSendsItsHoldsAtOnce() {
        node.settle();
        node.holds.clear();
        node.endOffset = 8;
        node.run(1_900);
        assertThat(node.cutOffset()).contains(8L);
        assertThat(node.holds).isEmpty();
        node.run(100);
        node.commitOffset("g", 3);
        node.run(1_900);
        assertHold(8, 3, 0);
    }
}
