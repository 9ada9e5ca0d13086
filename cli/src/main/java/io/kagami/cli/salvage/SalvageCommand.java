package io.kagami.cli.salvage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.file.FileReason;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.records.RecordView;
import io.kagami.protocol.status.KeptId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami salvage}: looks into kept ranges, and into salvage files, for which it needs no broker. */
@Command(
        name = "salvage",
        mixinStandardHelpOptions = true,
        description = "List, read and produce the records of kept ranges and salvage files.",
        footer = {"  kagami salvage list", "  kagami salvage produce kept-3f9c01ab27de-500-540 --topic recovered --yes"
        })
public final class SalvageCommand {
    private static final int INFLATED_BYTES_MAX = 256 << 20;

    private final Screen screen;

    private final Clusters clusters;

    public SalvageCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Command(
            name = "list",
            mixinStandardHelpOptions = true,
            description = "List the cluster's kept ranges, or with --dir salvage files. Exits 1 if one is corrupt.",
            footer = {"  kagami salvage list --topic orders", "  kagami salvage list --dir data"})
    int list(
            @Option(names = "--topic", paramLabel = "NAME", description = "List only what came from this topic.")
                    String topic,
            @Option(
                            names = "--dir",
                            paramLabel = "DIR",
                            description = "The broker's log directory, or its salvage subdirectory.")
                    Path dir,
            @Option(names = "--json", description = "Print JSON.") boolean json,
            @Mixin ConnectionOptions connection) {
        Predicate<String> topics = name -> topic == null || topic.equals(name);
        if (dir != null) {
            return listFiles(dir, topics, json);
        }
        try (Wire wire = connection.connect(clusters)) {
            new RangeList(new KeptRanges(wire)
                            .all().stream()
                                    .filter(range -> topics.test(range.topic()))
                                    .toList())
                    .print(screen, json);
        }
        return ExitCode.DONE;
    }

    private int listFiles(Path dir, Predicate<String> topics, boolean json) {
        Path salvage = Files.isDirectory(dir.resolve("salvage")) ? dir.resolve("salvage") : dir;
        List<Summary> summaries = files(salvage).stream()
                .map(this::summarize)
                .filter(summary -> topics.test(summary.topic()))
                .toList();
        if (json) {
            screen.out()
                    .println(Json.write(summaries.stream().map(Summary::json).toList()));
        } else if (summaries.isEmpty()) {
            screen.err()
                    .println("No salvage files in " + salvage
                            + ". Without --dir, this command lists the cluster's kept ranges.");
        } else {
            Table table = new Table("TOPIC", "PARTITION", "FIRST", "LAST", "BATCHES", "BYTES", "WHOLE", "FILE");
            summaries.forEach(summary -> summary.addTo(table));
            table.lines().forEach(screen.out()::println);
            for (Summary summary : summaries) {
                summary.pinned()
                        .ifPresent(range -> screen.out()
                                .println("The pin " + range.pin() + " keeps offsets " + range.fromOffset() + " to "
                                        + (range.toOffset() - 1) + " of " + summary.file()
                                        + " in the bucket. They were not checked."));
            }
        }
        return summaries.stream().allMatch(Summary::whole) ? ExitCode.DONE : ExitCode.FAILED;
    }

    /** The readable part of one file. An unknown partition or offset is -1. */
    private record Summary(
            String topic,
            int partition,
            long firstOffset,
            long lastOffset,
            long batches,
            long bytes,
            boolean whole,
            Path file,
            Optional<PinnedRange> pinned) {
        void addTo(Table table) {
            table.row(
                    topic,
                    partition < 0 ? "?" : partition,
                    firstOffset < 0 ? "-" : firstOffset,
                    lastOffset < 0 ? "-" : lastOffset,
                    pinned.isPresent() ? "?" : batches,
                    bytes,
                    whole ? "yes" : "NO",
                    file);
        }

        FileJson json() {
            return new FileJson(
                    topic,
                    Json.known(partition),
                    Json.known(firstOffset),
                    Json.known(lastOffset),
                    batches,
                    bytes,
                    whole,
                    file,
                    pinned.map(PinnedRange::pin).orElse(null));
        }

        private record FileJson(
                String topic,
                Long partition,
                Long firstOffset,
                Long lastOffset,
                long batches,
                long bytes,
                boolean whole,
                Path file,
                @IfSet String pin) {}
    }

