package io.kagami.cli.bucket;

import io.kagami.protocol.command.BucketOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The help entries of {@code kagami bucket}. The launcher runs the subcommands that need no broker with the broker's classes. */
@Command(
        name = "bucket",
        mixinStandardHelpOptions = true,
        subcommands = {
            BucketOptions.Listing.class,
            BucketOptions.Verify.class,
            BucketOptions.Recover.class,
            BucketOptions.Pin.class,
            BucketOptions.Delete.class
        },
        description = "List, verify and recover the backups in a bucket.",
        footer = {"  kagami bucket recover --config recovered.properties --at 14:30"})
public final class BucketCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command.");
    }
}
