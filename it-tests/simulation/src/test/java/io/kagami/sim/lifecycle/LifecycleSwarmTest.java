package io.kagami.sim.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.Seeds;
import io.kagami.sim.cut.CutAudit.Fact;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LifecycleSwarmTest {
    static final int SEEDS = 12;
    private static final int SEEDS_MAX = 50;
    private static final int BRIEF_SEEDS = 10;
    private static final int MISTAKE_SEEDS = 6;
    private static final int STORED_SEEDS = 8;

    @Test
    void applicationsGetWhatTheyWereToldWhateverTheOperatorDoes() {
        CutTally tally = new CutTally();
        try {
            Seeds.explore(SEEDS, SEEDS_MAX, Outcome.class, (seed, reached) -> LifecycleSwarm.run(seed, reached, tally));
        } finally {
            System.out.println(tally);
        }
    }

    @Test
    void mistakesOnTheSourceDestroyNoLastCopy() {
        Seeds.explore(MISTAKE_SEEDS, SEEDS_MAX, LastCopyAudit.Fate.class, LifecycleSwarm::runMistakes);
    }

    @Test
    void storedFailoverKeepsWhatTheCheckHasStated() {
        CutTally tally = new CutTally();
        try {
            Seeds.forEach(STORED_SEEDS, seed -> LifecycleSwarm.runStored(seed, tally));
        } finally {
            System.out.println(tally);
        }
        if (!Seeds.chosen()) {
            assertThat(tally.counts()).containsKey(Fact.CUT.name());
        }
    }

    @Test
    void noReceiptClaimsACutFalsely() {
        CutTally tally = new CutTally();
        List<Long> hashes = new ArrayList<>();
        try {
            Seeds.forEach(BRIEF_SEEDS, seed -> hashes.add(LifecycleSwarm.runBrief(seed, tally)));
        } finally {
            System.out.println(tally);
        }
        if (!Seeds.chosen()) {
            Seeds.requireReplay(hashes, seed -> LifecycleSwarm.runBrief(seed, tally));
            assertThat(tally.counts()).containsKeys(Fact.CUT.name(), Fact.TRUNCATED.name());
        }
    }
}
