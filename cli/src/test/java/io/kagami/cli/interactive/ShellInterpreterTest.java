package io.kagami.cli.interactive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.FakeCluster;
import io.kagami.cli.Shell;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.connection.ShellConnection;
import io.kagami.cli.mirrors.action.OperationWait;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.security.ClientSecurity;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** {@code kagami shell} with commands from a pipe. */
class ShellInterpreterTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final Screen screen = Screen.plain(new PrintWriter(out, true), new PrintWriter(err, true));
    private final FakeCluster cluster = new FakeCluster();
    private final List<ClientOptions> clients = new ArrayList<>();
    private ShellConnection connection;

    @BeforeEach
    void connect(@TempDir Path dir) throws IOException {
        cluster.answers.put(
                PrivateApi.LIST_CLUSTER_MIRRORS,
                new ListClusterMirrorsResponse(
                        (short) 0, null, List.of(new MirrorListing("prod", 1, "id", "k:9092", null, null))));
        cluster.answers.put(
                PrivateApi.STOP_MIRROR_TOPICS,
                new MirrorResponse((short) 0, null, List.of(new TopicResult("a", (short) 0, null)), List.of()));
        Path config = Files.writeString(
                dir.resolve("client.properties"),
                """
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=PLAIN
                sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="p";
                """);
        Clusters clusters = options -> {
            clients.add(options);
            return cluster;
        };
        CommandLine shell = new CommandLine(new ShellCommand(screen, clusters, Shell::commandLine));
        shell.parseArgs("--bootstrap-server", "dr:9092", "--command-config", config.toString());
        connection = ((ConnectionOptions) shell.getMixins().get("connection")).share(clusters);
        // The shell must not read the file again.
        Files.delete(config);
    }

    private int run(String script) {
        return new ShellInterpreter(screen, connection, Shell::commandLine)
                .runScript(new BufferedReader(new StringReader(script)));
    }

    @Test
    void commandsShareOneLoginAndKeepNoState() {
        assertThat(
                        run(
                                """
                # a comment

                mirrors --stop --mirror prod --topics 'a|b' --force
                kagami mirrors --stop --mirror "prod" \\
                    --topics c   # another comment
                mirrors --list
                exit
                nonsense
                """))
                .as("%s", err)
                .isZero();
        assertThat(cluster.asked)
                .hasSize(3)
                .startsWith(
                        new MirrorTopicsRequest("prod", List.of("a|b"), List.of(), List.of("force")),
                        new MirrorTopicsRequest("prod", List.of("c"), List.of(), List.of()));
        assertThat(out.toString()).contains("SOURCE-CLUSTER-ID").doesNotContain("kagami>");
        assertThat(cluster.closed).isFalse();
        assertThat(clients).hasSize(2);
        assertThat(clients.get(1).security()).isSameAs(clients.get(0).security());
        assertThat(clients.get(0).requestTimeout()).isEqualTo(Duration.ofSeconds(30));
        assertThat(clients.get(1).requestTimeout()).isEqualTo(OperationWait.REQUEST_TIMEOUT);
        connection.close();
        assertThat(cluster.closed).isTrue();
    }

    @Test
    void helpKnowsStatusCodes() {
        assertThat(run("help read_denied")).isZero();
        assertThat(run("help read_denial")).isEqualTo(2);
    }

    @Test
    void anotherClusterDoesNotReceiveTheShellsCredentials() {
        assertThat(run("mirrors --list --bootstrap-server other:9092")).isZero();
        assertThat(clients).last().satisfies(options -> {
            assertThat(options.bootstrapServers()).containsExactly("other:9092");
            assertThat(options.security()).isSameAs(ClientSecurity.PLAINTEXT);
        });
    }

    @Test
    void anotherLoginGoesToTheShellsCluster(@TempDir Path dir) throws IOException {
        Path config = Files.writeString(dir.resolve("other.properties"), "client.id=other\n");
        assertThat(run("mirrors --list --command-config '" + config + "'")).isZero();
        assertThat(clients).last().satisfies(options -> {
            assertThat(options.bootstrapServers()).containsExactly("dr:9092");
            assertThat(options.clientId()).isEqualTo("other");
        });
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "=>",
            quoteCharacter = '`',
            textBlock =
                    """
            mirrors --describe          => 1 => No response from the cluster at dr:9092
            mirrors --stop              => 2 => --mirror is missing
            mirors --list               => 2 => Did you mean
            server kagami.properties    => 2 => a broker needs a process of its own
            kagami demo --once          => 2 => Run 'kagami demo' outside the shell
            shell                       => 2 => it is already running
            storage adopt               => 2 => files of a stopped broker
            mirrors --mirror 'prod      => 2 => A quote is not closed
            mirrors --list | grep prod  => 2 => Pipes, redirections
            mirrors --list >file        => 2 => Pipes, redirections
            exit 3                      => 2 => takes no arguments
            """)
    void aScriptStopsAtTheFirstFailure(String line, int exitCode, String message) {
        assertThat(run("version\n" + line + "\nmirrors --stop --mirror prod --topics all\n"))
                .isEqualTo(exitCode);
        assertThat(err.toString()).contains(message, "stopped at line 2");
        assertThat(cluster.asked).noneMatch(MirrorTopicsRequest.class::isInstance);
    }

    @Test
    void aTruncatedCommandDoesNotRun() {
        assertThat(run("mirrors --stop --mirror prod --topics all \\\n")).isEqualTo(2);
        assertThat(cluster.asked).isEmpty();
    }
}
