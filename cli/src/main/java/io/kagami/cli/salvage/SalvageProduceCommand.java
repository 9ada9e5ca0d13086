package io.kagami.cli.salvage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.salvage.MissingRecords.Skip;
import io.kagami.cli.view.Bar;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.cli.wire.PartitionWriter;
import io.kagami.cli.wire.PartitionWriter.NotStored;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordHeader;
import io.kagami.protocol.records.RecordView;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.ListedRange;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kagami salvage produce}: writes what was kept of cut records to a topic again. */
@Command(
        name = "produce",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        customSynopsis = "kagami salvage produce ID|FILE... --topic=NAME [OPTIONS]",
        description = {
            "Produce kept records to a topic on any Kafka cluster.",
            "Keys, values, headers and timestamps are preserved. Control records and "
                    + "records of aborted or open transactions are skipped, as are those that the topic has at their original offsets, or from an earlier run."
        },
        footer = {
            "  # Preview, then produce",
            "  kagami salvage produce kept-3f9c01ab27de-500-540 --topic recovered",
            "  kagami salvage produce kept-3f9c01ab27de-500-540 --topic recovered --yes"
        })
public final class SalvageProduceCommand implements Callable<Integer> {
    static final String TRANSACTIONS = "--transactions";
    static final String CLUSTER_ID = "--cluster-id";
    private static final String KEPT_ON = "--kept-on";

    /** What becomes of the records of committed transactions. */
    enum Transactions {
        SKIP,
        APPEND;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /** Together with the header below what topics take by default. */
    private static final int BATCH_BYTES_MAX = 900 * 1024;

    private static final int BATCH_RECORDS_MAX = 10_000;
    private static final int BAR_WIDTH = 30;

    @Parameters(paramLabel = "ID|FILE", arity = "1..*", description = "Kept ranges or salvage files, in this order.")
    private List<Path> arguments;

    @Option(names = "--topic", required = true, paramLabel = "NAME", description = "An existing topic to produce to.")
    private String topic;

    @Option(names = "--partition", paramLabel = "N", description = "Target partition (default: the original one).")
    private Integer partition;

    @Mixin
    private OffsetOptions range;

    @Option(
            names = TRANSACTIONS,
            paramLabel = "ACTION",
            description =
                    "Whether to 'skip' or 'append' committed transactions. Required if applications may have computed them again.")
    private Transactions transactions;

    @Option(
            names = SchemaConflicts.OPTION,
            description =
                    "Leave out a schema registry's records whose IDs or versions the topic uses for other schemas.")
    private boolean skipsSchemaConflicts;

    @Option(names = CLUSTER_ID, paramLabel = "ID", description = "Refuse to produce to any other cluster.")
    private String clusterId;

    @Option(
            names = KEPT_ON,
            paramLabel = "HOST:PORT",
            split = ",",
            description = "The cluster that keeps the ranges, if it is another one.")
    private List<String> keptOn;

    @Option(names = KEPT_ON + "-config", paramLabel = "FILE", description = "Client properties for that cluster.")
    private Path keptOnConfig;

    @Option(names = SalvageReader.OPTION, paramLabel = "FILE", description = SalvageReader.OPTION_HELP)
    private Path serverFile;

    @Option(names = "--yes", description = "Produce the records (default: dry run).")
    private boolean yes;

    @Option(names = "--json", description = "Print JSON, one object per ID or file.")
    private boolean json;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;
    private SchemaConflicts conflicts;

    /** By the topic and the partition that the ranges came from. */
    private Map<List<?>, Journals> rangeJournals;

    public SalvageProduceCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    private record Job(SalvagedRecords records, int partition) {}

    @Override
    public Integer call() {
        range.validate(arguments.size());
        conflicts = new SchemaConflicts();
        rangeJournals = new HashMap<>();
        List<KeptId> ids = arguments.stream()
                .flatMap(each -> KeptId.parse(each.toString()).stream())
                .toList();
        // Their journals are in different places, so neither would know the other's records.
        require(ids.isEmpty() || ids.size() == arguments.size(), "Give either IDs or files, not both");
        require(keptOn != null || keptOnConfig == null, KEPT_ON + "-config needs " + KEPT_ON);
        if (ids.isEmpty()) {
            arguments.forEach(file -> ImportedFiles.requirePresent(file, this::connectToKeeper));
            return produce(arguments.stream()
                    .map(file -> new FileBatches(new SalvageReader(serverFile, screen), file))
                    .toList());
        }
        try (Wire keeper = connectToKeeper()) {
            return produce(new KeptRanges(keeper).open(ids, screen::printError));
        }
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }

