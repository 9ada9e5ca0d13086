package io.kagami.cli.salvage;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kagami.cli.file.FileReason;
import io.kagami.cli.wire.PartitionWriter.Position;
import io.kagami.cli.wire.Refused;
import io.kagami.protocol.records.RecordHeader;
import io.kagami.protocol.records.RecordView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Remembers which salvaged records have been produced to one partition, so that a repeated command skips them. A record is identified by its
 * original offset and its checksum, because files can overlap, and can have different records at the same offset.
 *
 * <p>Each write appends and flushes its header and its records before it is sent, and its outcome afterwards. All three end with a checksum. Only
 * the last write can lack its outcome. Not thread-safe.
 */
final class ProduceJournal implements AutoCloseable {
    private static final int HEADER_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;
    private static final int RECORD_BYTES = Long.BYTES + Integer.BYTES;
    private static final int CHECKSUM_BYTES = Integer.BYTES;

    /** A record, with its offset in the salvage file. */
    record Identity(long offset, int checksum) {}

    private record Write(Position position, int count, long firstOffset, long lastOffset, long recordsAt) {}

    /** The first {@code count} records of the write are in the partition. */
    private record Stored(Write write, int count) {}

    private final Path file;
    private final FileChannel channel;
    private final boolean writable;
    private final List<Stored> stored = new ArrayList<>();
    private final List<ProduceJournal> namesakes = new ArrayList<>();
    private Write pending;
    private long end;

    private ProduceJournal(Path file, FileChannel channel, boolean writable) {
        this.file = file;
        this.channel = channel;
        this.writable = writable;
    }

    /**
     * The journal is hidden, so that DIRECTORY/* still names only salvage files. For a read-only directory, it is in the user's home.
     *
     * @param topic identifies the cluster and the topic
     * @param partition the topic's name and the partition's number
     */
    static Path locate(Path directory, String topic, String partition, Path home) {
        String target = topic + "/" + partition;
        Path state = home.resolve(".local/state/kagami");
        Path beside = directory.resolve(nameOf(partition) + "." + idOf(topic));
        Path atHome = state.resolve(nameOf(directory.normalize() + "/" + partition) + "." + idOf(topic));
        // Format version 9 had the first two names.
        return Stream.of(
                        directory.resolve(nameOf(target)),
                        state.resolve(nameOf(directory.normalize() + "/" + target)),
                        beside,
                        atHome)
                .filter(Files::exists)
                .findFirst()
                .orElse(Files.isWritable(directory) ? beside : atHome);
    }

    private static String nameOf(String key) {
        return ".produced-" + idOf(key);
    }

