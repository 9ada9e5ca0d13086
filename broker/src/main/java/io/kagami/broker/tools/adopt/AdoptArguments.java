package io.kagami.broker.tools.adopt;

import io.kagami.broker.tools.command.CommandSyntax;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** The command line of {@code kagami storage adopt}. {@code oldConfig} and {@code metadata} are null if absent. */
record AdoptArguments(List<Path> directories, Path config, Path oldConfig, Path metadata, boolean move, boolean yes) {
    /** @throws IllegalArgumentException on a usage error */
    static AdoptArguments parse(String... args) {
        CommandSpec adopt = CommandSpec.create()
                .addOption(CommandSyntax.valueOption("--config").build())
                .addOption(CommandSyntax.valueOption("--old-config").build())
                .addOption(CommandSyntax.valueOption("--metadata").build())
                .addOption(OptionSpec.builder("--move").arity("0").build())
                .addOption(OptionSpec.builder("--yes").arity("0").build())
                .addPositional(PositionalParamSpec.builder()
                        .index("0..*")
                        .arity("0..*")
                        .type(List.class)
                        .auxiliaryTypes(Path.class)
                        .build());
        if (args.length == 0 || !args[0].equals("adopt")) {
            throw new IllegalArgumentException(
                    "expected the subcommand 'adopt', 'add-scram', 'export', 'free' or 'recover'");
        }
        ParseResult parsed = CommandSyntax.parse(adopt, Arrays.copyOfRange(args, 1, args.length));
        List<Path> directories = parsed.matchedPositionalValue(0, List.of());
        if (directories.isEmpty()) {
            throw new IllegalArgumentException("at least one log directory is required");
        }
        if (!parsed.hasMatchedOption("--config")) {
            throw new IllegalArgumentException("--config FILE is required");
        }
        return new AdoptArguments(
                List.copyOf(directories),
                path(parsed, "--config"),
                path(parsed, "--old-config"),
                path(parsed, "--metadata"),
                parsed.matchedOptionValue("--move", false),
                parsed.matchedOptionValue("--yes", false));
    }

    private static Path path(ParseResult parsed, String option) {
        String value = parsed.matchedOptionValue(option, null);
        return value == null ? null : Path.of(value);
    }
}
