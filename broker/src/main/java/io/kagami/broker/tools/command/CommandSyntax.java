package io.kagami.broker.tools.command;

import io.kagami.protocol.command.LauncherCommand;
import io.kagami.protocol.config.ConfigText;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Parses the arguments of the commands that run in the broker's code. */
public final class CommandSyntax {
    private CommandSyntax() {}

    /**
     * Fills in the options. If one is repeated, its last value is used.
     *
     * @throws IllegalArgumentException on a usage error; the message omits option values, which may be secret
     */
    public static ParseResult parse(LauncherCommand options, String... args) {
        CommandLine command = new CommandLine(options).setExpandAtFiles(false).setOverwrittenOptionsAllowed(true);
        // The launcher passes requests for help to the CLI.
        command.getCommandSpec().mixinStandardHelpOptions(false);
        try {
            return command.parseArgs(args);
        } catch (ParameterException e) {
            throw new IllegalArgumentException(describe(e, List.of(args)), e);
        }
    }

    /** As {@link #parse}, but an empty value is an error. Returns the options. */
    public static <T extends LauncherCommand> T parseNonEmpty(T options, String... args) {
        for (OptionSpec option : parse(options, args).matchedOptions()) {
            if (option.originalStringValues().contains("")) {
                throw new IllegalArgumentException(option.longestName() + " requires a value");
            }
        }
        return options;
    }

    private static String describe(ParameterException error, List<String> args) {
        if (error instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            String name = unmatched.getUnmatched().get(0).split("=", 2)[0];
            return (name.startsWith("-") ? "unknown option " : "unknown argument ") + ConfigText.escape(name);
        }
        ArgSpec argument = error instanceof MissingParameterException missing
                ? missing.getMissing().get(0)
                : error.getArgSpec();
        if (argument instanceof OptionSpec option) {
            if (error instanceof MissingParameterException && !args.contains(option.longestName())) {
                return option.longestName() + " " + option.paramLabel() + " is required";
            }
            return option.longestName() + (option.arity().max() == 0 ? " takes no value" : " requires a value");
        }
        return ConfigText.escape(error.getMessage().split("=", 2)[0]);
    }
}
