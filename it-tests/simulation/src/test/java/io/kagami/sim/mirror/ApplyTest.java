package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Phase;
import io.kagami.sim.mirror.Operator.CliResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mirrors apply} and {@code describe --yaml}. The auditor checks throughout that no record is removed. */
class ApplyTest {
    @TempDir
    Path dir;

    private CliResult apply(MirrorWorld world, String text, String... options) {
        try {
            Path file =
                    Files.writeString(dir.resolve("f.yaml"), text.replace("SOURCE", world.source.bootstrapServers()));
            return world.operator.cli(Stream.concat(Stream.of("mirrors", "apply", file.toString()), Stream.of(options))
                    .toArray(String[]::new));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Object> column(CliResult result, int exitCode, String key) {
        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
        return ((List<?>) result.json().get("mirrors"))
                .stream().<Object>map(mirror -> ((Map<?, ?>) mirror).get(key)).toList();
    }

    @Test
    void aFileChangesConfigsButNeverFailsOverOrRestartsATopic() {
        simulate(1, 3, Map.of(), world -> {
            List.of("t0", "t1", "manual")
                    .forEach(name -> world.source.produce(
                            world.source.create(name, 1).partitions.get(0)));
            String file = "mirrors:\n- name: m\n  source: SOURCE\n  topics:\n    include: t.*\n";
            assertThat(apply(world, file, "--dry-run").out()).contains("+ topics.include: t.*");
            assertThat(column(apply(world, file, "--json"), 0, "action")).containsExactly("CREATE");
            ok(world.operator.start("manual"));
            world.awaitEqual();
            ok(world.operator.stop("t1"));
            world.crash(true);
            world.awaitEqual("t1");

            assertThat(column(apply(world, file, "--json"), 0, "action")).containsExactly("NONE");
            String described =
                    world.operator.cli("mirrors", "describe", "--yaml").out();
            assertThat(column(apply(world, described, "--json"), 0, "action")).containsExactly("NONE");
            assertThat(apply(world, "mirrors: []", "--json").json().get("unlisted"))
                    .isEqualTo(List.of("m"));
            assertThat(column(apply(world, file + "    exclude: t0", "--json"), 0, "action"))
                    .containsExactly("UPDATE");
            world.awaitPhase("t0", Phase.PAUSED);
            assertThat(world.phase("manual")).isEqualTo(Phase.MIRRORING);
            assertThat(world.phase("t1")).isEqualTo(Phase.STOPPED);
        });
    }

    @Test
    void anInvalidOrDestructiveChangeIsLocatedAndNothingIsApplied() {
        simulate(world -> {
            world.source.create("t0", 1);
            world.configs.putAll(Map.of("retention.gap.policy", "halt", "topic.properties.exclude", "retention.*"));
            world.startMirror();
            world.awaitEqual();
            var before = world.auditor.image().mirrors();
            CliResult result = apply(
                    world,
                    """
                    mirrors:
                      - {name: good, source: 'SOURCE'}
                      - name: m
                        source: SOURCE
                        configs: {config.sync.destructive: apply}
                      - name: typo
                        source: SOURCE
                        configs:
                          salvage: no
                          throtle.rate: 5
                      - {name: a b, source: 'SOURCE'}
                    """,
                    "--json");

            assertThat(column(result, 1, "error"))
                    .containsExactly("POLICY_VIOLATION", "INVALID_CONFIG", "INVALID_CLUSTER_MIRROR_NAME");
            assertThat(result.err())
                    .contains(
                            ":3: retention.gap.policy",
                            ":3: topic.properties.exclude",
                            ":5: config.sync.destructive",
                            ":9: salvage",
                            ":10: throtle.rate",
                            ":11: ");
            assertThat(world.auditor.image().mirrors()).isEqualTo(before);
        });
    }
}
