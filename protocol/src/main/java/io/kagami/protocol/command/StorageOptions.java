package io.kagami.protocol.command;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code kagami storage} that work on the files of a stopped node. An absent option is null. */
public final class StorageOptions {
    private StorageOptions() {}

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
    public static final class Adopt extends LauncherCommand {
        @Parameters(
                paramLabel = "DIR",
                arity = "1..*",
                description = "Log directories of the old broker (its log.dirs).")
        public List<String> directories = new ArrayList<>();

        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "Properties file of the new Kagami broker.",
                required = true)
        public String config;

        @Option(
                names = "--old-config",
                paramLabel = "FILE",
                description =
                        "Properties file of the old broker. Topic defaults that differ, such as retention, are kept as topic configs.")
        public String oldConfig;

        @Option(
                names = "--metadata",
                paramLabel = "DIR",
                description = "The old broker's metadata.log.dir, if it is not one of its log directories.")
        public String metadata;

        @Option(
                names = "--move",
                arity = "0",
                description = "Move the files instead of copying them; same file system only.")
        public boolean move;

        @Option(names = "--yes", arity = "0", description = "Perform the import (default: dry run).")
        public boolean yes;
    }

    @Command(
            name = "add-scram",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description =
                    "Store a SCRAM credential while the broker is stopped, for the first admin or after a lost password.",
            footer = {"  kagami storage add-scram --config kagami.properties --user admin"})
    public static final class AddScram extends LauncherCommand {
        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "Properties file of the broker.",
                required = true)
        public String config;

        @Option(names = "--user", paramLabel = "NAME", description = "User name.", required = true)
        public String user;

        @Option(names = "--mechanism", paramLabel = "NAME", description = "SCRAM-SHA-256 or SCRAM-SHA-512 (default).")
        public String mechanism = "SCRAM-SHA-512";

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description = "File whose first line is the password (default: the terminal or standard input).")
        public String passwordFile;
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
    public static final class Free extends LauncherCommand {
        @Option(names = "--config", paramLabel = "FILE", description = "Properties file of the node.", required = true)
        public String config;

        @Option(
                names = "--topic",
                paramLabel = "NAME",
                description =
                        "The topic whose oldest records may be deleted, whatever its cleanup policy. Internal topics are refused. Without it, the ten largest topics are listed.")
        public String topic;

        @Option(names = "--yes", arity = "0", description = "Delete the records (default: only list their offsets).")
        public boolean yes;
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
    public static final class Recover extends LauncherCommand {
        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "Properties file of the surviving voter.",
                required = true)
        public String config;

        @Option(
                names = "--survivors",
                paramLabel = "ID,...",
                description = "Further nodes that keep their data (default: none).")
        public List<String> survivors = new ArrayList<>();

        @Option(
                names = "--yes",
                arity = "0",
                description = "Perform the recovery (default: only list what may be lost).")
        public boolean yes;
    }
}
