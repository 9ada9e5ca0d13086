package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.Seeds;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicationSwarmTest {
    private static final int SEEDS = 12;
    private static final int REPLAYS = 2;

    @Test
    void clientsSeeNoLossAndMakeProgress() {
        List<Long> hashes = new ArrayList<>();
        Seeds.forEach(SEEDS, seed -> hashes.add(run(seed)));
        if (!Seeds.chosen()) {
            // The runs in between have left other static state behind.
            assertThat(Seeds.range(REPLAYS).mapToObj(ReplicationSwarmTest::run))
                    .as("A seed determines all events and disks")
                    .doesNotHaveDuplicates()
                    .isEqualTo(hashes.subList(0, REPLAYS));
        }
    }

    private static long run(long seed) {
        return ReplicationSwarm.run(seed, mix -> {});
    }
}
