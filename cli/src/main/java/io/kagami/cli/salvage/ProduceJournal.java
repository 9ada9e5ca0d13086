package io.kagami.cli.salvage;

import io.kagami.cli.wire.PartitionWriter.Position;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.RecordHeader;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Remembers which salvaged records have been produced to one partition, so that a repeated command skips them. A record is identified by its
 * original offset and its checksum, because ranges and files can overlap, and can have different records at the same offset.
 *
 * <p>Each write appends and flushes its header and its records before it is sent, and its outcome afterwards. All three end with a checksum. Only
 * the last write can lack its outcome. Not thread-safe.
 */
final class ProduceJournal implements AutoCloseable {
    private static final int HEADER_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;
    private static final int RECORD_BYTES = Long.BYTES + Integer.BYTES;
    private static final int CHECKSUM_BYTES = Integer.BYTES;

    /** A record, with its original offset. */
    record Identity(long offset, int checksum) {}

    private record Write(Position position, int count, long firstOffset, long lastOffset, long recordsAt) {}

    /** The first {@code count} records of the write are in the partition. */
    private record Stored(Write write, int count) {}

    /** Null if there is no journal to read. */
    private final JournalBytes bytes;

    private final boolean writable;
    private final List<Stored> stored = new ArrayList<>();
    private final List<ProduceJournal> earlier = new ArrayList<>();
    private final List<ProduceJournal> namesakes = new ArrayList<>();
    private Write pending;
    private long end;

    /** The caller must {@link #load} it. */
    ProduceJournal(Journals journals, boolean writable) {
        this(journals.own(writable).orElse(null), writable);
    }

    private ProduceJournal(JournalBytes bytes, boolean writable) {
        this.bytes = bytes;
        this.writable = writable;
    }

    /** Finds how many of an interrupted write's records the partition has. */
    interface Outcome {
        /** @param timeLeft for how long another command may still send them */
        int of(Position position, int count, Duration timeLeft);
    }

    /** Also skips what has reached the partition from one of the same name, in another cluster or in an earlier topic. */
    void load(Journals journals, Outcome outcome, CopiedWrites partition) {
        load(outcome);
        journals.earlier().forEach(other -> earlier.add(new ProduceJournal(other, false)));
        earlier.forEach(other -> other.load(outcome));
        journals.namesakes().forEach(other -> namesakes.add(new ProduceJournal(other, false)));
        for (ProduceJournal namesake : namesakes) {
            namesake.load((position, count, timeLeft) -> count);
            namesake.retainCopied(partition);
        }
    }

    private void load(Outcome outcome) {
        readWrites(bytes == null ? 0 : bytes.size());
        if (pending != null) {
            end(outcome.of(pending.position(), pending.count(), writable ? bytes.writeTimeLeft() : Duration.ZERO));
        }
    }

    /** A write that the journal has only in part was never sent. */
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
        return Stream.concat(earlier.stream(), namesakes.stream())
                .map(ProduceJournal::produced)
                .reduce(ownRecords(), Predicate::or);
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
                    identities(next)
                            .forEach(each -> checksums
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
        return Stream.concat(Stream.of(this), earlier.stream())
                .flatMap(journal -> journal.stored.stream())
                .map(each -> each.write().position().producerId())
                .collect(Collectors.toSet());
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
        bytes.write(end, block, flush);
        end += block.capacity();
    }

    private ByteBuffer read(long at, int size) {
        ByteBuffer block = bytes.read(at, size + CHECKSUM_BYTES);
        if (block.getInt(size) != checksum(block.slice(0, size))) {
            throw new Refused("The journal " + bytes + " is corrupt at byte " + at + ". " + bytes.remedy());
        }
        return block;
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

    @Override
    public void close() {
        earlier.forEach(ProduceJournal::close);
        namesakes.forEach(ProduceJournal::close);
        if (bytes != null) {
            bytes.close();
        }
    }
}
