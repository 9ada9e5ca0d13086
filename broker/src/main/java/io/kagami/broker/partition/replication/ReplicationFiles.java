package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.disk.CheckedText;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Two hints for the next start, in the metadata directory. Neither is synced, because losing one is safe: without the watermarks, consumers
 * wait until the ISR has confirmed them, and without the epoch, the shutdown counts as unclean. Thread-safe; blocks on the disk.
 */
public final class ReplicationFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicationFiles.class);
    private static final String WATERMARKS = "high-watermarks";
    private static final String CLEAN_EPOCH = "clean-shutdown-epoch";

    private record Entry(PartitionId id, Watermarks watermarks) {}

    private final Path directory;
    /** In the order of the replicas, which changes only when one is added or removed. */
    private List<Entry> written = List.of();

    /** -1 until this process has written the file. */
    private long writtenIndex = -1;

    public ReplicationFiles(Path directory) {
        this.directory = directory;
    }

    /** The broker epoch in which the node last shut down cleanly, or -1. */
    public long cleanEpoch() {
        return read(CLEAN_EPOCH, lines -> Long.parseLong(lines.get(0)), -1L);
    }

    /** To be called after all logs are flushed and closed. */
    public void markCleanShutdown(long brokerEpoch) throws IOException {
        write(CLEAN_EPOCH, brokerEpoch + "\n");
    }

    /** Leaves out those that were stored before their topic was created: a mirror re-creates a topic with the same id. */
    public Map<PartitionId, Watermarks> watermarks(ClusterImage image) {
        return read(WATERMARKS, lines -> parseWatermarks(lines, image), Map.of());
    }

    private static Map<PartitionId, Watermarks> parseWatermarks(List<String> lines, ClusterImage image) {
        Map<PartitionId, Watermarks> all = new HashMap<>();
        for (String line : lines) {
            String[] fields = line.split(" ");
            Uuid topicId = Uuid.fromString(fields[0]);
            long index = fields.length > 4 ? Long.parseLong(fields[4]) : Long.MAX_VALUE;
            if (image.topic(topicId)
                    .filter(topic -> topic.incarnation() > index)
                    .isPresent()) {
                continue;
            }
            all.put(
                    new PartitionId(topicId, Integer.parseInt(fields[1])),
                    new Watermarks(Long.parseLong(fields[2]), Long.parseLong(fields[3])));
        }
        return all;
    }

    /**
     * Stores the watermarks, if they have changed. The entry of a sole or an offline replica is 0, and only shows that its log may have records.
     *
     * @param index of an image that the replicas had followed before they were listed
     */
    public synchronized void checkpoint(long index, Collection<Replica> replicas) throws IOException {
        List<Entry> now = new ArrayList<>(replicas.size());
        for (Replica replica : replicas) {
            boolean offline = replica.mode() == Mode.OFFLINE;
            if (!offline && replica.role().image().replicas().size() > 1) {
                now.add(new Entry(replica.id(), replica.watermarks(replica.view())));
            } else if (offline || replica.view().endOffset() > 0) {
                now.add(new Entry(replica.id(), Watermarks.ZERO));
            }
        }
        if (!now.equals(written) || (writtenIndex < 0 && Files.exists(directory.resolve(WATERMARKS)))) {
            write(WATERMARKS, text(now, index));
            written = now;
            writtenIndex = index;
        }
    }

    /** The epoch of the last shutdown is not checked, because it is obsolete once the node has registered. */
    public synchronized void scrub(FileCheck check) {
        if (writtenIndex >= 0) {
            String text = text(written, writtenIndex);
            check.verify(
                    new FileDisk(),
                    directory.resolve(WATERMARKS),
                    CheckedText.of(text),
                    text::equals,
                    () -> write(WATERMARKS, text));
        }
    }

    private static String text(List<Entry> entries, long index) {
        return entries.stream()
                .map(each -> each.id().topicId() + " " + each.id().partition() + " "
                        + each.watermarks().high() + " " + each.watermarks().lastStable() + " " + index + "\n")
                .collect(Collectors.joining());
    }

    private <T> T read(String name, Function<List<String>, T> parser, T absent) {
        Path file = directory.resolve(name);
        try {
            if (!Files.exists(file)) {
                return absent;
            }
            String text = CheckedText.verify(Files.readString(file))
                    .orElseThrow(() -> new IOException("its checksum is wrong"));
            return parser.apply(text.lines().toList());
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            LOG.warn("Ignoring {}, which cannot be read: {}", file, e.toString());
            return absent;
        }
    }

    private void write(String name, String text) throws IOException {
        Path temporary = Files.writeString(directory.resolve(name + ".tmp"), CheckedText.of(text));
        Files.move(
                temporary,
                directory.resolve(name),
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
    }
}
