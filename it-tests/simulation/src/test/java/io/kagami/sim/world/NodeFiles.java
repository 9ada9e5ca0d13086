package io.kagami.sim.world;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads a node's disks without any code of the product. It takes no simulated time. */
public final class NodeFiles {
    public static final int LENGTH_POSITION = 8;
    public static final int EPOCH_POSITION = 12;
    public static final int MAGIC_POSITION = 16;
    public static final int HEADER_BYTES = 61;

    private NodeFiles() {}

    /** A batch and its place on the disk. */
    public record Located(Path file, int position, RecordBatch batch) {
        public int endPosition() {
            return position + batch.sizeInBytes();
        }
    }

    public static List<Path> all(Node node) {
        return Stream.of(Node.DATA, Node.METADATA)
                .flatMap(root -> below(node, root).stream())
                .toList();
    }

    /** In the order of their names. */
    public static List<Path> of(Node node, TopicPartition partition, String suffix) {
        return below(node, Node.DATA + "/" + partition).stream()
                .filter(file -> file.toString().endsWith(suffix))
                .toList();
    }

    public static List<Path> below(Node node, String directory) {
        Path root = node.machine().files().getPath(directory);
        try (Stream<Path> paths = Files.exists(root) ? Files.walk(root) : Stream.empty()) {
            return paths.filter(Files::isRegularFile)
                    .sorted(Comparator.comparing(Path::toString))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The name without its numbers, such as {@code .index} or {@code log-.raft}. */
    public static String kind(Path file) {
        return file.getFileName().toString().replaceAll("[0-9]", "");
    }

    public static byte[] read(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static long size(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static List<Located> batches(Node node, TopicPartition partition) {
        return of(node, partition, ".log").stream()
                .flatMap(file -> batches(file).stream())
                .toList();
    }

    /** Up to the first batch that is incomplete or invalid. */
    public static List<Located> batches(Path segment) {
        List<Located> batches = new ArrayList<>();
        ByteBuffer bytes = ByteBuffer.wrap(read(segment));
        int position = 0;
        while (position + HEADER_BYTES <= bytes.limit()) {
            int size = EPOCH_POSITION + bytes.getInt(position + LENGTH_POSITION);
            if (size < HEADER_BYTES
                    || size > bytes.limit() - position
                    || bytes.get(position + MAGIC_POSITION) != RecordBatch.MAGIC_VALUE_V2) {
                break;
            }
            RecordBatch batch =
                    MemoryRecords.readableRecords(bytes.slice(position, size)).firstBatch();
            if (!batch.isValid()) {
                break;
            }
            batches.add(new Located(segment, position, batch));
            position += size;
        }
        return batches;
    }

    /** The number of the file's hard links. */
    public static int names(Path file) {
        try {
            return (int) Files.getAttribute(file, "unix:nlink");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
