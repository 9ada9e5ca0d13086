package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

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
            mm2-offset-syncs.eu.internal, mm2-offsets.dr.internal mm2-offsets.us.internal, , us.orders
            mm2-offset-syncs.us.internal, mm2-offsets.us.internal us.dr.heartbeats, us.dr.orders, us.orders
            mm2-offset-syncs.hub.internal, mm2-offsets.hub.internal hub.dr.heartbeats hub.us.heartbeats, , hub.us.orders
            other, mm2-offsets.us.internal, , us.orders
            """)
    void onlyTheCopiesOfThisClusterAreSkipped(String here, String there, String skipped, String mirrored) {
        MirrorWorld.simulate(world -> {
            world.source.prefix = "eu.";
            world.configs.put("topics.prefix", "eu.");
            world.configs.put("topics.include", ".*");
            for (String topic : ("orders " + here).split(" ")) {
                assertThat(world.operator
                                .cli("topics", "create", "--topic", topic, "--partitions", "1")
                                .exitCode())
                        .isZero();
            }
            List.of((there + " " + mirrored).split(" ")).forEach(topic -> world.source.create(topic, 1));
            if (skipped != null) {
                world.source.create(skipped, 1);
            }
            world.startMirror();

            world.await("the copy", () -> world.topic("eu." + mirrored) != null);
            world.run(10_000);
            assertThat(world.topic("eu." + skipped)).isNull();
        });
    }
}
