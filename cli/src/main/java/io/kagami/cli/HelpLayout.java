package io.kagami.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;

import io.kagami.cli.mirrors.MirrorsCommand;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.view.TextFit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Orders every help page: subcommands or actions first, then options, then the examples in the command's footer. */
final class HelpLayout {
    private static final int COLUMNS = 80;
    private static final List<String> SHARED = List.of("--json", "--verbose", "--bootstrap-server", "--command-config");

    private HelpLayout() {}

    /** Applies the layout to a command and all its subcommands. */
    static void apply(CommandLine command) {
        UsageMessageSpec usage = command.getCommandSpec().usageMessage();
        List<String> commandList = List.of(SECTION_KEY_COMMAND_LIST_HEADING, SECTION_KEY_COMMAND_LIST);
        List<String> sections = new ArrayList<>(usage.sectionKeys());
        sections.removeAll(commandList);
        sections.addAll(sections.indexOf(SECTION_KEY_OPTION_LIST), commandList);
        usage.sectionKeys(sections)
                .commandListHeading("%nCommands:%n")
                .parameterListHeading("%nArguments:%n")
                .footerHeading("%nExamples:%n");
        usage.sectionMap().put(SECTION_KEY_OPTION_LIST, HelpLayout::actionsAndOptions);
        // The pages of mirrors fit a terminal of 80x24.
        if (command.getCommand() instanceof MirrorsCommand mirrors && mirrors.isFlagForm()) {
            usage.sectionKeys(List.of(SECTION_KEY_OPTION_LIST))
                    .sectionMap()
                    .put(SECTION_KEY_OPTION_LIST, help -> mirrors.flagHelp());
        } else if (command.getCommand() instanceof MirrorsCommand) {
            usage.sectionMap().put(SECTION_KEY_COMMAND_LIST, help -> MirrorsCommand.commandsByTask(help.commandSpec()));
            usage.sectionMap().remove(UsageMessageSpec.SECTION_KEY_DESCRIPTION);
            usage.commandListHeading("").footerHeading("Examples:").sectionMap().remove(SECTION_KEY_OPTION_LIST);
        } else if (command.getCommand() instanceof MirrorAction) {
            usage.parameterListHeading("").sectionMap().remove(UsageMessageSpec.SECTION_KEY_PARAMETER_LIST);
            usage.sectionMap().put(SECTION_KEY_OPTION_LIST, HelpLayout::compactOptions);
        }
        command.getSubcommands().values().forEach(HelpLayout::apply);
    }

    /** Actions are an argument group, which picocli would otherwise print last. */
    private static String actionsAndOptions(Help help) {
        List<OptionSpec> options = help.commandSpec().options().stream()
                .filter(option -> option.group() == null && !option.hidden())
                .toList();
        return help.optionListGroupSections()
                + help.createHeading("%nOptions:%n")
                + help.optionListExcludingGroups(options);
    }

    /** A command's own options in two columns, and one line for those that all commands share. */
    private static String compactOptions(Help help) {
        List<OptionSpec> own = help.commandSpec().options().stream()
                .filter(option ->
                        !option.usageHelp() && !option.versionHelp() && !SHARED.contains(option.longestName()))
                .toList();
        int indent =
                own.stream().mapToInt(option -> label(option).length()).max().orElse(0) + 4;
        StringBuilder text = new StringBuilder(help.createHeading("%nOptions:%n"));
        for (OptionSpec option : own) {
            List<String> lines =
                    TextFit.wrap(String.join(" ", option.description()), COLUMNS - indent, Integer.MAX_VALUE, false);
            text.append("  ")
                    .append(label(option))
                    .append(" ".repeat(indent - 2 - label(option).length()));
            text.append(String.join("\n" + " ".repeat(indent), lines)).append('\n');
        }
        return text
                + SHARED.stream()
                        .map(name -> label(help.commandSpec().findOption(name)))
                        .collect(Collectors.joining(", ", "  ", "\n"));
    }

    private static String label(OptionSpec option) {
        if (option.typeInfo().isBoolean()) {
            return option.longestName();
        }
        return option.longestName() + " "
                + (option.arity().min() == 0 ? "[" + option.paramLabel() + "]" : option.paramLabel());
    }
}
