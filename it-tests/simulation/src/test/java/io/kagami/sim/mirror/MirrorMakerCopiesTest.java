package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** MirrorMaker 2 calls this cluster "dr", the source "eu", and other clusters "us" and "hub". Both "dr" and "us" have a topic "orders". */
class MirrorMakerCopiesTest {
    @ParameterizedTest
    @CsvSource(
            textBlock =
                    """
            # topics here, other topics on the source, skipped, mirrored
            mm2-offset-syncs.eu.internal, mm2-offsets.dr.internal, dr.orders, shop.orders
            mm2-offset-syncs.eu.internal, mm2-offsets.dr.internal heartbeats dr.eu.heartbeats, dr.orders, shop.orders
            mm2-offset-syncs.eu.internal mm2-configs.us.internal, mm2-offsets.dr.internal mm2-offsets.us.internal, dr.orders, us.orders
            mm2-offset-syncs.us.internal, mm2-offsets.us.internal us.dr.heartbeats, us.dr.orders, us.orders
            other, mm2-offsets.us.internal, , us.orders
            """)
    void onlyTheCopiesOfThisClusterAreSkipped(String here, String there, String skipped, String mirrored) {
        MirrorWorld.simulate(world -> {
            world.configs.put("topics.include", ".*");
            create(world, here, there + " " + mirrored);
            if (skipped != null) {
                world.source.create(skipped, 1);
            }
            world.startMirror();

            world.await("the copy", () -> world.topic("eu." + mirrored) != null);
            world.run(10_000);
            assertThat(world.topic("eu." + skipped)).isNull();
        });
    }

    @ParameterizedTest
    @CsvSource(
            textBlock =
                    """
            # topics here, other topics on the source, the aliases before dr and us, whether the mirror discovers topics
            mm2-offset-syncs.eu.internal, mm2-offsets.dr.internal mm2-offsets.us.internal, '', true
            mm2-offset-syncs.eu.internal, mm2-offsets.dr.internal mm2-offsets.us.internal, '', false
            mm2-offset-syncs.hub.internal, mm2-offsets.hub.internal hub.dr.heartbeats hub.us.heartbeats, hub., true
            """)
    void theOperatorChoosesIfSeveralAliasesCouldBeThisClusters(
            String here, String there, String via, boolean discovers) {
        MirrorWorld.simulate(world -> {
            String own = via + "dr.orders";
            String third = via + "us.orders";
            if (discovers) {
                world.configs.put("topics.include", ".*");
            } else {
                world.configs.remove("topics.include");
            }
            create(world, here, String.join(" ", there, own, third, via + "us.stock"));
            world.startMirror();
            if (!discovers) {
                assertThat(TargetWorld.refusal(world.operator.start("all")))
                        .containsOnly(StatusCode.MIRRORMAKER_COPY_UNSURE);
            }
            world.run(10_000);
            assertThat(world.topic("eu." + via + "us.stock")).isNotNull();
            assertThat(notMirrored(world)).containsExactlyInAnyOrder("eu." + own, "eu." + third);

            Operator.ok(world.operator.start(discovers ? "eu." + third : CommandText.onlyMatching("eu." + third)));
            Operator.ok(world.operator.alter("topics.exclude", own));
            world.run(10_000);
            assertThat(notMirrored(world)).isEmpty();
            assertThat(world.topic("eu." + third)).isNotNull();
            assertThat(world.topic("eu." + own)).isNull();
        });
    }

    private static List<String> notMirrored(MirrorWorld world) {
        return world.operator.check("all").findings().stream()
                .filter(finding -> finding.kind().equals("NOT_MIRRORED") && finding.severity() == Severity.ERROR)
                .map(MirrorFinding::topic)
                .toList();
    }

    private static void create(MirrorWorld world, String here, String there) {
        world.source.prefix = "eu.";
        world.configs.put("topics.prefix", "eu.");
        for (String topic : ("orders " + here).split(" ")) {
            assertThat(world.operator
                            .cli("topics", "create", "--topic", topic, "--partitions", "1")
                            .exitCode())
                    .isZero();
        }
        List.of(there.split(" ")).forEach(topic -> world.source.create(topic, 1));
    }
}
