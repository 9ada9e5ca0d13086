package io.kagami.protocol.command;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options with which every subcommand of {@code kagami bucket} finds its bucket, and those subcommands. An absent option is null. */
public class BucketOptions extends LauncherCommand {
    private static final String AT =
            "A time, a pin or the key of a point (default: the newest point). Times look like 2027-01-01T14:30Z,"
                    + " '2027-01-01 14:30', 14:30, 'yesterday 14:30 UTC', '2h ago' or epoch milliseconds. Without a zone, this machine's applies."
                    + " A later point is never chosen.";

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Properties file of a node. Its bucket.* keys are the defaults of the next options.")
    public String config;

    @Option(names = "--override", paramLabel = "KEY=VALUE", description = "Replace a key of that file.")
    public List<String> overrides = new ArrayList<>();

    @Option(names = "--url", paramLabel = "URL", description = "s3://BUCKET[/PREFIX] or file:/DIRECTORY.")
    public String url;

    @Option(names = "--endpoint", paramLabel = "URL", description = "The server, unless it is Amazon S3.")
    public String endpoint;

    @Option(names = "--region", paramLabel = "NAME", description = "The bucket's region.")
    public String region;

    @Option(names = "--path-style", paramLabel = "MODE", description = "true, false or auto, as bucket.path.style.")
    public String pathStyle;

    @Option(
            names = "--credentials",
            paramLabel = "FILE",
            description = "An AWS credentials file, or chain for the SDK's default providers.")
    public String credentials;

    @Option(
            names = "--encryption",
            paramLabel = "NAME",
            description = "AES256, aws:kms or aws:kms:dsse, if the bucket requires that of writes.")
    public String encryption;

    @Option(names = "--kms-key-id", paramLabel = "ID", description = "The KMS key for writes. It implies aws:kms.")
    public String kmsKeyId;

    @Option(
            names = "--cluster",
            paramLabel = "ID",
            description = "One of several clusters in the bucket; its first characters suffice.")
    public String cluster;

    @Option(
            names = "--versions",
            description = "Read the oldest version of each object in a versioned bucket, also behind delete markers.")
    public boolean versions;

    @Command(
            name = "list",
            mixinStandardHelpOptions = true,
            sortOptions = false,
            description = {"Show each cluster with the periods of its points, and its pins."},
            footer = {
                "  kagami bucket list --config server.properties",
                "  kagami bucket list --url file:/mnt/backup --all"
            })
    public static class Listing extends BucketOptions {
        @Option(names = "--all", description = "Show every point with its key.")
        public boolean all;

        @Option(names = "--json", description = "Print JSON.")
        public boolean json;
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
    public static class Verify extends BucketOptions {
        @Option(
                names = "--at",
                paramLabel = "WHEN",
                description = "Only one point: latest, a time, a pin or a key, as for recover (default: all points).")
        public String at;

        @Option(names = "--json", description = "Print JSON.")
        public boolean json;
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
    public static class Pin extends BucketOptions {
        @Parameters(paramLabel = "NAME", description = "Letters, digits, dots, dashes and underscores.")
        public String name;

        @Option(names = "--at", paramLabel = "WHEN", description = AT)
        public String at;

        @Option(names = "--off", description = "Remove the pin.")
        public boolean off;

        @Option(
                names = "--accept-loss",
                description = "With --off, also remove a pin that may keep the only copy of records.")
        public boolean acceptLoss;

        @Option(names = "--json", description = "Print JSON.")
        public boolean json;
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
    public static class Delete extends BucketOptions {
        @Parameters(paramLabel = "CLUSTER", description = "Its whole name, as list shows it.")
        public String prefix;

        @Option(names = "--yes", description = "Skip the prompt. Required without a terminal.")
        public boolean yes;

        @Option(
                names = "--accept-loss",
                description = "Delete the backup although it may have the only copy of records.")
        public boolean acceptLoss;

        @Option(names = "--json", description = "Print JSON.")
        public boolean json;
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
    public static class Recover extends BucketOptions {
        @Option(names = "--at", paramLabel = "WHEN", description = AT)
        public String at;

        @Option(
                names = "--topics",
                paramLabel = "PATTERNS",
                description = "Names or regular expressions, separated by commas (default: all).")
        public List<String> topics = new ArrayList<>();

        @Option(
                names = "--key-file",
                paramLabel = "FILE",
                description = "The original's mirror.secrets.key.file, unless the new node has it already.")
        public String keyFile;

        @Option(
                names = "--without-secrets",
                description = "Recover without that file, and list the passwords that must be set again.")
        public boolean withoutSecrets;

        @Option(names = "--in-chart", description = "Print the next steps for the Helm chart, whose Job passes this.")
        public boolean inChart;

        @Option(
                names = "--accept-loss",
                description =
                        "Take what exists of incomplete, damaged or lost partitions, and record them in the ledger.")
        public boolean acceptLoss;

        @Option(
                names = "--take-over",
                description = "Start as the standby instead of frozen. Mirroring and retention then resume.")
        public boolean takeOver;

        @Option(
                names = "--download",
                description = "Download and verify all records first, so that the new node does not need the bucket.")
        public boolean download;

        @Option(names = "--dry-run", description = "Show the point and its size, and change nothing.")
        public boolean dryRun;
    }
}
