package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.shell.Completions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StatusHelp;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Checks the help pages and docs/reference/cli.md against the argument parser. */
class HelpTest {
    private static final Path REFERENCE = Path.of("../docs/reference/cli.md");

    private static CommandLine root(String... arguments) {
        PrintWriter discarded = new PrintWriter(Writer.nullWriter());
        return Shell.commandLine(Screen.plain(discarded, discarded), options -> new FakeCluster(), arguments);
    }

    private static Stream<CommandSpec> withSubcommands(CommandLine command) {
        return Stream.concat(
                Stream.of(command.getCommandSpec()),
                command.getSubcommands().values().stream().flatMap(HelpTest::withSubcommands));
    }

    static Stream<CommandSpec> commands() {
        return withSubcommands(root());
    }

    private static String help(String command) {
        ShellRun shell = new ShellRun();
        assertThat(shell.run(arguments(command + " --help"))).isZero();
        return shell.out();
    }

    private static String[] arguments(String line) {
        return Pattern.compile("(?:'[^']*'|\\S)+")
                .matcher(line)
                .results()
                .skip(1)
                .map(word -> word.group().replace("'", ""))
                .toArray(String[]::new);
    }

    private static void assertAccepted(String example) {
        String[] arguments = arguments(example);
        root(arguments).parseArgs(arguments);
        // These commands validate option combinations after parsing.
        if (List.of("mirrors", "configs").contains(arguments[0])) {
            ShellRun shell = new ShellRun();
            shell.cluster.dies = true;
            assertThat(shell.run(arguments)).as(example).isEqualTo(ExitCode.FAILED);
        }
    }

    @ParameterizedTest
    @MethodSource("commands")
    void everyCommandHasValidExamplesThatAreNotWrapped(CommandSpec command) {
        List<String> examples = Stream.of(command.usageMessage().footer())
                .filter(line -> line.startsWith("  " + command.qualifiedName()))
                .toList();
        assertThat(examples).isNotEmpty().allSatisfy(HelpTest::assertAccepted);
        assertThat(help(command.qualifiedName())).contains("Examples:").contains(examples);
    }

    @ParameterizedTest
    @CsvSource({
        "kagami, Commands:, failover",
        "kagami salvage, Commands:, produce",
        "kagami configs, Actions:, --alter",
        "kagami topics, Actions:, --describe",
        "kagami groups, Actions:, --describe"
    })
    void actionsPrecedeOptions(String command, String heading, String action) {
        assertThat(help(command)).containsSubsequence(heading, action, "Options:", "--help", "Examples:");
    }

    @ParameterizedTest
    @CsvSource({
        "mirrors failover, checked against the source for divergence",
        "mirrors drain, Wait for lag 0",
        "mirrors start, if no common offset is found",
        "mirrors, Retry FAILED partitions",
        "mirrors, failover report",
        "configs, without a restart",
        "configs, default config",
        "ledger, Topic names or regexes",
        "salvage list, Exits 1 if one is corrupt"
    })
    void helpStatesTheEffectInKafkaTerms(String command, String expected) {
        assertThat(help("kagami " + command).replaceAll("\\s+", " ")).contains(expected);
    }

    @ParameterizedTest
    @MethodSource("commands")
    void theReferenceNamesEveryOption(CommandSpec command) throws IOException {
        String reference = Files.readString(REFERENCE);
        // Only the image's entry point passes that option.
        assertThat(command.options())
                .filteredOn(option -> !option.longestName().equals("--image-root"))
                .allSatisfy(option -> assertThat(reference).contains(option.longestName()));
    }

    @Test
    void theHelpOfTheServerHidesTheOptionOfTheImage() {
        assertThat(help("kagami server")).contains("--override").doesNotContain("--image-root");
    }

    /** The backup is the bucket's. What a truncation saves is kept on the cluster. */
    @ParameterizedTest
    @ValueSource(strings = {"mirrors start", "mirrors restore", "mirrors salvage", "salvage list", "salvage produce"})
    void savedRecordsAreNotCalledABackup(String command) {
        assertThat(help("kagami " + command)).doesNotContainPattern("(?i)\\bback(s|ed)?\\s*up");
    }

    @Test
    void theExamplesInTheReferenceAreValid() throws IOException {
        assertThat(Files.readAllLines(REFERENCE))
                .filteredOn(line -> line.startsWith("kagami "))
                .isNotEmpty()
                .allSatisfy(HelpTest::assertAccepted);
    }

