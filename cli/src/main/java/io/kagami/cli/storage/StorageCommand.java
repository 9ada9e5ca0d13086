package io.kagami.cli.storage;

import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The help entry of {@code kagami storage}. Except for the export and the scrub, the start script runs the broker's own program, which works on the files. */
@Command(
        name = "storage",
        mixinStandardHelpOptions = true,
        subcommands = {
            StorageCommand.Adopt.class,
            StorageCommand.AddScram.class,
            StorageCommand.Free.class,
            StorageCommand.Recover.class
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

    /** The help entry of a command that the launcher passes to the broker's classes. */
    abstract static class LauncherOnly implements Runnable {
        @Spec
        private CommandSpec spec;

        @Override
        public void run() {
            throw new ParameterException(
                    spec.commandLine(),
                    "Run this command with the launcher: bin/kagami storage " + spec.name()
                            + " ... ('storage' must be the first argument)");
        }
    }

    @Command(
            name = "adopt",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Import the log directories of a stopped Apache Kafka (4.x, KRaft) or Kagami broker.",
                "Topic ids, configs, records, offsets and committed group offsets are preserved. Both brokers must"
                        + " be stopped. To resume an interrupted import, run the same command again.",
                "Files are copied by default, so the old broker remains usable. If DIR is the new"
                        + " broker's own log directory, they are imported in place."
            },
            footer = {
                "  # Preview the import, then run it",
                "  kagami storage adopt /var/lib/kafka --config kagami.properties",
                "  kagami storage adopt /var/lib/kafka --config kagami.properties --yes"
            })
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class Adopt extends LauncherOnly {
        @Parameters(
                paramLabel = "DIR",
                arity = "1..*",
                description = "Log directories of the old broker (its log.dirs).")
        private List<Path> directories;

        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "Properties file of the new Kagami broker.",
                required = true)
        private Path config;

        @Option(
                names = "--old-config",
                paramLabel = "FILE",
                description =
                        "Properties file of the old broker. Topic defaults that differ, such as retention, are kept as topic configs.")
        private Path oldConfig;

        @Option(
                names = "--metadata",
                paramLabel = "DIR",
                description = "The old broker's metadata.log.dir, if it is not one of its log directories.")
        private Path metadata;

        @Option(names = "--move", description = "Move the files instead of copying them; same file system only.")
        private boolean move;

        @Option(names = "--yes", description = "Perform the import (default: dry run).")
        private boolean yes;
    }

    @Command(
            name = "add-scram",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description =
                    "Store a SCRAM credential while the broker is stopped, for the first admin or after a lost password.",
            footer = {"  kagami storage add-scram --config kagami.properties --user admin"})
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class AddScram extends LauncherOnly {
        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "Properties file of the broker.",
                required = true)
        private Path config;

        @Option(names = "--user", paramLabel = "NAME", description = "User name.", required = true)
        private String user;

        @Option(names = "--mechanism", paramLabel = "NAME", description = "SCRAM-SHA-256 or SCRAM-SHA-512 (default).")
        private String mechanism;

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description = "File whose first line is the password (default: the terminal or standard input).")
        private Path passwordFile;
    }

    @Command(
            name = "free",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Delete the oldest records of a topic, so that a stopped node on a completely full disk can start.",
                "Whole segments are deleted until 16 MiB are free. Without --topic, the largest topics are listed."
            },
            footer = {
                "  kagami storage free --config kagami.properties",
                "  kagami storage free --config kagami.properties --topic logs --yes"
            })
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class Free extends LauncherOnly {
        @Option(names = "--config", paramLabel = "FILE", description = "Properties file of the node.", required = true)
        private Path config;

        @Option(
                names = "--topic",
                paramLabel = "NAME",
                description =
                        "The topic whose oldest records may be deleted, whatever its cleanup policy. Internal topics are refused. Without it, the ten largest topics are listed.")
        private String topic;

        @Option(names = "--yes", description = "Delete the records (default: only list their offsets).")
        private boolean yes;
    }

    @Command(
            name = "recover",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Make a stopped voter the only one, after a majority of the voters is permanently lost.",
                "All replicas move to the survivors, and whatever only the lost nodes had is lost. Mirrors, ACLs, credentials,"
                        + " group offsets and receipts stay. Stop all remaining nodes first. To finish an interrupted recovery, run the same command again."
            },
            footer = {
                "  # List what may be lost, then recover",
                "  kagami storage recover --config kagami.properties",
                "  kagami storage recover --config kagami.properties --yes"
            })
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class Recover extends LauncherOnly {
        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "Properties file of the surviving voter.",
                required = true)
        private Path config;

        @Option(
                names = "--survivors",
                paramLabel = "ID",
                split = ",",
                description = "Further nodes that keep their data (default: none).")
        private List<Integer> survivors;

        @Option(names = "--yes", description = "Perform the recovery (default: only list what may be lost).")
        private boolean yes;
    }
}