    private Wire connectToKeeper() {
        return keptOn == null
                ? connection.connect(clusters, KeptRanges.REQUEST_TIME)
                : connection.connectOther(clusters, KEPT_ON, keptOn, keptOnConfig, KeptRanges.REQUEST_TIME);
    }

    private int produce(List<? extends SavedBatches> sources) {
        List<Job> jobs = sources.stream()
                .map(source ->
                        new Job(SalvagedRecords.of(source, range), partition == null ? partitionOf(source) : partition))
                .toList();
        try (Wire wire = connection.connect(clusters)) {
            ClusterMetadata metadata = wire.metadata(List.of(topic));
            if (clusterId != null && !clusterId.equals(metadata.clusterId())) {
                throw new Refused("The records are for cluster " + clusterId + ", but " + wire.address()
                        + " belongs to cluster " + metadata.clusterId()
                        + ". Select the right one with --bootstrap-server.");
            }
            check(wire, metadata.topics().get(topic), jobs);
            if (!json) {
                jobs.forEach(this::tell);
            }
            List<Writing> writings =
                    jobs.stream().map(job -> new Writing(wire, metadata, job)).toList();
            try {
                requireChoice(wire, writings);
                checkSchemas(writings);
                writings.forEach(Writing::run);
                if (!yes) {
                    screen.err().println("Nothing was written. Run again with --yes to produce the records.");
                }
            } finally {
                // After a failure, too, a script needs to know how much was written.
                if (json) {
                    screen.out()
                            .println(Json.write(
                                    writings.stream().map(Writing::report).toList()));
                }
            }
        }
        return ExitCode.DONE;
    }

    /** Appending a transaction that was computed again repeats it, and skipping any other loses it. Only the operator knows which it is. */
    private void requireChoice(Wire wire, List<Writing> writings) {
        List<Writing> doubtful = writings.stream()
                .filter(each -> each.toOrigin && each.job.records().transactional() > 0)
                .toList();
        if (transactions != null || doubtful.isEmpty()) {
            return;
        }
        Recomputation recomputation = Recomputation.of(wire, topic, screen::printError);
        long records = doubtful.stream()
                .mapToLong(each -> each.countMissing(recomputation))
                .sum();
        if (records > 0) {
            throw new Refused("Nothing was written, because applications may have computed "
                    + Numbers.of(records, "record") + " of transactions again. Add "
                    + TRANSACTIONS + "=skip if these were computed from other topics, even if an application reads "
                    + topic + " in turn. Add " + TRANSACTIONS + "=append if their producer will not send them again.");
        }
    }

    /** A registry would serve another schema for an ID or a version that applications already use. */
    private void checkSchemas(List<Writing> writings) {
        if (writings.stream().noneMatch(each -> each.job.records().hasSchemas())) {
            return;
        }
        try {
            writings.forEach(Writing::findConflicts);
        } catch (LeaderReader.Denied e) {
            throw new Refused(
                    "Nothing was written, because the schemas cannot be compared with those of " + topic + ". "
                            + e.getMessage(),
                    e);
        }
        if (conflicts.isEmpty()) {
            return;
        }
        conflicts.lines(topic).forEach(screen::printError);
        if (!skipsSchemaConflicts) {
            throw new Refused(
                    "Nothing was written. To produce only the other records, add " + SchemaConflicts.OPTION + ".");
        }
    }

    private int partitionOf(SavedBatches source) {
        require(
                source.partition().isPresent(),
                "Cannot derive the partition from the directory of " + source + ": specify --partition N");
        return source.partition().orElseThrow();
    }

    private Journals journalsOf(SavedBatches source, JournalNames names) {
        Path home = Path.of(System.getProperty("user.home"));
        return switch (source) {
            case FileBatches file -> new FileJournals(file.file(), names, home, screen::printError);
            case RangeBatches(KeptRanges keeper, ListedRange kept, KeptId _) ->
                rangeJournals.computeIfAbsent(
                        List.of(kept.topic(), kept.partition()),
                        origin -> new RangeJournals(keeper.wire(), kept, topic, names, home, screen::printError));
        };
    }

    private void check(Wire wire, ClusterMetadata.Topic known, List<Job> jobs) {
        if (known == null) {
            throw new Refused("There is no topic " + topic + " at " + wire.address());
        }
        wire.check(known.errorCode(), null, "Topic " + topic);
        int count = known.partitions().size();
        for (Job job : jobs) {
            if (job.partition() < 0 || job.partition() >= count) {
                throw new Refused("Topic " + topic + " has " + Numbers.of(count, "partition") + " at " + wire.address()
                        + ", so " + job.records().source() + " cannot be produced to partition " + job.partition()
                        + ": choose one with --partition");
            }
        }
    }