    static Stream<CommandSpec> mirrorCommands() {
        return withSubcommands(root().getSubcommands().get("mirrors"));
    }

    @ParameterizedTest
    @MethodSource("mirrorCommands")
    void theHelpOfMirrorsFitsATerminalWithItsPrompt(CommandSpec command) {
        String help = help(command.qualifiedName());
        assertThat(help.lines()).hasSizeLessThan(24).allMatch(line -> line.length() <= 80);
        assertThat(command.subcommands().keySet()).allMatch(name -> help.contains("  " + name + " "));
    }

    @ParameterizedTest
    @ValueSource(strings = {"LOGS_DIVERGE", "logs_diverge", "Logs-Diverge", "logs diverge"})
    void aStatusCodeIsExplainedWithoutACluster(String typed) {
        ShellRun shell = new ShellRun();
        shell.cluster.dies = true;
        assertThat(shell.run(arguments("kagami help " + typed))).isZero();
        assertThat(shell.out())
                .containsSubsequence(
                        "LOGS_DIVERGE",
                        "Message: " + StatusHelp.message(StatusCode.LOGS_DIVERGE),
                        "Remedy: " + StatusHelp.remedy(StatusCode.LOGS_DIVERGE),
                        "Note: " + StatusHelp.note(StatusCode.LOGS_DIVERGE));
    }

    @Test
    void theStatusCodesAreListedWithoutACluster() {
        ShellRun shell = new ShellRun();
        shell.cluster.dies = true;
        assertThat(shell.run(arguments("kagami help codes"))).isZero();
        assertThat(shell.out().lines().toList())
                .isSorted()
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(StatusCode.values()).map(Enum::name).toList());
    }

    @Test
    void everyStatusCodeIsExplainedAndHidesNoCommand() {
        StringWriter out = new StringWriter();
        PrintWriter writer = new PrintWriter(out);
        CommandLine line = Shell.commandLine(Screen.plain(writer, writer), options -> new FakeCluster());
        for (StatusCode code : StatusCode.values()) {
            out.getBuffer().setLength(0);
            assertThat(line.execute("help", code.name())).isZero();
            assertThat(out.toString())
                    .startsWith(code.name())
                    .contains(StatusHelp.message(code), StatusHelp.remedy(code));
        }
        assertThat(commands().skip(1)).allSatisfy(command -> {
            out.getBuffer().setLength(0);
            assertThat(line.execute(command.qualifiedName()
                            .replaceFirst("kagami", "help")
                            .split(" ")))
                    .isZero();
            assertThat(out.toString()).contains("Examples:");
        });
    }

    @ParameterizedTest
    @CsvSource({
        "LOG_DIVERGED, LOGS_DIVERGE",
        "foreign, PUSH_FOREIGN_WRITE",
        "failover, mirrors failover",
        "storage adpot, storage adopt"
    })
    void anUnknownSubjectGetsNearNames(String typed, String meant) {
        ShellRun shell = new ShellRun();
        assertThat(shell.run(arguments("kagami help " + typed))).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(shell.err()).contains(meant);
    }

    @Test
    void theShellCompletesStatusCodes() {
        Completions completions = new Completions(root().getCommandSpec(), Set.of("help"), resource -> List.of(), null);
        assertThat(completions.complete(List.of("help"), "LOGS_")).containsExactly("LOGS_DIVERGE");
        assertThat(completions.complete(List.of("help"), ""))
                .contains("mirrors")
                .doesNotContain("LOGS_DIVERGE");
    }

    @Test
    void withoutArgumentsTheHelpIsAUsageError() {
        ShellRun shell = new ShellRun();
        assertThat(shell.run()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(shell.err()).contains("Commands:", "mirrors", "users");
    }

    @Test
    void mirrorCommandsAreGroupedByTask() {
        assertThat(help("kagami mirrors"))
                .containsSubsequence("Set up", "create", "Watch", "describe", "Switch", "drain", "Return", "push");
    }

    @Test
    void theHelpOfTheFlagFormNamesEveryFlag() {
        String help = help("kagami mirrors --list");
        assertThat(help.lines()).allMatch(line -> line.length() <= 80);
        assertThat(root().getSubcommands().get("mirrors").getCommandSpec().options())
                .filteredOn(option -> option.hidden())
                .isNotEmpty()
                .allSatisfy(option -> assertThat(help).contains(" " + option.longestName() + " "));
    }
}