    private static UUID idOf(String key) {
        return UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8));
    }

    /** The caller must {@link #load} the result. */
    static ProduceJournal open(Path file, boolean writable) throws IOException {
        if (writable && !Files.isDirectory(file.getParent())) {
            Files.createDirectories(file.getParent());
        }
        return new ProduceJournal(
                file, writable ? FileChannel.open(file, CREATE, READ, WRITE) : FileChannel.open(file), writable);
    }

    /** Records nothing, and skips nothing. */
    static ProduceJournal none(Path file) {
        return new ProduceJournal(file, null, false);
    }

    /** @param outcome finds how many of an interrupted write's records the partition has */
    void load(BiFunction<Position, Integer, Integer> outcome) {
        if (channel == null) {
            return;
        }
        try {
            if (channel.tryLock(0, Long.MAX_VALUE, !writable) == null) {
                throw new Refused(
                        "Another command is producing these records, and has locked " + file + ". Wait until it ends.");
            }
            readWrites(channel.size());
            if (writable) {
                channel.truncate(end);
            }
        } catch (IOException e) {
            throw failed(e);
        }
        if (pending != null) {
            end(outcome.apply(pending.position(), pending.count()));
        }
    }

    /** A write that the file has only in part was never sent. */
    private void readWrites(long size) {
        while (pending == null && end + HEADER_BYTES + CHECKSUM_BYTES <= size) {
            ByteBuffer header = read(end, HEADER_BYTES);
            Write write = new Write(
                    new Position(header.getLong(), header.getInt(), header.getLong()),
                    header.getInt(),
                    header.getLong(),
                    header.getLong(),
                    end + HEADER_BYTES + CHECKSUM_BYTES);
            long outcomeAt = write.recordsAt() + (long) write.count() * RECORD_BYTES + CHECKSUM_BYTES;
            if (outcomeAt > size) {
                return;
            }
            end = outcomeAt;
            if (end + Integer.BYTES + CHECKSUM_BYTES > size) {
                pending = write;
            } else {
                stored.add(new Stored(write, read(end, Integer.BYTES).getInt()));
                end += Integer.BYTES + CHECKSUM_BYTES;
            }
        }
    }

    /** Also skips what has reached the partition from one of the same name, in another cluster or in an earlier topic. */
    void addNamesakes(CopiedWrites partition) {
        String name = file.getFileName().toString();
        String prefix = name.substring(0, name.lastIndexOf('.') + 1);
        if (prefix.length() == 1 || !Files.isDirectory(file.getParent())) {
            return;
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(
                file.getParent(), other -> other.getFileName().toString().startsWith(prefix))) {
            for (Path other : files) {
                if (!other.equals(file)) {
                    ProduceJournal namesake = open(other, false);
                    namesakes.add(namesake);
                    namesake.load((position, count) -> count);
                    namesake.retainCopied(partition);
                }
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }

    /**
     * Forgets the records that another log lacks. That log may be a copy of the journal's partition up to some offset, so the last record that it
     * has vouches for all earlier ones, even if retention or compaction has removed them.
     */
    private void retainCopied(CopiedWrites copy) {
        for (Position next = null; !stored.isEmpty(); ) {
            Stored last = stored.remove(stored.size() - 1);
            int count = copy.count(last.write().position(), next, identities(last));
            if (count > 0) {
                stored.add(new Stored(last.write(), count));
                return;
            }
            next = last.write().position();
        }
    }

    private List<Identity> identities(Stored write) {
        ByteBuffer records = read(write.write().recordsAt(), write.write().count() * RECORD_BYTES);
        return Stream.generate(() -> new Identity(records.getLong(), records.getInt()))
                .limit(write.count())
                .toList();
    }

    /** Tests whether a record had been produced before this call. The records must be tested in offset order, which bounds the memory. */
    Predicate<RecordView> produced() {
        return namesakes.stream().map(ProduceJournal::produced).reduce(ownRecords(), Predicate::or);
    }

    private Predicate<RecordView> ownRecords() {
        Queue<Stored> ahead = new PriorityQueue<>(
                Comparator.comparingLong(each -> each.write().firstOffset()));
        ahead.addAll(stored);
        NavigableMap<Long, Set<Integer>> checksums = new TreeMap<>();
        return record -> {
            while (!ahead.isEmpty() && ahead.peek().write().firstOffset() <= record.offset()) {
                Stored next = ahead.remove();
                if (next.write().lastOffset() >= record.offset()) {
                    identities(next).forEach(each -> checksums
                            .computeIfAbsent(each.offset(), offset -> new HashSet<>())
                            .add(each.checksum()));
                }
            }
            checksums.headMap(record.offset()).clear();
            return checksums.containsKey(record.offset())
                    && checksums.get(record.offset()).contains(checksum(record));
        };
    }

    /** The producer IDs of the earlier writes. */
    Set<Long> producers() {
        return stored.stream().map(each -> each.write().position().producerId()).collect(Collectors.toSet());
    }

    /** Must precede the write of these records. */
    void begin(Position position, List<RecordView> records) {
        if (!writable) {
            return;
        }
        long first = records.get(0).offset();
        long last = records.get(records.size() - 1).offset();
        append(
                ByteBuffer.allocate(HEADER_BYTES)
                        .putLong(position.producerId())
                        .putInt(position.sequence())
                        .putLong(position.offset())
                        .putInt(records.size())
                        .putLong(first)
                        .putLong(last),
                false);
        pending = new Write(position, records.size(), first, last, end);
        ByteBuffer identities = ByteBuffer.allocate(records.size() * RECORD_BYTES);
        records.forEach(record -> identities.putLong(record.offset()).putInt(checksum(record)));
        append(identities, true);
    }

    /** @param count how many records of the last write are in the partition */
    void end(int count) {
        if (pending != null) {
            stored.add(new Stored(pending, count));
            pending = null;
        }
        if (writable) {
            append(ByteBuffer.allocate(Integer.BYTES).putInt(count), false);
        }
    }

    private void append(ByteBuffer filled, boolean flush) {
        ByteBuffer block = ByteBuffer.allocate(filled.capacity() + CHECKSUM_BYTES)
                .put(filled.flip())
                .putInt(checksum(filled.rewind()))
                .flip();
        try {
            while (block.hasRemaining()) {
                end += channel.write(block, end);
            }
            if (flush) {
                channel.force(true);
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private ByteBuffer read(long at, int bytes) {
        try {
            ByteBuffer block = SalvagedBatches.bytes(channel, at, bytes + CHECKSUM_BYTES);
            if (block.getInt(bytes) != checksum(block.slice(0, bytes))) {
                throw new Refused("The journal " + file + " is corrupt at byte " + at
                        + ". Check which records the topic has, move the journal away, and resume with --from-offset.");
            }
            return block;
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    static int checksum(RecordView record) {
        CRC32C crc = new CRC32C();
        add(crc, ByteBuffer.allocate(Long.BYTES).putLong(0, record.timestamp()));
        add(crc, record.key());
        add(crc, record.value());
        for (RecordHeader header : record.headers()) {
            add(crc, StandardCharsets.UTF_8.encode(header.key()));
            add(crc, header.value());
        }
        return (int) crc.getValue();
    }

    private static void add(CRC32C crc, ByteBuffer field) {
        crc.update(field == null ? -1 : field.remaining());
        if (field != null) {
            crc.update(field.duplicate());
        }
    }

    private Refused failed(IOException e) {
        return new Refused(
                "Cannot use the journal " + file + ": " + FileReason.of(e)
                        + ". Repeat the command when that is resolved.",
                e);
    }

    @Override
    public void close() {
        namesakes.forEach(ProduceJournal::close);
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }
}