    private static List<Path> files(Path salvage) {
        try (Stream<Path> found = Files.walk(salvage, 2)) {
            return found.filter(file -> file.toString().endsWith(".batches"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new Refused("Cannot list " + salvage + ": " + FileReason.of(e), e);
        }
    }

    private Summary summarize(Path file) {
        long[] seen = {-1, -1, 0, 0};
        List<PinnedRange> pinned = new ArrayList<>();
        String damage = null;
        try {
            SalvagedBatches.read(
                    file,
                    range -> {
                        pinned.add(range);
                        seen[0] = range.fromOffset();
                        seen[1] = range.toOffset() - 1;
                        seen[3] = range.sizeInBytes();
                    },
                    batch -> {
                        seen[0] = seen[2] == 0 && pinned.isEmpty() ? batch.baseOffset() : seen[0];
                        seen[1] = batch.lastOffset();
                        seen[2]++;
                        seen[3] += batch.sizeInBytes();
                    });
        } catch (Refused e) {
            damage = e.getMessage();
        }
        String log = String.valueOf(file.toAbsolutePath().getParent().getFileName());
        int dash = log.matches(".*-\\d{1,9}") ? log.lastIndexOf('-') : -1;
        if (damage != null) {
            screen.printError("kagami: " + damage);
        }
        return new Summary(
                dash < 0 ? log : log.substring(0, dash),
                dash < 0 ? -1 : Integer.parseInt(log.substring(dash + 1)),
                seen[0],
                seen[1],
                seen[2],
                seen[3],
                damage == null,
                file,
                pinned.stream().findFirst());
    }

    @Command(
            name = "read",
            mixinStandardHelpOptions = true,
            description = "Print the records of a kept range or a salvage file, except control records.",
            footer = {"  kagami salvage read kept-3f9c01ab27de-500-540 --json"})
    int read(
            @Parameters(paramLabel = "ID|FILE", description = "As shown by 'kagami salvage list'.") Path file,
            @Mixin OffsetOptions range,
            @Option(names = "--base64", description = "Print keys, values and header values in base64.") boolean base64,
            @Option(names = SalvageReader.OPTION, paramLabel = "FILE", description = SalvageReader.OPTION_HELP)
                    Path serverFile,
            @Option(names = "--json", description = "Print one JSON object per record.") boolean json,
            @Mixin ConnectionOptions connection) {
        range.validate(1);
        KeptId id = KeptId.parse(file.toString()).orElse(null);
        if (id == null) {
            ImportedFiles.requirePresent(file, () -> connection.connect(clusters));
            print(new FileBatches(new SalvageReader(serverFile, screen), file), range, range::includes, base64, json);
            return ExitCode.DONE;
        }
        try (Wire wire = connection.connect(clusters, KeptRanges.REQUEST_TIME)) {
            print(
                    new KeptRanges(wire).open(List.of(id), screen::printError).getFirst(),
                    range,
                    offset -> range.includes(offset) && id.fromOffset() <= offset && offset < id.toOffset(),
                    base64,
                    json);
        }
        return ExitCode.DONE;
    }

    /** It avoids {@code println}, which makes a system call for each record. */
    private void print(SavedBatches source, OffsetOptions range, LongPredicate offsets, boolean base64, boolean json) {
        source.read(range, batch -> {
            if (!batch.control()) {
                try {
                    batch.forEach(INFLATED_BYTES_MAX, each -> {
                        if (offsets.test(each.offset())) {
                            screen.out()
                                    .append(json ? json(each, base64) : line(each, base64))
                                    .append('\n');
                        }
                    });
                } catch (MalformedRecords e) {
                    throw new Refused(source + " is corrupt: " + e.getMessage(), e);
                }
            }
        });
        screen.out().flush();
    }

    private static String json(RecordView each, boolean base64) {
        List<HeaderJson> headers = new ArrayList<>();
        each.headers().forEach(header -> headers.add(new HeaderJson(header.key(), text(header.value(), base64))));
        return Json.write(new RecordJson(
                each.offset(), each.timestamp(), text(each.key(), base64), text(each.value(), base64), headers));
    }

    private record RecordJson(long offset, long timestamp, String key, String value, List<HeaderJson> headers) {}

    private record HeaderJson(String key, String value) {}

    private static String line(RecordView each, boolean base64) {
        StringJoiner line = new StringJoiner("\t")
                .add(Long.toString(each.offset()))
                .add(Long.toString(each.timestamp()))
                .add(field(each.key(), base64))
                .add(field(each.value(), base64));
        each.headers().forEach(header -> line.add(escaped(header.key()) + "=" + field(header.value(), base64)));
        return line.toString();
    }

    private static String field(ByteBuffer bytes, boolean base64) {
        if (bytes == null) {
            return "null";
        }
        return base64 ? text(bytes, true) : escaped(text(bytes, false));
    }

    /** Null for null. */
    private static String text(ByteBuffer bytes, boolean base64) {
        if (bytes == null) {
            return null;
        }
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        return base64 ? Base64.getEncoder().encodeToString(copy) : new String(copy, StandardCharsets.UTF_8);
    }

    /** Control characters must not reach a terminal, nor tabs and line ends be taken for those between fields and records. */
    private static String escaped(String text) {
        return TerminalText.escape(text.replace("\\", "\\\\"));
    }
}
