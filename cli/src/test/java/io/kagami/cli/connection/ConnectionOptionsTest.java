package io.kagami.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.cli.FakeCluster;
import io.kagami.cli.shell.Words;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandText;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class ConnectionOptionsTest {
    private final StringWriter err = new StringWriter();
    private final Map<String, String> environment = new HashMap<>();
    private final List<ClientOptions> clients = new ArrayList<>();
    private final Clusters clusters = ((Clusters) options -> {
                clients.add(options);
                return new FakeCluster();
            })
            .withEnvironment(environment);

    @TempDir
    Path dir;

    @Command
    private static final class Holder {
        @Mixin
        ConnectionOptions connection;
    }

    private ConnectionOptions parse(String... arguments) {
        Holder holder = new Holder();
        new CommandLine(holder).setErr(new PrintWriter(err, true)).parseArgs(arguments);
        return holder.connection;
    }

    /** The client ID shows which file a connection has used. */
    private String file(String clientId, String servers) throws IOException {
        return Files.writeString(
                        dir.resolve(clientId),
                        "client.id=" + clientId + (servers == null ? "" : "\nbootstrap.servers=" + servers))
                .toString();
    }

    private String connect(ConnectionOptions options, Clusters through) {
        try (Wire wire = options.connect(through)) {
            return clients.get(clients.size() - 1).clientId() + "@" + wire.address();
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # server variable, servers of the variable's file, server option, servers of the option's file, result
            ,      none,      ,    none, kagami-shell@127.0.0.1:9092
            '',    none,      ,    none, kagami-shell@127.0.0.1:9092
            v:1,   none,      ,    none, kagami-shell@v:1
            v:1,   none,      o:1, none, kagami-shell@o:1
            ,      f:1,       ,    none, variable@f:1
            v:1,   f:1,       ,    none, variable@v:1
            ,      'f:1,f:2', f:2, none, variable@f:2
            v:1,   ,          v:1, none, variable@v:1
            ,      ,          o:1, none, variable@o:1
            ,      f:1,       o:1, none, kagami-shell@o:1
            v:1,   ,    'v:1,o:1', none, 'kagami-shell@v:1,o:1'
            v:1,   f:1,       ,    g:1,  option@g:1
            v:1,   f:1,       ,    ,     option@v:1
            v:1,   f:1,       o:1, g:1,  option@o:1
            """)
    void optionsWinAndCredentialsStayWithTheirCluster(
            String serverVariable, String variableFile, String serverOption, String optionFile, String expected)
            throws IOException {
        environment.put("KAGAMI_BOOTSTRAP_SERVER", serverVariable);
        if (!"none".equals(variableFile)) {
            environment.put("KAGAMI_COMMAND_CONFIG", file("variable", variableFile));
        }
        List<String> arguments = new ArrayList<>();
        if (serverOption != null) {
            arguments.add("--bootstrap-server=" + serverOption);
        }
        if (!"none".equals(optionFile)) {
            arguments.add("--command-config=" + file("option", optionFile));
        }
        ConnectionOptions options = parse(arguments.toArray(String[]::new));
        assertThat(options.target(clusters)).isEqualTo(expected.replaceAll(".*@|,.*", ""));
        assertThat(connect(options, clusters)).isEqualTo(expected);
        boolean withheld = !"none".equals(variableFile) && expected.startsWith("kagami-shell");
        assertThat(err.toString().lines()).hasSize(withheld ? 1 : 0);
    }

    @Test
    void anUnreadableFileIsReportedUnderItsVariable() {
        environment.put("KAGAMI_COMMAND_CONFIG", dir.resolve("missing").toString());
        assertThatThrownBy(() -> parse().connect(clusters))
                .isInstanceOf(Refused.class)
                .hasMessageStartingWith("KAGAMI_COMMAND_CONFIG: ");
    }

    @Test
    void inTheShellOnlyACommandWithoutOptionsUsesTheVariables() throws IOException {
        environment.put("KAGAMI_COMMAND_CONFIG", file("variable", null));
        environment.put("KAGAMI_BOOTSTRAP_SERVER", "v:1,v:2");
        try (ShellConnection shell = parse().share(clusters)) {
            assertThat(connect(parse(), shell)).isEqualTo("variable@v:1,v:2");
            assertThat(parse().target(shell)).isEqualTo("v:1");
            assertThat(parse().suggest("mirrors list")).isEqualTo("kagami mirrors list");
            assertThat(connect(parse("--bootstrap-server", "v:1"), shell)).isEqualTo("kagami-shell@v:1");
            assertThat(parse("--bootstrap-server", "o:1").target(shell)).isEqualTo("o:1");
            assertThat(parse("--command-config", file("own", null)).target(shell))
                    .isEqualTo("v:1");
        }
    }

    @Test
    void aSuggestionRepeatsTheOptionsBeforeTheEndOfOptions() {
        ConnectionOptions options = parse("--bootstrap-server", "[::1]:1,b:2", "--command-config", "my file");
        String repeated = " --bootstrap-server '[::1]:1,b:2' --command-config 'my file'";
        assertThat(options.suggest("mirrors receipt prod")).isEqualTo("kagami mirrors receipt prod" + repeated);
        assertThat(options.suggest("mirrors receipt -- -x")).isEqualTo("kagami mirrors receipt" + repeated + " -- -x");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.b-c:1,d", "", "a b", "it's", "orders.*", "$x", "~/a", "#a", "a|b", "a\\b", "=a", "\"a"})
    void aQuotedWordSurvivesBothShells(String word) throws Exception {
        String quoted = CommandText.quoted(word);
        assertThat(Words.parse("topics " + quoted).arguments("home")).containsExactly("topics", word);
        Process sh = new ProcessBuilder("sh", "-c", "printf '<%s>' " + quoted).start();
        assertThat(sh.getInputStream()).hasContent("<" + word + ">");
        assertThat(sh.waitFor()).isZero();
    }
}
