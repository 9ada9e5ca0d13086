package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.sim.Seeds;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicationSwarmTest {
    @Test
    void clientsSeeNoLossAndMakeProgress() {
        Seeds.forEach(12, seed -> ReplicationSwarm.run(seed, mix -> {}));
    }

    /** The runs in between leave other static state behind. */
    @Test
    void aSeedDeterminesAllEventsAndDisks() {
        List<Long> hashes = hashes();
        System.out.println("Hashes: " + hashes);
        assertThat(hashes()).isEqualTo(hashes).doesNotHaveDuplicates();
    }

    private static List<Long> hashes() {
        return Seeds.range(2)
                .mapToObj(seed -> ReplicationSwarm.run(seed, mix -> {}))
                .toList();
    }
}
