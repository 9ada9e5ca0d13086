package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.TestDirs;
import io.kagami.protocol.JsonText;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** Runs {@code kagami move} on one directory, as a script does. */
public record MoveRun(Path dir, Path distribution) {
    static final int CAUGHT_UP = 3;
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    /** The JSON that a command has printed. */
    public record Report(int exitCode, Map<?, ?> json, String err) {
        Report is(int code, String state) {
            assertThat(List.of(exitCode, json.get("state")))
                    .as("%s%n%s", json, err)
                    .containsExactly(code, state);
            assertThat(err).doesNotContain("kagami mirrors");
            return this;
        }

        public Report finished() {
            return is(0, "FINISHED");
        }

        Report caughtUp() {
            return is(CAUGHT_UP, "CAUGHT_UP");
        }

        /** The codes of the errors. */
        public List<String> refused() {
            return is(1, "REFUSED").values("errors", "code");
        }

        List<String> failed() {
            return is(1, "FAILED").values("errors", "code");
        }

        public List<String> values(String array, String key) {
            return ((List<?>) json.get(array))
                    .stream()
                            .map(row -> String.valueOf(((Map<?, ?>) row).get(key)))
                            .toList();
        }
    }

    public MoveRun(Path dir) {
        this(dir, Checkout.distribution());
    }

    public static MoveRun fresh(String name) {
        return new MoveRun(TestDirs.fresh("move-" + name));
    }

    private List<String> command(String... options) {
        List<String> command = new ArrayList<>(
                List.of(distribution.resolve("bin/kagami").toString(), "move", "--json", "--dir", dir.toString()));
        command.addAll(List.of(options));
        return command;
    }

    public Report run(String... options) {
        List<String> command = command(options);
        Cli.Result result = Cli.run(
                command.get(0), command.subList(1, command.size()), Map.of("KAGAMI_CDS", "off"), PATIENCE.toSeconds());
        assertThat(result.out()).as("%s", result).startsWith("{");
        return new Report(result.exitCode(), (Map<?, ?>) JsonText.read(result.out()), result.err());
    }

    /** Begins a move, or repeats its first command. */
    public Report begin(String from, String to, String topics, String... options) {
        return run(Stream.concat(Stream.of("--from", from, "--to", to, "--topics", topics, "--yes"), Stream.of(options))
                .toArray(String[]::new));
    }

    /** The caller must end the process. */
    Process spawn(String... options) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command(options))
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(output().toFile());
        builder.environment().put("KAGAMI_CDS", "off");
        return builder.start();
    }

    Path output() {
        return dir.resolveSibling(dir.getFileName() + ".out");
    }

    public static void commit(String bootstrap, String group, String topic, long offset) {
        try (Admin admin = Fill.admin(bootstrap)) {
            Eventually.succeeds(
                    PATIENCE,
                    () -> Fill.get(admin.alterConsumerGroupOffsets(
                                    group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset, "kept")))
                            .all()));
        }
    }

    public static Map<TopicPartition, OffsetAndMetadata> committed(String bootstrap, String group) {
        try (Admin admin = Fill.admin(bootstrap)) {
            return Fill.get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
        }
    }

    static Set<String> topics(String bootstrap) {
        try (Admin admin = Fill.admin(bootstrap)) {
            return Fill.get(admin.listTopics().names());
        }
    }

    public static String config(String bootstrap, String topic, String key) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        try (Admin admin = Fill.admin(bootstrap)) {
            return Fill.get(admin.describeConfigs(List.of(resource)).all())
                    .get(resource)
                    .get(key)
                    .value();
        }
    }

    public static void assertMoved(String source, String target, String... topics) {
        assertThat(Eventually.ends(target, List.of(topics))).isEqualTo(Eventually.ends(source, List.of(topics)));
        VisibleRecord.assertSame(
                VisibleRecord.read(target, List.of(topics)), VisibleRecord.read(source, List.of(topics)));
    }
}
