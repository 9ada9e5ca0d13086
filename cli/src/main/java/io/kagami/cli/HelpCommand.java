package io.kagami.cli;

import io.kagami.protocol.config.ConfigText;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kagami help [COMMAND...]}. Unlike picocli's own help command it reaches nested commands. */
@Command(
        name = "help",
        mixinStandardHelpOptions = true,
        description = "Show help for a command.",
        footer = {"  kagami help storage adopt"})
final class HelpCommand implements Runnable {
    @Parameters(paramLabel = "COMMAND", description = "For example: mirrors, or storage adopt.")
    private List<String> names = List.of();

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        CommandLine command = spec.commandLine().getParent();
        for (String name : names) {
            if (!command.getSubcommands().containsKey(name)) {
                throw new ParameterException(command, "Unknown command '" + ConfigText.escape(name) + "'.");
            }
            command = command.getSubcommands().get(name);
        }
        command.usage(command.getOut());
    }
}
