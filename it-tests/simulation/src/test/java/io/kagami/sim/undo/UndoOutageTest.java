package io.kagami.sim.undo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class UndoOutageTest {
    /** It uses the steps of a push, but its user knows no target. */
    @Test
    void anUndoNamesTheSource() {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            world.source.stopAll();
            assertThat(world.undo().toString()).contains("source broker").doesNotContain("target");
        });
    }
}
