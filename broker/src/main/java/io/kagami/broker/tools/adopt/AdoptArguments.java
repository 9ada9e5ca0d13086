package io.kagami.broker.tools.adopt;

import io.kagami.broker.tools.command.CommandSyntax;
import io.kagami.protocol.command.StorageOptions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** The command line of {@code kagami storage adopt}. {@code oldConfig} and {@code metadata} are null if absent. */
record AdoptArguments(List<Path> directories, Path config, Path oldConfig, Path metadata, boolean move, boolean yes) {
    /** @throws IllegalArgumentException on a usage error */
    static AdoptArguments parse(String... args) {
        if (args.length == 0 || !args[0].equals("adopt")) {
            throw new IllegalArgumentException(
                    "expected the subcommand 'adopt', 'add-scram', 'export', 'free' or 'recover'");
        }
        StorageOptions.Adopt options =
                CommandSyntax.parseNonEmpty(new StorageOptions.Adopt(), Arrays.copyOfRange(args, 1, args.length));
        return new AdoptArguments(
                options.directories.stream().map(Path::of).toList(),
                path(options.config),
                path(options.oldConfig),
                path(options.metadata),
                options.move,
                options.yes);
    }

    private static Path path(String value) {
        return value == null ? null : Path.of(value);
    }
}
