package io.kagami.cli.storage;

import io.kagami.protocol.command.StorageOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The help entry of {@code kagami storage}. Except for the export and the scrub, the start script runs the broker's own program, which works on the files. */
@Command(
        name = "storage",
        mixinStandardHelpOptions = true,
        subcommands = {
            StorageOptions.Adopt.class,
            StorageOptions.AddScram.class,
            StorageOptions.Free.class,
            StorageOptions.Recover.class
        },
        description = "Scrub or export logs, or manage a stopped broker's files.",
        footer = {"  kagami storage adopt /var/lib/kafka --config kagami.properties"})
public final class StorageCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command.");
    }
}
