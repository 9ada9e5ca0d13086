package io.kagami.cli.salvage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.file.FileReason;
import io.kagami.cli.view.Bar;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.cli.wire.PartitionWriter;
import io.kagami.cli.wire.PartitionWriter.NotStored;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordHeader;
import io.kagami.protocol.records.RecordView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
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
        customSynopsis = "kagami salvage produce FILE... --topic=NAME [OPTIONS]",
        description = {
            "Produce the records of backup files to a topic on any Kafka cluster.",
            "Keys, values, headers and timestamps are preserved. Control records and "
                    + "records of aborted or open transactions are skipped, as are those that an earlier run has produced."
        },
        footer = {
            "  # Preview, then produce",
            "  kagami salvage produce data/salvage/orders-0/FILE --topic recovered",
            "  kagami salvage produce data/salvage/orders-0/FILE --topic recovered --yes"
        })
public final class SalvageProduceCommand implements Callable<Integer> {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /** Together with the header below what topics take by default. */
    private static final int BATCH_BYTES_MAX = 900 * 1024;

    private static final int BATCH_RECORDS_MAX = 10_000;
    private static final int BAR_WIDTH = 30;

    @Parameters(paramLabel = "FILE", arity = "1..*", description = "Backup files, produced in the given order.")
    private List<Path> files;

