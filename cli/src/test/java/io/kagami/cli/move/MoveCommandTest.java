package io.kagami.cli.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.cli.view.ExitCode;
import io.kagami.protocol.move.MoveView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the command refuses itself, and what it hands to the process that follows its move. */
class MoveCommandTest {
    private static final int OF_FOLLOWER = 42;
    private static final String MOVE_JSON = """
            {"version": 1, "include": ["all"], "exclude": [], "copiesAcls": false, "topics": {}, "pendingAcls": [],
             "source": {"clusterId": "old", "servers": "127.0.0.1:1", "file": null},
             "target": {"clusterId": "new", "servers": "127.0.0.1:2", "file": null}}
            """;

    private final ShellRun shell = new ShellRun();
    private final List<List<String>> received = new CopyOnWriteArrayList<>();
    private FollowerServer follower;

    @TempDir
    Path dir;

    @BeforeEach
    void follow() throws IOException {
        Files.writeString(dir.resolve("move.json"), MOVE_JSON);
        follower = new FollowerServer(dir, (arguments, screen, cancelled) -> {
            received.add(arguments);
            return OF_FOLLOWER;
        });
        follower.onEvent(MoveView.Event.FOLLOWING);
    }

    @AfterEach
    void close() {
        follower.close();
    }

    private int run(Path directory, String options) {
        return shell.run(Stream.concat(Stream.of("move", "--dir", directory.toString()), Stream.of(options.split(" ")))
                .toArray(String[]::new));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--groups a",
                "--finish --groups a --dry-run",
                "--finish --groups a --start-over --topics t",
                "--finish --groups a,,b",
                "--finish --groups=",
                "--metrics-listener http://127.0.0.1:1",
                "--follow --finish",
                "--follow --abandon",
                "--follow --start-over --topics t",
                "--follow --dry-run",
                "--status --finish",
                "--status --follow",
                "--status --rate 1M",
                "--status --topics t",
                "--roll-back",
                "--roll-back --topics t --finish",
                "--roll-back --topics t --start-over",
                "--roll-back --topics t --dry-run",
                "--roll-back --groups a --abandon",
                "--two-way",
                "--finish --two-way --start-over --topics t",
                "--rate 200",
                "--rate fast"
            })
    void wrongOptionsAreAUsageError(String options) {
        assertThat(run(dir, options)).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(received).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--status", "--finish --groups a --topics t", "--roll-back --topics t"})
    void aCommandThatContinuesAMoveBeginsNone(String options) {
        Path other = dir.resolve("other");

        assertThat(run(other, options + " --from 127.0.0.1:1 --to 127.0.0.1:2")).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(other).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--follow",
                "--finish --from 127.0.0.1:2",
                "--finish --to 127.0.0.1:1",
                "--finish --from-config other.properties",
                "--finish --to-config other.properties"
            })
    void aFollowerGetsNoCommandThatItWouldRunDifferently(String options) {
        assertThat(run(dir, options)).isEqualTo(ExitCode.FAILED);
        assertThat(received).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--status --json", "--rate unlimited", "--finish --from 127.0.0.1:1 --to 127.0.0.1:2"})
    void theFollowerRunsTheOtherCommands(String options) {
        assertThat(run(dir, options)).isEqualTo(OF_FOLLOWER);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "http://127.0.0.1:"})
    void noMoveBeginsWithAMetricsListenerThatIsInvalidOrTaken(String prefix) throws IOException {
        Path other = dir.resolve("other");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String options = "--follow --from 127.0.0.1:%1$d --to 127.0.0.1:%1$d --topics t --metrics-listener %2$s%1$d"
                    .formatted(taken.getLocalPort(), prefix);

            assertThat(run(other, options)).isEqualTo(ExitCode.FAILED);
        }
        assertThat(other).doesNotExist();
    }

    @Test
    void theFollowerGetsEachValueAsItWasGiven() {
        run(dir, "--finish --force=false --groups a\\,b,c --groups=-d --topics t.*,u --timeout 5s");

        assertThat(received.getFirst())
                .containsExactlyInAnyOrder(
                        "--dir=" + dir,
                        "--finish=true",
                        "--force=false",
                        "--groups=a\\,b,c",
                        "--groups=-d",
                        "--topics=t.*,u",
                        "--timeout=5s");
    }
}
