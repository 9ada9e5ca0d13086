package io.kagami.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Orders every help page: subcommands or actions first, then options, then the examples in the command's footer. */
final class HelpLayout {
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
        command.getSubcommands().values().forEach(HelpLayout::apply);
    }

    /** Actions are an argument group, which picocli would otherwise print last. */
    private static String actionsAndOptions(Help help) {
        List<OptionSpec> options = help.commandSpec().options().stream()
                .filter(option -> option.group() == null)
                .toList();
        return help.optionListGroupSections()
                + help.createHeading("%nOptions:%n")
                + help.optionListExcludingGroups(options);
    }
}
