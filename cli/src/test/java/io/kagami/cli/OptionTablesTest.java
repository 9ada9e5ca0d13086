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
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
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
    private static final Pattern TABLE = Pattern.compile("(<!-- (options|commands): ([a-z -]+) -->\n)(?:\\|.*\n)*+");
    private static final Pattern CODE =
            Pattern.compile("--[a-z-]+|\\b[a-z]{2,}(?:\\.[a-z]+)+\\b|KAGAMI_\\w+|\\*|/dev/\\w+|\\w=\\[.*?]");
    private static final Pattern DATA_LOSS =
            Pattern.compile("May delete data\\.|The records that it lacks are lost\\.");

    private final PrintWriter discarded = new PrintWriter(Writer.nullWriter());
    private final CommandLine root =
            Shell.commandLine(Screen.plain(discarded, discarded), options -> new FakeCluster());

    @Test
    void theTablesShowTheHelpTexts() throws IOException {
        String current = TABLE.matcher(Files.readString(PAGE))
                .replaceAll(found -> Matcher.quoteReplacement(found.group(1)
                        + (found.group(2).equals("options") ? table(found.group(3)) : commandTable(found.group(3)))));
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

    /** @param name of a command, or "connection" for the options that the other tables leave out */
    private String table(String name) {
        if (name.equals("connection")) {
            return table(List.of(command("topics list")), OptionTablesTest::isShared);
        }
        CommandLine command = command(name);
        return table(
                command.getSubcommands().isEmpty()
                        ? List.of(command)
                        : List.copyOf(command.getSubcommands().values()),
                option -> !isShared(option));
    }

    private String commandTable(String name) {
        return command(name).getSubcommands().values().stream()
                .map(command -> "| " + name(command) + " | "
                        + command.getCommandSpec().usageMessage().description()[0] + " |\n")
                .collect(Collectors.joining("", "| Command | Description |\n|---|---|\n", ""));
    }

    private CommandLine command(String name) {
        CommandLine command = root;
        for (String word : name.split(" ", -1)) {
            assertThat(command.getSubcommands()).as(name).containsKey(word);
            command = command.getSubcommands().get(word);
        }
        return command;
    }

    private static boolean isShared(OptionSpec option) {
        return option.longestName().equals("--json")
                || (option.userObject() instanceof Field field && field.getDeclaringClass() == ConnectionOptions.class);
    }

    /** An option has one row for each of its descriptions, with the commands that share it. */
    private static String table(List<CommandLine> commands, Predicate<OptionSpec> wanted) {
        Map<String, Map<String, List<String>>> rows = new LinkedHashMap<>();
        for (CommandLine command : commands) {
            command.getCommandSpec().options().stream()
                    .filter(option -> !option.hidden() && !option.usageHelp() && !option.versionHelp())
                    .filter(wanted)
                    .forEach(option -> rows.computeIfAbsent(label(option), key -> new LinkedHashMap<>())
                            .computeIfAbsent(description(option), key -> new ArrayList<>())
                            .add(name(command)));
        }
        boolean differ = rows.values().stream()
                .flatMap(row -> row.values().stream())
                .anyMatch(names -> names.size() < commands.size());
        StringBuilder text = new StringBuilder(
                differ ? "| Option | With | Description |\n|---|---|---|\n" : "| Option | Description |\n|---|---|\n");
        rows.forEach((label, row) -> row.forEach((description, names) -> {
            String with = with(commands, names);
            text.append("| " + label + " | " + (differ ? with + " | " : "") + description + " |\n");
        }));
        return text.toString();
    }

    private static String with(List<CommandLine> commands, List<String> names) {
        List<String> others = commands.stream()
                .map(OptionTablesTest::name)
                .filter(name -> !names.contains(name))
                .toList();
        if (others.isEmpty()) {
            return "all";
        }
        return others.size() < names.size() ? "all but " + String.join(", ", others) : String.join(", ", names);
    }

    private static String name(CommandLine command) {
        return "`" + command.getCommandName() + "`";
    }

    private static String label(OptionSpec option) {
        String value = option.paramLabel() + (option.splitRegex().isEmpty() ? "" : ",...");
        String suffix =
                option.typeInfo().isBoolean() ? "" : option.arity().min() == 0 ? " [" + value + "]" : " " + value;
        return Stream.of(option.names()).map(name -> "`" + name + suffix + "`").collect(Collectors.joining(", "));
    }

    private static String description(OptionSpec option) {
        String text = CODE.matcher(String.join(" ", option.description())).replaceAll("`$0`");
        return DATA_LOSS.matcher(text).replaceAll("**$0**").replace("|", "\\|")
                + (option.required() ? " Required." : "");
    }
}
