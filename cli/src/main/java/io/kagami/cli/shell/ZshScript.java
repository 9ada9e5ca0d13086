package io.kagami.cli.shell;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates a completion script for zsh. Unlike picocli's script, it needs no bash emulation, shows descriptions and can be autoloaded. */
public final class ZshScript {
    private ZshScript() {}

    public static String of(CommandSpec root) {
        StringBuilder script = new StringBuilder("#compdef " + root.name() + "\n");
        define(root, script);
        return script
                + "\nif [[ $funcstack[1] == %1$s ]]; then %1$s \"$@\"; else compdef %1$s %2$s; fi\n"
                        .formatted(function(root), root.name());
    }

    private static void define(CommandSpec command, StringBuilder script) {
        List<CommandSpec> subcommands = command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .toList();
        List<String> specs = new ArrayList<>();
        command.options().stream().filter(option -> !option.hidden()).forEach(option -> specs.add(option(option)));
        command.positionalParameters()
                .forEach(parameter -> specs.add(quote((parameter.isMultiValue() ? "*" : "") + value(parameter))));
        script.append('\n').append(function(command)).append("() {\n");
        if (!subcommands.isEmpty()) {
            script.append("  local context state state_descr line\n  local -A opt_args\n");
            specs.addAll(List.of("'1: :->command'", "'*:: :->argument'"));
        }
        script.append("  _arguments");
        specs.forEach(spec -> script.append(" \\\n    ").append(spec));
        if (!subcommands.isEmpty()) {
            script.append(" && return\n  local -a subcommands=(\n");
            subcommands.forEach(each -> script.append("    ")
                    .append(quote(
                            each.name() + ":" + summary(each.usageMessage().description())))
                    .append('\n'));
            script.append("  )\n  case $state:$line[1] in\n    command:*) _describe command subcommands ;;\n");
            subcommands.forEach(each -> script.append("    argument:")
                    .append(each.name())
                    .append(") ")
                    .append(function(each))
                    .append(" ;;\n"));
            script.append("  esac");
        }
        script.append("\n}\n");
        subcommands.forEach(each -> define(each, script));
    }

    private static String option(OptionSpec option) {
        String repeatable = option.isMultiValue() ? "*" : "";
        String description = "[" + summary(option.description()).replaceAll("[\\[\\]\\\\]", "\\\\$0") + "]";
        return quote(repeatable
                + option.longestName()
                + description
                + (option.arity().min() == 0 ? "" : value(option)));
    }

    private static String value(ArgSpec argument) {
        String action = Completions.isPath(argument) ? "_files" : " ";
        if (argument.completionCandidates() != null) {
            action = "(" + String.join(" ", argument.completionCandidates()) + ")";
        }
        return ":" + argument.paramLabel().replace(":", "\\:") + ":" + action;
    }

    /** The first sentence of a description. */
    private static String summary(String[] description) {
        return description.length == 0 ? "" : description[0].replaceFirst("\\.( .*)?$", "");
    }

    private static String function(CommandSpec command) {
        return "_" + command.qualifiedName("_");
    }

    private static String quote(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }
}
