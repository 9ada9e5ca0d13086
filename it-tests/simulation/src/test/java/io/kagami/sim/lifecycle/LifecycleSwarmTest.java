package io.kagami.sim.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.Seeds;
import io.kagami.sim.cut.CutAudit.Fact;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LifecycleSwarmTest {
    static final int SEEDS = 12;
    private static final int SEEDS_MAX = 50;
    private static final int BRIEF_SEEDS = 10;
    private static final int MISTAKE_SEEDS = 6;
    private static final int STORED_SEEDS = 8;

    @Test
    void theFirstSeedsPass() {
        Seeds.first(seed -> LifecycleSwarm.run(seed, outcome -> {}, new CutTally()));
    }

    @Test
    void theFirstSeedsOfEachVariantPass() {
        Seeds.first(seed -> {
            LifecycleSwarm.runMistakes(seed, fate -> {});
            LifecycleSwarm.runStored(seed, new CutTally());
            LifecycleSwarm.runBrief(seed, new CutTally());
        });
    }

    @Test
    @Tag("full")
    void applicationsGetWhatTheyWereToldWhateverTheOperatorDoes() {
        CutTally tally = new CutTally();
        try {
            Seeds.explore(SEEDS, SEEDS_MAX, Outcome.class, (seed, reached) -> LifecycleSwarm.run(seed, reached, tally));
        } finally {
            System.out.println(tally);
        }
    }

    @Test
    @Tag("full")
    void relaysGiveTheTargetWhatKagamiKeeps() {
        Seeds.explore(SEEDS, SEEDS_MAX, Relays.Fact.class, LifecycleSwarm::runRelayed);
    }

    @Test
    @Tag("full")
    void mistakesOnTheSourceDestroyNoLastCopy() {
        Seeds.explore(MISTAKE_SEEDS, SEEDS_MAX, LastCopyAudit.Fate.class, LifecycleSwarm::runMistakes);
    }

    @Test
    @Tag("full")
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
    @Tag("full")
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
