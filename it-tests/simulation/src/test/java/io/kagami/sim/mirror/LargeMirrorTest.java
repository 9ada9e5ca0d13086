package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands on more topics than one task of the mirror's loop takes. */
@Tag("full")
class LargeMirrorTest {
    private static final int TOPICS = 210;

    @Test
    void aCheckAndADryRunCoverTheTopicsOfEverySlice() {
        MirrorWorld.simulate(world -> {
            for (int i = 0; i < TOPICS; i++) {
                world.source.create("t" + i, 1);
            }
            world.startMirror();
            world.awaitEqual();
            world.run(5_000);
            assertThat(ok(world.operator.stop("all", Permit.DRY_RUN)).topics()).hasSize(TOPICS);

            ok(world.operator.pause("t99"));
            assertThat(world.operator.check("all").findings())
                    .filteredOn(finding -> finding.notice().is(StatusCode.PARTITION_STATE))
                    .hasSize(1);
        });
    }
}
