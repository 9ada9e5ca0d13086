package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.undo.UndoWorld.SYNCS_MS;
import static io.kagami.sim.undo.UndoWorld.value;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The replicas and configs with which a lost topic returns to its source. */
class UndoSettingsTest {
    private static final String UNCLEAN = "unclean.leader.election.enable";

    /** The sync leaves them out. The first two are also Kagami's defaults, but not the source's. */
    private static final Map<String, String> EXCLUDED =
            Map.of(UNCLEAN, "false", "min.insync.replicas", "1", "min.cleanable.dirty.ratio", "0.2");

    /** The factor changes while the topic is mirrored. */
    private static void mirror(UndoWorld world, int replicas) {
        world.source.defaults.putAll(Map.of(UNCLEAN, "true", "min.insync.replicas", "2"));
        world.mirror.configs.put("topic.properties.exclude", String.join(",", new TreeMap<>(EXCLUDED).keySet()));
        world.mirrorTopic(EXCLUDED);
        world.source.topics.get(TOPIC).replicas = replicas;
        world.mirror.run(SYNCS_MS);
    }

    private static void recreate(UndoWorld world) {
        world.source.create(TOPIC, PARTITIONS).replicas = 1;
        world.source.configs.put(TOPIC, new TreeMap<>(Map.of("compression.type", "gzip")));
        world.mirror.run(SYNCS_MS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUndoRestoresTheReplicasAndTheExcludedConfigs(boolean recreated) {
        UndoWorld.simulate(1, world -> {
            mirror(world, 2);
            world.source.delete(TOPIC);
            if (recreated) {
                recreate(world);
            }
            world.mirror.crash(true);
            world.mirror.run(SYNCS_MS);

            assertThat(value(ok(world.undo(null, Permit.DRY_RUN)), StatusCode.PUSH_CREATES, "replicas"))
                    .isEqualTo("2");
            ok(world.undo());

            assertThat(world.source.topics.get(TOPIC).replicas).isEqualTo(2);
            assertThat(world.source.configs.get(TOPIC))
                    .containsAllEntriesOf(EXCLUDED)
                    .doesNotContainKey("compression.type");
        });
    }

    @Test
    void tooFewBrokersAreARefusalUntilTheOperatorAcceptsFewerReplicas() {
        UndoWorld.simulate(1, world -> {
            mirror(world, world.source.nodes.size() + 1);
            world.source.delete(TOPIC);
            world.mirror.run(SYNCS_MS);

            assertThat(refusal(world.undo())).containsExactly(StatusCode.PUSH_TOO_FEW_BROKERS);
            assertThat(world.source.topics).doesNotContainKey(TOPIC);
            assertThat(world.mirror.topic(TOPIC).mirrored()).isTrue();

            assertThat(world.mirror
                            .operator
                            .cli(
                                    "configs",
                                    "alter",
                                    "--topic",
                                    TOPIC,
                                    "--add-config",
                                    "mirror.source.replication.factor=2")
                            .exitCode())
                    .isZero();
            ok(world.undo());
            assertThat(world.source.topics.get(TOPIC).replicas).isEqualTo(2);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aFailbackRestoresThemToo(boolean recreated) {
        UndoWorld.simulate(1, world -> {
            mirror(world, 2);
            ok(world.mirror.operator.stop(TOPIC));
            world.source.delete(TOPIC);
            world.target.defaultReplicas = 1;
            if (recreated) {
                recreate(world);
                world.write(0, 2);
                world.mirror.run(60_000);
            }

            ok(world.mirror.operator.push(TOPIC, Permit.RECREATE));

            assertThat(world.source.topics.get(TOPIC).replicas).isEqualTo(2);
            assertThat(world.source.configs.get(TOPIC)).containsAllEntriesOf(EXCLUDED);
        });
    }

    @ParameterizedTest
    @CsvSource({"retention.ms, 1000, true", "retention.ms, 2000, false", "cleanup.policy, compact, false"})
    @Tag("full")
    void aToolThatAppliesTheMistakeAgainIsNamed(String key, String wrong, boolean deletes) {
        UndoWorld.simulate(1, world -> {
            world.mirrorTopic(Map.of());
            UndoWorld.Snapshot before = world.snapshot();
            world.source.configs.get(TOPIC).put("retention.ms", "1000");
            world.mirror.run(SYNCS_MS);
            Uuid mistaken = world.source.topics.get(TOPIC).id;
            world.log(0).trim(2);
            world.mirror.run(SYNCS_MS);

            MirrorResponse response = world.undoDespite(
                    null,
                    () -> world.source.topics.containsKey(TOPIC)
                            && !world.source.topics.get(TOPIC).id.equals(mistaken)
                            && world.log(0).end > 0,
                    () -> {
                        world.source.configs.get(TOPIC).put(key, wrong);
                        if (deletes) {
                            world.log(0).trim(world.log(0).end);
                        }
                    });

            assertThat(value(response, StatusCode.UNDO_UNFINISHED, "cause"))
                    .isEqualTo(StatusCode.UNDO_CONFIG_REAPPLIED.name());

            world.source.configs.get(TOPIC).put(key, world.source.defaults.get(key));
            ok(world.undo());
            assertThat(world.snapshot()).isEqualTo(before);
            assertThat(world.target.configs(TOPIC)).containsEntry(key, world.source.defaults.get(key));
        });
    }
}