    private void tell(Job job) {
        SalvagedRecords records = job.records();
        StringBuilder text = new StringBuilder()
                .append(records.source())
                .append(": ")
                .append(Numbers.of(records.count(), "record"))
                .append(" for ")
                .append(topic)
                .append('-')
                .append(job.partition());
        if (records.firstOffset() >= 0) {
            text.append(", from offsets ")
                    .append(records.firstOffset())
                    .append(" to ")
                    .append(records.lastOffset())
                    .append(", timestamps ")
                    .append(Instant.ofEpochMilli(records.firstMs()))
                    .append(" to ")
                    .append(Instant.ofEpochMilli(records.lastMs()));
        }
        screen.out().println(text);
        if (records.transactional() > 0) {
            screen.out()
                    .println("  including " + Numbers.of(records.transactional(), "record")
                            + " of committed transactions");
        }
        List<String> left = new ArrayList<>();
        leftOut(left, records.controls(), "control record", "");
        leftOut(left, records.aborted(), "record", " of aborted transactions");
        leftOut(left, records.unfinished(), "record", " of open transactions");
        leftOut(
                left,
                records.outside(),
                "record",
                " outside the salvaged range" + (range.isLimited() ? " or the selected offsets" : ""));
        if (!left.isEmpty()) {
            screen.out().println("  skipped: " + String.join(", ", left));
        }
    }

    private static void leftOut(List<String> texts, long count, String noun, String which) {
        if (count > 0) {
            texts.add(Numbers.of(count, noun) + which);
        }
    }

    /** One range or file on its way. */
    private final class Writing {
        private final Job job;
        private final PartitionWriter writer;
        private final LeaderReader reader;
        private final Journals journals;

        /** False if the records are from another topic, as when they are produced for a review. */
        private final boolean toOrigin;

        private final LivePanel panel = new LivePanel(screen);
        private final List<RecordView> batch = new ArrayList<>();
        private Codec codec = Codec.NONE;
        private long batchBytes;
        private long written;
        private MissingRecords missing = MissingRecords.all();

        Writing(Wire wire, ClusterMetadata metadata, Job job) {
            ClusterMetadata.Topic known = metadata.topics().get(topic);
            this.job = job;
            this.writer = new PartitionWriter(wire, topic, job.partition(), PATIENCE);
            this.reader = new LeaderReader(
                    wire,
                    known,
                    known.partitions().stream()
                            .filter(each -> each.partition() == job.partition())
                            .findAny()
                            .orElseThrow(),
                    screen::printError);

            this.journals = journalsOf(
                    job.records().source(),
                    new JournalNames(metadata.clusterId() + "/" + known.topicId(), writer.toString()));
            this.toOrigin = job.records().source().isFrom(known);
        }

        private MissingRecords select(ProduceJournal journal) {
            journal.load(journals, this::outcomeOf, new CopiedWrites(reader));
            return new MissingRecords(
                    journal.produced(),
                    toOrigin
                            ? new PresentRecords(reader, journal.producers(), screen::printError)::contains
                            : record -> false,
                    transactions == Transactions.SKIP,
                    record -> conflicts.contains(job.records().source(), record));
        }

        void findConflicts() {
            try (ProduceJournal journal = new ProduceJournal(journals, false)) {
                MissingRecords selected = select(journal);
                job.records().forEach((from, record) -> {
                    if (selected.test(from, record)) {
                        conflicts.check(job.partition(), reader, job.records().source(), record);
                    }
                });
            }
        }

        long countMissing(Recomputation recomputation) {
            long startOffset = reader.startOffset();
            long[] count = new long[1];
            try (ProduceJournal journal = new ProduceJournal(journals, false)) {
                MissingRecords selected = select(journal);
                job.records().forEach((from, record) -> {
                    if (recomputation.concerns(from, startOffset) && selected.test(from, record)) {
                        count[0]++;
                    }
                });
            }
            return count[0];
        }

        private void printSkipped(Skip reason, String which) {
            if (missing.skipped(reason) > 0 && !json) {
                screen.out().println("Skipped " + Numbers.of(missing.skipped(reason), "record") + which + ".");
            }
        }

        void run() {
            if (job.records().isBackup()) {
                screen.printError("Warning: skipped " + job.records().source()
                        + ", which is a second copy of records that an earlier command has saved."
                        + " Produce what the ledger's TAIL_SALVAGED and TARGET_SALVAGED entries name instead."
                        + (job.records().source() instanceof FileBatches
                                ? " If one of their files was lost before that, give this file its name."
                                : ""));
                return;
            }
            try (ProduceJournal journal = new ProduceJournal(journals, yes)) {
                missing = select(journal);
                job.records().forEach((from, record) -> {
                    if (missing.test(from, record) && yes) {
                        add(record, from.codec(), journal);
                    }
                });
                flush(journal);
            } finally {
                panel.erase();
            }
            printSkipped(Skip.PRODUCED_EARLIER, " that " + writer + " has already received, according to " + journals);
            printSkipped(Skip.AT_ORIGINAL_OFFSET, " that " + writer + " has at the original offsets");
            printSkipped(
                    Skip.TRANSACTION,
                    " of transactions. If no application computes them again, repeat the command with " + TRANSACTIONS
                            + "=append");
            printSkipped(Skip.SCHEMA_CONFLICT, " of conflicting schemas");
            if (yes) {
                printResult();
            } else if (missing.skipped() > 0 && !json) {
                screen.out()
                        .println("That leaves " + Numbers.of(job.records().count() - missing.skipped(), "record")
                                + " to write.");
            }
        }

