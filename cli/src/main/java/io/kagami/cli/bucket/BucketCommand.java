package io.kagami.cli.bucket;

import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The help entries of {@code kagami bucket}. The launcher runs the subcommands that need no broker with the broker's classes. */
@Command(
        name = "bucket",
        mixinStandardHelpOptions = true,
        subcommands = {
            BucketCommand.ListHelp.class,
            BucketCommand.VerifyHelp.class,
            BucketCommand.Recover.class,
            BucketCommand.PinHelp.class,
            BucketCommand.DeleteHelp.class
        },
        description = "List, verify and recover the backups in a bucket.",
        footer = {"  kagami bucket recover --config recovered.properties --at 14:30"})
public final class BucketCommand implements Runnable {
    private static final String AT =
            "A time, a pin or the key of a point (default: the newest point). Times look like 2027-01-01T14:30Z,"
                    + " '2027-01-01 14:30', 14:30, 'yesterday 14:30 UTC', '2h ago' or epoch milliseconds. Without a zone, this machine's applies."
                    + " A later point is never chosen.";

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command.");
    }

    /** The options of every subcommand that reads the bucket itself. */
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    abstract static class Offline implements Runnable {
        @Spec
        private CommandSpec spec;

        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "Properties file of a node. Its bucket.* keys are the defaults of the next options.")
        private Path config;

        @Option(names = "--override", paramLabel = "KEY=VALUE", description = "Replace a key of that file.")
        private List<String> overrides;

        @Option(names = "--url", paramLabel = "URL", description = "s3://BUCKET[/PREFIX] or file:/DIRECTORY.")
        private String url;

        @Option(names = "--endpoint", paramLabel = "URL", description = "The server, unless it is Amazon S3.")
        private String endpoint;

        @Option(names = "--region", paramLabel = "NAME", description = "The bucket's region.")
        private String region;

        @Option(names = "--path-style", paramLabel = "MODE", description = "true, false or auto, as bucket.path.style.")
        private String pathStyle;

        @Option(
                names = "--credentials",
                paramLabel = "FILE",
                description = "An AWS credentials file, or chain for the SDK's default providers.")
        private Path credentials;

        @Option(
                names = "--cluster",
                paramLabel = "ID",
                description = "One of several clusters in the bucket; its first characters suffice.")
        private String cluster;

        @Option(
                names = "--versions",
                description =
                        "Read the oldest version of each object in a versioned bucket, also behind delete markers.")
        private boolean versions;

        @Override
        public void run() {
            throw new ParameterException(
                    spec.commandLine(), "Run this command with the launcher, and with 'bucket' as the first argument.");
        }
    }

    @Command(
            name = "list",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {"Show each cluster with the periods of its points, and its pins."},
            footer = {
                "  kagami bucket list --config server.properties",
                "  kagami bucket list --url file:/mnt/backup --all"
            })
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class ListHelp extends Offline {
        @Option(names = "--all", description = "Show every point with its key.")
        private boolean all;

        @Option(names = "--json", description = "Print JSON.")
        private boolean json;
    }

    @Command(
            name = "verify",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Read a backup, and tell which points can be recovered.",
                "It downloads each object once. Like recover, it takes lost offsets from other points that have them.",
                "Exits with 1 if a point is damaged, or if none is complete."
            },
            footer = {
                "  kagami bucket verify --config server.properties",
                "  kagami bucket verify --config server.properties --at latest"
            })
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class VerifyHelp extends Offline {
        @Option(
                names = "--at",
                paramLabel = "WHEN",
                description = "Only one point: latest, a time, a pin or a key, as for recover (default: all points).")
        private String at;

        @Option(names = "--json", description = "Print JSON.")
        private boolean json;
    }

    @Command(
            name = "pin",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Keep a point beyond bucket.history.ms, or release it.",
                "A pin never expires. The check names those that are older than a week and than the history."
            },
            footer = {
                "  kagami bucket pin incident --config server.properties --at 14:30",
                "  kagami bucket pin incident --config server.properties --off"
            })
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class PinHelp extends Offline {
        @Parameters(paramLabel = "NAME", description = "Letters, digits, dots, dashes and underscores.")
        private String name;

        @Option(names = "--at", paramLabel = "WHEN", description = AT)
        private String at;

        @Option(names = "--off", description = "Remove the pin.")
        private boolean off;

        @Option(
                names = "--accept-loss",
                description = "With --off, also remove a pin that may keep the only copy of records.")
        private boolean acceptLoss;

        @Option(names = "--json", description = "Print JSON.")
        private boolean json;
    }

    @Command(
            name = "delete",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Delete the whole backup of a cluster that no longer writes.",
                "It refuses a cluster that has written in the last four intervals or the last minute, and one whose objects a pin or another cluster needs.",
                "For a recovered cluster, it also removes the pin that keeps its inherited records.",
                "After an interruption, run the same command again."
            },
            footer = {"  kagami bucket delete CLUSTER --config server.properties"})
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class DeleteHelp extends Offline {
        @Parameters(paramLabel = "CLUSTER", description = "Its whole name, as list shows it.")
        private String name;

        @Option(names = "--yes", description = "Skip the prompt. Required without a terminal.")
        private boolean yes;

        @Option(
                names = "--accept-loss",
                description = "Delete the backup although it may have the only copy of records.")
        private boolean acceptLoss;

        @Option(names = "--json", description = "Print JSON.")
        private boolean json;
    }

    @Command(
            name = "recover",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {
                "Recover a point into the empty directories of a new cluster.",
                "--config describes its one node, which others can join later. Records and groups keep their offsets. The cluster starts"
                        + " frozen: it mirrors, deletes and uploads nothing, but can fail over and push.",
                "Large logs stay in the bucket under a pin; with read-only keys, they are downloaded. After an interruption, run the same command again."
            },
            footer = {
                "  kagami bucket recover --config new.properties --key-file mirror-secrets.key",
                "  kagami bucket recover --config new.properties --at 14:30 --topics orders"
            })
    @SuppressWarnings("UnusedVariable") // the fields are there for the help text
    static final class Recover extends Offline {
        @Option(names = "--at", paramLabel = "WHEN", description = AT)
        private String at;

        @Option(
                names = "--topics",
                paramLabel = "PATTERNS",
                description = "Names or regular expressions, separated by commas (default: all).")
        private List<String> topics;

        @Option(
                names = "--key-file",
                paramLabel = "FILE",
                description = "The original's mirror.secrets.key.file, unless the new node has it already.")
        private Path keyFile;

        @Option(
                names = "--without-secrets",
                description = "Recover without that file, and list the passwords that must be set again.")
        private boolean withoutSecrets;

        @Option(
                names = "--accept-loss",
                description =
                        "Take what exists of incomplete, damaged or lost partitions, and record them in the ledger.")
        private boolean acceptLoss;

        @Option(
                names = "--take-over",
                description = "Start as the standby instead of frozen. Mirroring and retention then resume.")
        private boolean takeOver;

        @Option(
                names = "--download",
                description = "Download and verify all records first, so that the new node does not need the bucket.")
        private boolean download;

        @Option(names = "--dry-run", description = "Show the point and its size, and change nothing.")
        private boolean dryRun;
    }
}
