package io.kagami.broker;

import io.kagami.broker.tools.command.CommandSyntax;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/**
 * The command line of {@code kagami server}. An option's value follows a space or an equals sign.
 *
 * @param file null only with an image root
 * @param imageRoot null unless the entry point of the container image has started the server
 */
record ServerArguments(Path file, List<String> overrides, Path imageRoot) {
    /** @throws IllegalArgumentException on a usage error */
    static ServerArguments parse(String... args) {
        CommandSpec command = CommandSpec.create()
                .addOption(CommandSyntax.valueOption("--config").build())
                .addOption(CommandSyntax.valueOption("--image-root").build())
                .addOption(CommandSyntax.valueOption("--override")
                        .type(List.class)
                        .auxiliaryTypes(String.class)
                        .build())
                .addPositional(PositionalParamSpec.builder()
                        .index("0")
                        .arity("0..1")
                        .type(String.class)
                        .build());
        ParseResult parsed = CommandSyntax.parse(command, args);
        String positional = parsed.matchedPositionalValue(0, null);
        if (positional != null && parsed.hasMatchedOption("--config")) {
            throw new IllegalArgumentException(
                    "specify either FILE or --config FILE; each key=value needs its own --override");
        }
        String file = parsed.matchedOptionValue("--config", positional);
        String imageRoot = parsed.matchedOptionValue("--image-root", null);
        if (file == null && imageRoot == null) {
            throw new IllegalArgumentException("a configuration file is required");
        }
        return new ServerArguments(
                file == null ? null : Path.of(file),
                List.copyOf(parsed.matchedOptionValue("--override", List.<String>of())),
                imageRoot == null ? null : Path.of(imageRoot));
    }
}
