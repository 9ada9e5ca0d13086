package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.view.Screen;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Keeps the tables of the CLI reference equal to the help texts. {@code -Dkagami.docs.update=true} rewrites them. */
class OptionTablesTest {
    private static final Path PAGE = Path.of("../docs/reference/cli.md");
    private static final Pattern TABLE = Pattern.compile("(<!-- (options|commands): ([a-z, ]+) -->\n)(?:\\|.*\n)*+");
    private static final Pattern CODE = Pattern.compile("--[a-z-]+|\\b[a-z]{2,}(?:\\.[a-z]+)+\\b|KAGAMI_\\w+");

    /** The options that the text above a command's table names once for all its subcommands. */
    private static final Map<String, Set<String>> COMMON = Map.of(
            "mirrors",
            Set.of("--verbose", "--topics", "--exclude"),
            "bucket",
            Set.of(
                    "--config",
                    "--override",
                    "--url",
                    "--endpoint",
                    "--region",
                    "--path-style",
                    "--credentials",
                    "--encryption",
                    "--kms-key-id",
                    "--cluster",
                    "--versions"));

    private final PrintWriter discarded = new PrintWriter(Writer.nullWriter());
    private final CommandLine root =
            Shell.commandLine(Screen.plain(discarded, discarded), options -> new FakeCluster());

    @Test
    void theTablesShowTheHelpTexts() throws IOException {
        String current = TABLE.matcher(Files.readString(PAGE))
                .replaceAll(found -> Matcher.quoteReplacement(found.group(1)
                        + (found.group(2).equals("options") ? connectionTable() : commandTable(found.group(3)))));
        if (Boolean.getBoolean("kagami.docs.update")) {
            Files.writeString(PAGE, current);
        }
        assertThat(Files.readString(PAGE))
                .as("%s; regenerate with -Dkagami.docs.update=true", PAGE)
                .isEqualTo(current);
    }

    @Test
    void noOptionTableIsWrittenByHand() throws IOException {
        assertThat(TABLE.matcher(Files.readString(PAGE)).replaceAll(""))
                .doesNotContainPattern("(?im)^\\|[^|]*option \\|");
    }

    private String connectionTable() {
        return options(root.getSubcommands().get("topics").getSubcommands().get("list"))
                .filter(OptionTablesTest::isShared)
                .map(option -> "| " + label(option) + " | " + prose(String.join(" ", option.description())) + " |\n")
                .collect(Collectors.joining("", "| Option | Description |\n|---|---|\n", ""));
    }

    /** @param names of top-level commands; the rows of a single one leave its name out */
    private String commandTable(String names) {
        List<String> parents = List.of(names.split(", "));
        assertThat(root.getSubcommands().keySet()).containsAll(parents);
        StringBuilder text = new StringBuilder("| Command | Description | Options |\n|---|---|---|\n");
        for (String name : parents) {
            CommandLine parent = root.getSubcommands().get(name);
            Set<String> common = COMMON.getOrDefault(name, Set.of());
            if (parent.getSubcommands().isEmpty()) {
                text.append(row(name, parent, common));
            }
            String prefix = parents.size() == 1 ? "" : name + " ";
            parent.getSubcommands().forEach((child, command) -> text.append(row(prefix + child, command, common)));
        }
        return text.toString();
    }

    private static String row(String name, CommandLine command, Set<String> common) {
        String options = options(command)
                .filter(option -> !isShared(option) && !common.contains(option.longestName()))
                .flatMap(option -> Stream.of(option.names()))
                .map(option -> "`" + option + "`")
                .collect(Collectors.joining(", "));
        return "| `" + name + "` | "
                + prose(command.getCommandSpec().usageMessage().description()[0]) + " | " + options + " |\n";
    }

    private static Stream<OptionSpec> options(CommandLine command) {
        return command.getCommandSpec().options().stream()
                .filter(option -> !option.hidden() && !option.usageHelp() && !option.versionHelp());
    }

    private static boolean isShared(OptionSpec option) {
        return option.longestName().equals("--json")
                || (option.userObject() instanceof Field field && field.getDeclaringClass() == ConnectionOptions.class);
    }

    private static String label(OptionSpec option) {
        String value = option.paramLabel() + (option.splitRegex().isEmpty() ? "" : ",...");
        return "`" + option.longestName() + (option.typeInfo().isBoolean() ? "" : " " + value) + "`";
    }

    private static String prose(String help) {
        return CODE.matcher(help).replaceAll("`$0`").replace("|", "\\|");
    }
}
