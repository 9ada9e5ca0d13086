package io.kagami.broker.tools.command;

import io.kagami.protocol.config.ConfigText;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The picocli settings and usage errors that {@code server} and {@code storage adopt} share. */
public final class CommandSyntax {
    private CommandSyntax() {}

    /** An option that takes one value. If it is repeated, the last value is used. */
    public static OptionSpec.Builder valueOption(String name) {
        return OptionSpec.builder(name).type(String.class).converters(value -> {
            if (value.isEmpty()) {
                throw new CommandLine.TypeConversionException("empty value");
            }
            return value;
        });
    }

    /** @throws IllegalArgumentException on a usage error; the message omits option values, which may be secret */
    public static ParseResult parse(CommandSpec command, String... args) {
        command.parser().expandAtFiles(false).overwrittenOptionsAllowed(true);
        try {
            return new CommandLine(command).parseArgs(args);
        } catch (ParameterException e) {
            throw new IllegalArgumentException(describe(e), e);
        }
    }

    private static String describe(ParameterException error) {
        if (error instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            String name = unmatched.getUnmatched().get(0).split("=", 2)[0];
            return (name.startsWith("-") ? "unknown option " : "unknown argument ") + ConfigText.escape(name);
        }
        ArgSpec argument = error instanceof MissingParameterException missing
                ? missing.getMissing().get(0)
                : error.getArgSpec();
        if (argument instanceof OptionSpec option) {
            return option.longestName() + (option.arity().max() == 0 ? " takes no value" : " requires a value");
        }
        return ConfigText.escape(error.getMessage().split("=", 2)[0]);
    }
}
