package io.kagami.broker;

import io.kagami.broker.tools.command.CommandSyntax;
import io.kagami.protocol.command.ServerOptions;
import java.nio.file.Path;
import java.util.List;

/**
 * The command line of {@code kagami server}. An option's value follows a space or an equals sign.
 *
 * @param file null only with an image root
 * @param imageRoot null unless the entry point of the container image has started the server
 */
record ServerArguments(Path file, List<String> overrides, Path imageRoot) {
    /** @throws IllegalArgumentException on a usage error */
    static ServerArguments parse(String... args) {
        ServerOptions options = CommandSyntax.parseNonEmpty(new ServerOptions(), args);
        if (options.file != null && options.config != null) {
            throw new IllegalArgumentException(
                    "specify either FILE or --config FILE; each key=value needs its own --override");
        }
        String file = options.config == null ? options.file : options.config;
        if (file == null && options.imageRoot == null) {
            throw new IllegalArgumentException("a configuration file is required");
        }
        return new ServerArguments(
                file == null ? null : Path.of(file),
                List.copyOf(options.overrides),
                options.imageRoot == null ? null : Path.of(options.imageRoot));
    }
}
