package io.kagami.cli.mirrors;

import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.view.TextFit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Translates the flag form, {@code kagami mirrors --stop --mirror NAME}, to a subcommand. It has the options of Kafka's
 * {@code kafka-cluster-mirrors.sh}, and scripts depend on it.
 *
 * @param line the parsed {@code mirrors} command
 * @param subcommands creates a subcommand by name
 */
record MirrorFlags(CommandLine line, Function<String, CommandLine> subcommands) {
    private static final String DRAIN = "--stop --drain";
    private static final int COLUMNS = 80;
    private static final int LABEL_COLUMNS = 32;
    private static final List<String> ACTIONS = words(
            "--create --start --pause --resume --stop --recover --delete --list --describe --receipt --plan --verify --check --operations --wait");
    private static final List<String> SWITCHES =
            words("--broker-paths --truncate-local --from-scratch --recopy --dry-run --force"
                    + " --consistent --covered-offsets --latest-offsets --failed --compacted --json --verbose");
    private static final List<String> VALUED =
            words("--mirror-config --source --start-position --topics --exclude --timeout --watch --partitions"
                    + " --from-offset --to-offset --rate --max-lag --offset-gap --bootstrap-server --command-config");

    private static List<String> words(String text) {
        return List.of(text.split(" "));
    }

    static boolean isAction(String argument) {
        return ACTIONS.contains(argument);
    }

    /** Adds the flags as hidden options. The subcommand converts and validates their values. */
    static void declare(CommandSpec mirrors) {
        Stream.of(ACTIONS, SWITCHES, VALUED, List.of("--mirror", "--drain"))
                .flatMap(List::stream)
                .forEach(name -> mirrors.addOption(option(name).hidden(true).build()));
    }

    private static OptionSpec.Builder option(String name) {
        OptionSpec.Builder option = OptionSpec.builder(name);
        return switch (name) {
            case "--mirror", "--wait" -> option.type(String.class).arity("1");
            case "--watch" -> option.type(String.class).arity("0..1").fallbackValue("1");
            default -> VALUED.contains(name) ? option.type(String[].class).arity("1") : option.type(boolean.class);
        };
    }

    /** Returns the exit code. */
    int run() {
        String flag = actionFlag();
        CommandLine subcommand = subcommand(flag).setExpandAtFiles(false).setErr(line.getErr());
        List<String> arguments = new ArrayList<>();
        for (String option : Stream.concat(SWITCHES.stream(), VALUED.stream())
                .filter(this::has)
                .toList()) {
            if (!accepts(subcommand, option)) {
                throw new ParameterException(line, option + " requires " + actionsWith(option) + ", not " + flag);
            }
            if (SWITCHES.contains(option)) {
                arguments.add(option);
            } else {
                values(option).forEach(value -> arguments.add(option + "=" + value));
            }
        }
        require(has("--mirror") || has("--list") || has("--describe"), "--mirror is missing: specify the mirror name");
        arguments.add("--");
        arguments.addAll(values("--mirror"));
        arguments.addAll(values("--wait"));
        try {
            subcommand.parseArgs(arguments.toArray(String[]::new));
            return subcommand.<MirrorAction>getCommand().callInFlagForm();
        } catch (ParameterException e) {
            throw new ParameterException(line, e.getMessage(), e);
        }
    }

    /** The help page of the flag form. Its descriptions are those of the subcommands. */
    String help() {
        StringBuilder text =
                new StringBuilder("Usage: kafka-cluster-mirrors.sh ACTION [--mirror NAME] [OPTIONS]\n\nActions:\n");
        Map<String, CommandSpec> actions = new LinkedHashMap<>();
        Stream.concat(ACTIONS.stream(), Stream.of(DRAIN))
                .forEach(flag -> actions.put(flag, subcommand(flag).getCommandSpec()));
        actions.forEach((flag, action) -> text.append(helpRow(
                flag.equals("--wait") ? "--wait ID" : flag,
                action.usageMessage().description()[0])));
        text.append("\nOptions:\n")
                .append(helpRow("--mirror NAME", "The mirror. Optional with --list and --describe."));
        for (String name : Stream.concat(VALUED.stream(), SWITCHES.stream()).toList()) {
            List<String> flags = actions.keySet().stream()
                    .filter(flag -> actions.get(flag).findOption(name) != null)
                    .toList();
            OptionSpec option = actions.get(flags.get(0)).findOption(name);
            text.append(helpRow(
                    SWITCHES.contains(name) ? name : name + " " + option.paramLabel(),
                    String.join(" ", option.description())
                            + (flags.size() == actions.size() ? "" : " With " + String.join(", ", flags) + ".")));
        }
        return text + "\nThe flag form never prompts. 'kagami mirrors --help' lists further commands.\n";
    }

    private static String helpRow(String label, String description) {
        List<String> lines = TextFit.wrap(description, COLUMNS - LABEL_COLUMNS, Integer.MAX_VALUE, false);
        return "  " + label + " ".repeat(Math.max(1, LABEL_COLUMNS - 2 - label.length()))
                + String.join("\n" + " ".repeat(LABEL_COLUMNS), lines) + "\n";
    }

    private String actionFlag() {
        List<String> given = ACTIONS.stream().filter(this::has).toList();
        require(
                !has("--drain") || has("--stop"),
                "--drain requires --stop. Or run: kagami mirrors drain NAME --topics TOPICS");
        require(!given.isEmpty(), "Missing command, such as list, describe or failover.");
        require(given.size() == 1, String.join(" and ", given) + " cannot be used together");
        return has("--drain") ? DRAIN : given.get(0);
    }

    private CommandLine subcommand(String flag) {
        return subcommands.apply(
                switch (flag) {
                    case "--stop" -> "failover";
                    case DRAIN -> "drain";
                    default -> flag.substring(2);
                });
    }

    private String actionsWith(String option) {
        return Stream.concat(ACTIONS.stream(), Stream.of(DRAIN))
                .filter(flag -> accepts(subcommand(flag), option))
                .collect(Collectors.joining(" or "));
    }

    private static boolean accepts(CommandLine subcommand, String option) {
        return subcommand.getCommandSpec().optionsMap().containsKey(option);
    }

    /** False also for {@code --force=false}. */
    private boolean has(String option) {
        return !line.getParseResult().<Object>matchedOptionValue(option, false).equals(false);
    }

    private List<String> values(String option) {
        return line.getCommandSpec().findOption(option).originalStringValues();
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new ParameterException(line, otherwise);
        }
    }
}