        private int outcomeOf(PartitionWriter.Position position, int count, Duration timeLeft) {
            try {
                return new InterruptedWrite(reader, position, count).stored(timeLeft, screen::printError);
            } catch (Refused e) {
                throw new Refused(
                        "Cannot find out whether " + writer + " has the last write of an interrupted run. "
                                + e.getMessage() + " Repeat the command when that is resolved.",
                        e);
            }
        }

        private void add(RecordView record, Codec original, ProduceJournal journal) {
            long size = size(record);
            if (batchBytes + size > BATCH_BYTES_MAX || batch.size() == BATCH_RECORDS_MAX || codec != original) {
                flush(journal);
            }
            codec = original;
            batchBytes += size;
            batch.add(record);
        }

        private void printResult() {
            String where =
                    written == 0 ? "" : " at offsets " + writer.firstOffset() + " to " + (writer.endOffset() - 1);
            if (!json) {
                screen.out().println("Wrote " + Numbers.of(written, "record") + " to " + writer + where + ".");
            }
            if (writer.timesReplaced()) {
                screen.err()
                        .println(
                                "Warning: " + topic
                                        + " has message.timestamp.type=LogAppendTime, so the broker replaced the original timestamps.");
            }
        }

        ProducedJson report() {
            return new ProducedJson(
                    job.records().source().toString(),
                    topic,
                    job.partition(),
                    job.records().count(),
                    job.records().controls(),
                    job.records().aborted(),
                    job.records().unfinished(),
                    job.records().transactional(),
                    missing.skipped(Skip.PRODUCED_EARLIER),
                    missing.skipped(Skip.AT_ORIGINAL_OFFSET),
                    missing.skipped(Skip.TRANSACTION),
                    conflicts.count(job.records().source()),
                    job.records().isBackup(),
                    !yes,
                    written,
                    Json.known(written == 0 ? -1 : writer.firstOffset()),
                    Json.known(written == 0 ? -1 : writer.endOffset() - 1));
        }

        private record ProducedJson(
                String file,
                String topic,
                int partition,
                long records,
                long controlRecords,
                long abortedRecords,
                long unfinishedRecords,
                long transactionalRecords,
                long alreadyWritten,
                long alreadyPresent,
                long skippedTransactional,
                long schemaConflicts,
                boolean tailBackup,
                boolean dryRun,
                long written,
                Long firstOffset,
                Long lastOffset) {}

        private void flush(ProduceJournal journal) {
            if (batch.isEmpty()) {
                return;
            }
            PartitionWriter.Position position = writer.next(reader::highWatermark);
            journals.beforeWrite(writer);
            journal.begin(position, batch);
            journals.confirmWrite();
            try {
                writer.write(batch, codec);
            } catch (NotStored e) {
                if (!e.unknown()) {
                    journal.end(e.index());
                }
                written += e.index();
                throw explained(e);
            }
            written += batch.size();
            journal.end(batch.size());
            batch.clear();
            batchBytes = 0;
            double done = (double) (written + missing.skipped()) / job.records().count();
            panel.draw(List.of(Bar.of(done, BAR_WIDTH, screen.unicode()) + " " + Numbers.count(written) + " records to "
                    + writer));
        }

        /** With the records' original offsets. */
        private Refused explained(NotStored e) {
            long next = batch.get(e.index()).offset();
            String culprit = e.culprit() < 0
                    ? ""
                    : " The broker rejected the record at salvaged offset "
                            + batch.get(e.culprit()).offset() + ".";
            return new Refused(
                    e.getMessage() + "." + culprit + " " + Numbers.of(written, "record") + " of "
                            + job.records().source()
                            + " were written; repeat the command, or resume with --from-offset "
                            + next + ".",
                    e);
        }
    }

    /** About what it takes in a batch. */
    private static long size(RecordView record) {
        long size = 20L + size(record.key()) + size(record.value());
        for (RecordHeader header : record.headers()) {
            size += 8L + header.key().length() * 3L + size(header.value());
        }
        return size;
    }

    private static int size(ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }
}