    @Option(names = "--topic", required = true, paramLabel = "NAME", description = "An existing topic to produce to.")
    private String topic;

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "Target partition (default: the original partition, taken from the file's directory name).")
    private Integer partition;

    @Option(
            names = "--from-offset",
            paramLabel = "OFFSET",
            defaultValue = "0",
            description = "Resume at this offset of the backup. Requires a single FILE.")
    private long fromOffset;

    @Option(names = SalvageReader.OPTION, paramLabel = "FILE", description = SalvageReader.OPTION_HELP)
    private Path serverFile;

    @Option(names = "--yes", description = "Produce the records (default: dry run).")
    private boolean yes;

    @Option(names = "--json", description = "Print JSON, one object per file.")
    private boolean json;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;

    public SalvageProduceCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    private record Job(SalvagedRecords records, int partition) {}

    @Override
    public Integer call() {
        if (files.size() > 1 && fromOffset > 0) {
            throw new ParameterException(spec.commandLine(), "--from-offset requires a single file");
        }
        List<Job> jobs = new ArrayList<>();
        for (Path file : files) {
            jobs.add(new Job(
                    SalvagedRecords.of(new SalvageReader(serverFile, screen), file, fromOffset),
                    partition == null ? partitionOf(file) : partition));
        }
        try (Wire wire = connection.connect(clusters)) {
            ClusterMetadata metadata = wire.metadata(List.of(topic));
            check(wire, metadata.topics().get(topic), jobs);
            if (!json) {
                jobs.forEach(this::tell);
            }
            List<Writing> writings =
                    jobs.stream().map(job -> new Writing(wire, metadata, job)).toList();
            try {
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

    private int partitionOf(Path file) {
        String log = String.valueOf(file.toAbsolutePath().getParent().getFileName());
        String number = log.substring(log.lastIndexOf('-') + 1);
        if (!number.matches("\\d{1,9}")) {
            throw new ParameterException(
                    spec.commandLine(),
                    "Cannot derive the partition from the directory of " + file + ": specify --partition N");
        }
        return Integer.parseInt(number);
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
                        + ", so " + job.records().file() + " cannot be produced to partition " + job.partition()
                        + ": choose one with --partition");
            }
        }
    }

    private void tell(Job job) {
        SalvagedRecords records = job.records();
        StringBuilder text = new StringBuilder()
                .append(records.file())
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
        List<String> left = new ArrayList<>();
        leftOut(left, records.controls(), "control record", "");
        leftOut(left, records.aborted(), "record", " of aborted transactions");
        leftOut(left, records.unfinished(), "record", " of open transactions");
        leftOut(
                left,
                records.outside(),
                "record",
                " outside the salvaged range" + (fromOffset > 0 ? " or below --from-offset" : ""));
        if (!left.isEmpty()) {
            screen.out().println("  skipped: " + String.join(", ", left));
        }
    }

    private static void leftOut(List<String> texts, long count, String noun, String which) {
        if (count > 0) {
            texts.add(Numbers.of(count, noun) + which);
        }
    }

    /** One file on its way. */
    private final class Writing {
        private final Job job;
        private final PartitionWriter writer;
        private final LeaderReader reader;
        private final Path journalFile;
        private final LivePanel panel = new LivePanel(screen);
        private final List<RecordView> batch = new ArrayList<>();
        private Codec codec = Codec.NONE;
        private long batchBytes;
        private long written;
        private long repeated;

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
            String target = metadata.clusterId() + "/" + known.topicId() + "/" + writer;
            // The journal is hidden, so that DIRECTORY/* still names only salvage files.
            this.journalFile = job.records()
                    .file()
                    .toAbsolutePath()
                    .resolveSibling(".produced-" + UUID.nameUUIDFromBytes(target.getBytes(StandardCharsets.UTF_8)));
        }

        void run() {
            if (job.records().isBackup()) {
                screen.printError(
                        "Warning: skipped " + job.records().file()
                                + ", which is a second copy of records that an earlier command has saved."
                                + " Produce the ledger's TAIL_SALVAGED and TARGET_SALVAGED files instead. If one was lost before that, give this file its name.");
                return;
            }
            try (ProduceJournal journal = openJournal()) {
                journal.load(this::outcomeOf);
                Predicate<RecordView> produced = journal.produced();
                job.records().forEach((from, record) -> {
                    if (produced.test(record)) {
                        repeated++;
                    } else if (yes) {
                        add(record, from.codec(), journal);
                    }
                });
                flush(journal);
            } finally {
                panel.erase();
            }
            if (repeated > 0 && !json) {
                screen.out()
                        .println("Skipped " + Numbers.of(repeated, "record") + " that " + writer
                                + " has already received, according to " + journalFile + ".");
            }
            if (yes) {
                printResult();
            } else if (repeated > 0 && !json) {
                screen.out()
                        .println(
                                "That leaves " + Numbers.of(job.records().count() - repeated, "record") + " to write.");
            }
        }

        private ProduceJournal openJournal() {
            try {
                return yes || Files.exists(journalFile)
                        ? ProduceJournal.open(journalFile, yes)
                        : ProduceJournal.none(journalFile);
            } catch (IOException e) {
                String problem = "the journal " + journalFile + " cannot be opened: " + FileReason.of(e);
                if (Files.exists(journalFile)) {
                    throw new Refused(
                            "An earlier run has produced records, but " + problem
                                    + ". Run the command as that file's owner.",
                            e);
                }
                screen.printError(
                        "Warning: " + problem + ". A repeat of this command would produce the records again.");
                return ProduceJournal.none(journalFile);
            }
        }

        private int outcomeOf(PartitionWriter.Position position, int count) {
            try {
                return new InterruptedWrite(reader, position, count).stored(screen::printError);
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

        Map<String, Object> report() {
            Map<String, Object> map = new LinkedHashMap<>();
            map.put("file", job.records().file());
            map.put("topic", topic);
            map.put("partition", job.partition());
            map.put("records", job.records().count());
            map.put("controlRecords", job.records().controls());
            map.put("abortedRecords", job.records().aborted());
            map.put("unfinishedRecords", job.records().unfinished());
            map.put("alreadyWritten", repeated);
            map.put("tailBackup", job.records().isBackup());
            map.put("dryRun", !yes);
            map.put("written", written);
            map.put("firstOffset", Json.known(written == 0 ? -1 : writer.firstOffset()));
            map.put("lastOffset", Json.known(written == 0 ? -1 : writer.endOffset() - 1));
            return map;
        }

        private void flush(ProduceJournal journal) {
            if (batch.isEmpty()) {
                return;
            }
            journal.begin(writer.next(reader::highWatermark), batch);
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
            double done = (double) (written + repeated) / job.records().count();
            panel.draw(List.of(Bar.of(done, BAR_WIDTH, screen.unicode()) + " " + Numbers.count(written) + " records to "
                    + writer));
        }

        /** With the offsets that the records have in the file. */
        private Refused explained(NotStored e) {
            long next = batch.get(e.index()).offset();
            String culprit = e.culprit() < 0
                    ? ""
                    : " The broker rejected the record at backup offset "
                            + batch.get(e.culprit()).offset() + ".";
            String doubt = e.unknown() && !Files.exists(journalFile)
                    ? " Later records may have been written too: check the end of " + writer + " first."
                    : "";
            return new Refused(
                    e.getMessage() + "." + culprit + " " + Numbers.of(written, "record") + " of "
                            + job.records().file() + " were written; "
                            + (Files.exists(journalFile) ? "repeat the command, or " : "")
                            + "resume with --from-offset " + next + "." + doubt,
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
