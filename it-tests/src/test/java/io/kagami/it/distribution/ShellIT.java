package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.ScriptedSource;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.SecuredKagami;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code kagami shell}, prompts, help, {@code --watch} and the completion scripts in a real terminal. The shell connects to a SASL_SSL listener. */
@FullTier
class ShellIT {
    private static final String PROMPT = "kagami>";
    private static final int TOPICS = 40;

    private static SecuredKagami secured;
    private static KagamiProcess kagami;
    private static ScriptedSource source;
    private static Path config;

    @BeforeAll
    static void start() throws Exception {
        require("tmux", "-V");
        secured = new SecuredKagami("shell").scramListener();
        secured.start();
        kagami = secured.process();
        config = secured.scramClient("admin").write(TestDirs.fresh("shell-client"));
        source = ScriptedSource.start(1);
        for (int i = 0; i < TOPICS; i++) {
            ScriptedSource.Topic topic = source.create("company.division.application.events-" + i, 1);
            source.change(() -> topic.log(0).append(3));
        }
        kagami.createMirror("prod", source.bootstrap(), "topics.include=company.*");
        Eventually.succeeds(
                Duration.ofSeconds(60),
                () -> assertThat(kagami.states("prod").values()).hasSize(TOPICS).containsOnly("MIRRORING"));
        Fill.create(kagami.bootstrap(), "orders", 1, Map.of());
    }

    @AfterAll
    static void stop() throws IOException {
        if (source != null) {
            source.close();
        }
        if (secured != null) {
            secured.close();
        }
    }

    private static void require(String program, String versionOption) {
        if (!Cli.works(program, versionOption)) {
            Announce.skipped("ShellIT", program + " is not installed");
            Assumptions.abort(program + " is not installed");
        }
    }

    private static Tmux bash(Path home) {
        return new Tmux(home, "bash", "--norc");
    }

    private static void openShell(Tmux terminal) {
        terminal.enter("clear; kagami shell --command-config '" + config + "'")
                .awaitLine(PROMPT)
                .awaitText("Connected to");
    }

    /** Leaves only the prompt on the screen, so that a later wait cannot match earlier output. */
    private static Tmux clear(Tmux terminal) {
        return clear(terminal, PROMPT);
    }

    private static Tmux clear(Tmux terminal, String prompt) {
        terminal.press("C-u").press("C-l").awaitRows(rows -> assertThat(rows).containsExactly(prompt));
        return terminal;
    }

    private static void run(Tmux terminal, String command, String output) {
        clear(terminal).enter(command).awaitText(output).awaitLine(PROMPT);
    }

