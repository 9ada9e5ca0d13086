package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** What the commands say about a mirror that copies t0 and t1 under a prefix. */
class PrefixedAdviceTest {
    private static void simulate(Consumer<MirrorWorld> scenario) {
        MirrorWorld.simulate(world -> {
            world.source.prefix = "eu.";
            world.source.holes = 0;
            world.configs.put("topics.prefix", "eu.");
            for (String topic : List.of("t0", "t1")) {
                world.source.configs.put(topic, Map.of("retention.ms", "900000"));
                world.source.create(topic, 1).partitions.forEach(world.source::produce);
            }
            world.startMirror();
            world.await("the copies", () -> hasRecords(world, "eu.t0") && hasRecords(world, "eu.t1"));
            scenario.accept(world);
        });
    }

    private static boolean hasRecords(MirrorWorld world, String topic) {
        return world.topic(topic) != null
                && world.log(topic, 0) != null
                && world.log(topic, 0).end() > 0;
    }

    @Test
    void mistakesOnTheSourceOfferNoUndo() {
        simulate(world -> {
            world.source.configs.put("t0", Map.of("retention.ms", "600000"));
            world.source.topics.remove("t1");
            world.await("the failure", () -> world.state("eu.t1", 0).error() != null);
            world.run(15_000);

            assertThat(world.state("eu.t1", 0).error())
                    .isEqualTo(StatusCode.TOPIC_DELETED.of().withoutUndo());
            assertThat(world.operator.describe().health().held()).anyMatch(held -> held.is(StatusCode.CONFIG_HELD));
            for (String command : List.of("describe", "check", "kept")) {
                assertThat(world.operator
                                .cli("mirrors", command, MirrorWorld.MIRROR)
                                .out())
                        .contains("eu.t1")
                        .doesNotContainIgnoringCase("undo ");
                assertThat(world.operator
                                .cli("mirrors", command, MirrorWorld.MIRROR, "--json")
                                .out())
                        .doesNotContain("mirrors undo");
            }
        });
    }

    @Test
    void anExemptionThatMatchesNoTopicGetsAWarning() {
        simulate(world -> {
            world.source.topics.remove("t1");
            world.await("the failure", () -> world.state("eu.t1", 0).error() != null);
            Operator.ok(world.operator.alter("kept.exempt", "t0,t1"));
            assertThat(plan(world)).doesNotContain(StatusCode.PATTERN_UNMATCHED.name());
            Operator.ok(world.operator.alter("kept.exempt", "t0,e[u].t1"));
            assertThat(plan(world)).contains(StatusCode.PATTERN_UNMATCHED.name());
        });
    }

    private static String plan(MirrorWorld world) {
        return world.operator
                .cli("mirrors", "plan", MirrorWorld.MIRROR, "--json")
                .out();
    }
}
