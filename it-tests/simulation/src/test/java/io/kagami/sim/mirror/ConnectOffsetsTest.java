package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The offsets of MSK Connect have a name that looks internal. */
class ConnectOffsetsTest {
    private static List<Severity> checked(MirrorWorld world, String topics) {
        return world.operator.check(topics).findings().stream()
                .filter(finding -> finding.notice().is(StatusCode.CONNECT_OFFSETS_EXCLUDED))
                .map(MirrorFinding::severity)
                .toList();
    }

    @Test
    void theyAreMirroredByDefaultAndTheTopicsOfTheClusterAreNot() {
        simulate(1, 1, Map.of(), world -> {
            List.of("t0", "__amazon_msk_connect_offsets_orders", "__amazon_msk_canary", "__remote_log_metadata")
                    .forEach(topic -> world.source.create(topic, 1));
            world.configs.put("topics.include", ".*");
            world.startMirror();
            world.run(5_000);
            assertThat(world.operator.describe().topics())
                    .extracting(topic -> topic.topic())
                    .containsExactlyInAnyOrder("t0", "__amazon_msk_connect_offsets_orders");
            assertThat(checked(world, "all")).isEmpty();
        });
    }

    @Test
    void theCheckFailsUntilTheOperatorHasChosen() {
        simulate(1, 1, Map.of(), world -> {
            world.source.create("t0", 1);
            world.source.create("__amazon_msk_connect_offsets_orders", 1);
            world.configs.putAll(Map.of("topics.include", ".*", "topics.exclude", "__.*"));
            world.startMirror();
            world.run(5_000);
            assertThat(checked(world, "all")).containsExactly(Severity.ERROR);
            assertThat(checked(world, "t0")).containsExactly(Severity.WARNING);

            ok(world.operator.alter("topics.include", "t.*"));
            assertThat(checked(world, "all")).containsExactly(Severity.WARNING);

            ok(world.operator.alter("topics.include", ".*"));
            ok(world.operator.alter("topics.exclude", "__amazon_msk_connect.*,__.*"));
            assertThat(checked(world, "all")).isEmpty();
        });
    }
}