    @Test
    void tabCompletesCommandsOptionsAndNames() {
        Fill.get(secured.admin()
                .alterConsumerGroupOffsets(
                        "night shift\u001b[31m", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
                .all());
        try (Tmux terminal = bash(TestDirs.fresh("shell-completion"))) {
            openShell(terminal);
            terminal.type("mi\tdesc\tp\t").awaitLine(PROMPT + " mirrors describe prod");
            terminal.type("--topics orders,c\t").awaitText("--topics orders,company.division.application.events-");
            clear(terminal)
                    .type("groups --describe --group 'night s\t")
                    .awaitLine(PROMPT + " groups --describe --group night\\ shift\\u001b[31m");
            terminal.press("Enter").awaitText("orders").awaitLine(PROMPT);

            kagami.pause();
            try {
                clear(terminal)
                        .type("topics --topic or\t")
                        .awaitText("Cannot complete topics: the cluster has not responded");
                terminal.press("Tab").press("C-c").awaitLine(PROMPT);
            } finally {
                kagami.resume();
            }
            clear(terminal).type("topics --topic or\t").awaitLine(PROMPT + " topics --topic orders");
        }
    }

    @Test
    void historyOutlastsTheSessionAndHoldsNoSecret() throws IOException {
        Path home = TestDirs.fresh("shell-history");
        try (Tmux terminal = bash(home)) {
            openShell(terminal);
            clear(terminal)
                    .enter("mirrors \\")
                    .awaitLine(">")
                    .enter("--list")
                    .awaitText("WORST-LAG")
                    .awaitLine(PROMPT);
            run(terminal, "configs --alter --topic orders --add-config ssl.key.password=hunter2", "kagami: ");
            terminal.press("C-d").awaitLine("$");

            openShell(terminal);
            terminal.press("Up").awaitLine(PROMPT + " mirrors --list");
            clear(terminal).paste("demo\nversion\n");
            terminal.press("Enter").awaitText("Skipped 1 pasted command.").awaitLine(PROMPT);
            terminal.enter("exit").awaitLine("$").enter("echo code $?").awaitText("code 0");
        }
        Path history = home.resolve(".kagami_history");
        assertThat(Files.readAllLines(history)).containsExactly("mirrors --list", "version", "exit");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(history)))
                .isEqualTo("rw-------");
    }

    @Test
    void aUserWithoutAHomeDirectoryHasHistoryForTheSession() {
        Path dir = TestDirs.fresh("shell-no-home");
        try (Tmux terminal = bash(dir)) {
            terminal.enter("export HOME=$PWD/missing KAGAMI_CDS=");
            openShell(terminal);
            terminal.awaitText("History is not saved");
            run(terminal, "mirrors --list", "WORST-LAG");
            terminal.press("Up").awaitLine(PROMPT + " mirrors --list");
        }
        assertThat(dir.resolve("missing")).doesNotExist();
    }

    @Test
    void ctrlCDoesNotEndTheShellOnADumbTerminal() {
        try (Tmux terminal = bash(TestDirs.fresh("shell-dumb"))) {
            terminal.enter("TERM=dumb kagami shell --command-config '" + config + "'")
                    .awaitLine(PROMPT);
            terminal.enter("mirrors --describe --mirror prod --watch").awaitText("40 topics, 40 partitions");
            terminal.press("C-c").awaitText("^C" + PROMPT);
            terminal.type("unfinished").awaitText("unfinished").press("C-c").awaitText("unfinished^C" + PROMPT);
            terminal.enter("mirrors list").awaitText("WORST-LAG");
        }
    }

    @Test
    void ctrlCCancelsCommandsAndNeverEndsTheShell() {
        try (Tmux terminal = bash(TestDirs.fresh("shell-cancel"));
                Operator operator = new Operator(kagami);
                ScriptedSource lagging = ScriptedSource.start(1)) {
            ScriptedSource.Topic topic = lagging.create("busy", 1);
            lagging.change(() -> topic.log(0).append(3));
            operator.create("draining", lagging.bootstrap(), "topics.include=busy");
            operator.becomes("draining", "busy", 0, partition -> partition.lag() == 0);
            openShell(terminal);
            terminal.type("unfinished")
                    .awaitLine(PROMPT + " unfinished")
                    .press("C-c")
                    .awaitLine(PROMPT);
            clear(terminal)
                    .enter("mirrors --describe --mirror prod --watch")
                    .awaitText("more topics")
                    .press("C-c")
                    .awaitLine(PROMPT);

            // The source stops responding, so the drain cannot finish.
            lagging.lie((node, api, request, honest) -> null);
            clear(terminal)
                    .enter("mirrors --stop --mirror draining --topics busy --drain --timeout 10m")
                    .awaitText("Source of draining");
            terminal.press("C-c").awaitText("The broker may continue the drain").awaitLine(PROMPT);
            run(terminal, "mirrors --pause --mirror draining --topics busy", "Paused");
            run(terminal, "mirrors --stop --mirror draining --topics busy --force", "1 topic is writable");

            kagami.pause();
            try {
                clear(terminal).enter("topics --topic orders");
                // The line editor has handed the terminal to the command.
                Eventually.within(Duration.ofSeconds(30)).until(terminal::echoes);
                terminal.press("C-c").awaitText("Cancelled.").awaitLine(PROMPT);
            } finally {
                kagami.resume();
            }
            run(terminal, "topics --topic orders", "PARTITIONS");
        }
    }

    @Test
    void aTypedPasswordIsNeitherShownNorRecalled() {
        try (Tmux terminal = bash(TestDirs.fresh("shell-password"))) {
            typePassword(terminal.enter("kagami users create typed --command-config '" + config + "'"), "Created");
            openShell(terminal.awaitLine("$"));
            typePassword(terminal.enter("users create typed"), "Replaced");
            terminal.awaitLine(PROMPT).press("Up").awaitLine(PROMPT + " users create typed");
        }
    }

    private static void typePassword(Tmux terminal, String result) {
        terminal.awaitText("typed on ").enter("hunter2").awaitText("Repeat the password");
        terminal.enter("hunter2").awaitText(result);
        terminal.awaitRows(rows -> assertThat(rows).noneMatch(row -> row.contains("hunter2")));
    }

    @Test
    void theHelpOfMirrorsFitsTheTerminal() {
        try (Tmux terminal = bash(TestDirs.fresh("mirrors-help"))) {
            for (String command : List.of("", "plan", "start", "failover")) {
                terminal.enter("clear; kagami mirrors " + command + " --help")
                        .awaitText("Usage: kagami mirrors " + command)
                        .awaitLine("$");
                terminal.awaitRows(rows -> assertThat(rows)
                        .anyMatch(row -> row.startsWith("Examples:"))
                        .anyMatch(row -> row.contains("  kagami mirrors " + command))
                        .first()
                        .asString()
                        .startsWith("Usage:"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailoverAsksFirst(boolean inShell) {
        String name = inShell ? "inside" : "outside";
        String prompt = inShell ? PROMPT : "$";
        UnaryOperator<String> command = words ->
                inShell ? "mirrors " + words : "kagami mirrors " + words + " --bootstrap-server " + kagami.bootstrap();
        String failover = command.apply("failover " + name + " --topics all");
        String question = "Proceed with the failover on cluster ";
        try (Tmux terminal = bash(TestDirs.fresh("confirm-" + name));
                Operator operator = new Operator(kagami);
                ScriptedSource origin = ScriptedSource.start(1)) {
            ScriptedSource.Topic topic = origin.create(name, 1);
            origin.change(() -> topic.log(0).append(3));
            operator.create(name, origin.bootstrap(), "topics.include=" + name);
            operator.becomes(name, name, 0, partition -> partition.lag() == 0);
            if (inShell) {
                openShell(terminal);
            }
            for (String no : List.of("Enter", "C-d", "C-c")) {
                clear(terminal, prompt).enter(failover).awaitText(question).awaitText("becomes writable: " + name);
                terminal.press(no).awaitText("Nothing was changed").awaitLine(prompt);
                assertThat(kagami.states(name).values()).containsOnly("MIRRORING");
            }
            terminal.enter(command.apply("describe prod"))
                    .awaitText("Total lag")
                    .awaitLine(prompt);

            // The source stops responding, so the drain cannot finish.
            origin.lie((node, api, request, honest) -> null);
            clear(terminal, prompt).enter(command.apply("drain " + name + " --topics all --timeout 10m"));
            terminal.awaitText("Proceed with the drain on cluster ").enter("y").awaitText("Source of " + name);
            terminal.press("C-c").awaitText("kagami mirrors wait " + name).awaitLine(prompt);
            terminal.enter(command.apply("pause " + name + " --topics all"))
                    .awaitText("Paused")
                    .awaitLine(prompt);

            kagami.pause();
            try {
                clear(terminal, prompt)
                        .enter(failover + " --force")
                        .awaitText(question)
                        .awaitText("No preview");
            } finally {
                kagami.resume();
            }
            terminal.enter("y").awaitText("1 topic is writable").awaitLine(prompt);
            assertThat(kagami.states(name).values()).containsOnly("STOPPED");
            terminal.enter(command.apply("list " + name))
                    .awaitText("FAILED_OVER")
                    .awaitLine(prompt);
            terminal.enter(command.apply("delete " + name + " --yes")).awaitText("Deleted mirror");
        }
    }

    @Test
    void theShellAndAWatchSurviveABrokerRestart() {
        try (Tmux terminal = bash(TestDirs.fresh("shell-restart"))) {
            openShell(terminal);
            run(terminal, "topics --describe --topic orders", "PARTITION");
            clear(terminal).enter("mirrors --describe --mirror prod --watch").awaitText("Source of prod: connected");
            kagami.kill9();
            try {
                terminal.awaitText("retrying").press("C-c").awaitLine(PROMPT);
                run(terminal, "mirrors --list", "No response from the cluster");
            } finally {
                kagami.start();
            }
            run(terminal, "topics --describe --topic orders", "PARTITION");

            clear(terminal).enter("mirrors --describe --mirror prod --watch").awaitText("Source of prod: connected");
            kagami.sigterm();
            try {
                terminal.awaitText("retrying");
            } finally {
                kagami.start();
            }
            terminal.awaitText("Source of prod: connected").awaitText("lag 0");
        }
    }

    @Test
    void watchFitsTheTerminalAndFollowsItsSize() {
        try (Tmux terminal = bash(TestDirs.fresh("shell-watch"))) {
            terminal.enter("kagami mirrors --describe --mirror prod --watch --bootstrap-server " + kagami.bootstrap());
            awaitPanel(terminal, 19);
            terminal.resize(50, 12);
            awaitPanel(terminal, 6);
            terminal.resize(140, 50);
            terminal.awaitRows(rows -> assertThat(rows)
                    .filteredOn(row -> row.matches("company.division.application.events-\\d+ .* MIRRORING"))
                    .hasSizeGreaterThanOrEqualTo(TOPICS));
            terminal.resize(80, 24);
            source.wire((node, api, frame) -> new byte[0]);
            try {
                terminal.awaitText("Source of prod: the source has been unreachable");
            } finally {
                source.honest();
            }
            terminal.awaitText("Source of prod: connected");
            terminal.press("C-c")
                    .awaitRows(rows -> assertThat(rows).last().asString().endsWith("$"));
        }
    }

    private static void awaitPanel(Tmux terminal, int topicsShown) {
        terminal.awaitRows(rows -> {
            assertThat(rows).first().asString().startsWith("TOPIC").endsWith("STATE");
            assertThat(rows).filteredOn(row -> row.matches("comp.* MIRRORING")).hasSize(topicsShown);
            assertThat(rows)
                    .containsSequence(
                            "... and " + (TOPICS - topicsShown) + " more topics", "Source of prod: connected");
        });
    }

    @Test
    void aScriptAuthenticatesNoMoreOftenThanItsFirstCommands() throws IOException {
        String commands = "topics --describe --topic orders\ngroups\nmirrors --list\n";
        assertThat(logins(commands.repeat(5))).isPositive().isEqualTo(logins(commands));
        assertThat(logins("mirrors --list\nmirrors --describe\nledger\n")).isOne();
    }

    /** The broker logs at TRACE, which includes Netty's line for each TLS handshake. */
    private static long handshakes() {
        return kagami.logText()
                .lines()
                .filter(line -> line.contains("HANDSHAKEN"))
                .count();
    }

    private static long logins(String script) throws IOException {
        Path file = Files.writeString(config.resolveSibling("script"), script);
        long before = handshakes();
        Cli.run(
                        "sh",
                        List.of(
                                "-c",
                                "cat \"$1\" | \"$0\" shell --command-config \"$2\"",
                                Checkout.distribution().resolve("bin/kagami").toString(),
                                file.toString(),
                                config.toString()))
                .ok();
        return handshakes() - before;
    }

    @Test
    void otherCommandsDoNotLoadJLine() {
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                List.of("topics", "--bootstrap-server", kagami.bootstrap()),
                Map.of("KAGAMI_JVM_OPTS", "-verbose:class"),
                60);
        assertThat(result.ok().out()).contains("picocli.CommandLine").doesNotContain("org.jline");
    }

    @ParameterizedTest
    @CsvSource({"bash, --norc, true", "zsh, -f, autoload -U compinit; compinit -u"})
    void theCompletionScriptWorks(String shell, String option, String setup) throws IOException {
        require(shell, "--version");
        Path home = TestDirs.fresh("completion-" + shell);
        Files.createFile(home.resolve("client.properties"));
        try (Tmux terminal = new Tmux(home, shell, option)) {
            terminal.enter(setup + "; source <(kagami completion " + shell + "); echo loaded $?")
                    .awaitText("loaded 0")
                    .awaitLine("$");
            terminal.type("kagami conf\t--entity-t\tcl\t--command-c\tcli\t")
                    .awaitText("$ kagami configs --entity-type cluster-mirrors --command-config client.properties");
            terminal.press("C-u")
                    .type("kagami salv\tprod\t--from\t")
                    .awaitLine("$ kagami salvage produce --from-offset");
            terminal.press("C-u")
                    .type("kagami mir\tfail\tprod --fo\t")
                    .awaitLine("$ kagami mirrors failover prod --force");
            terminal.press("C-u").type("kagami comp\tz\t").awaitLine("$ kagami completion zsh");
        }
    }
}
