package io.kagami.it.support;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.LongFunction;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Writes partitions that would take clients years. A Kafka broker loads such a directory when its topic is created. */
public final class PreparedLogs {
    /** So that a Kafka with the default retention keeps them. */
    private static final long AGE_MS = 2 * 86_400_000L;

    private static final int TOMBSTONE_EVERY = 50;

    private PreparedLogs() {}

    /** Records with distinct keys at every {@code step}-th offset, as compaction leaves them. Some are tombstones. */
    public static void sparse(Path partition, long start, long records, long step) {
        write(
                partition,
                start,
                records,
                i -> MemoryRecords.withRecords(
                        start + i * step, Compression.NONE, 0, record(i, i % TOMBSTONE_EVERY == 1)));
    }

    /** Committed transactions of one record each. */
    public static void transactions(Path partition, long count) {
        EndTransactionMarker commit = new EndTransactionMarker(ControlRecordType.COMMIT, 0);
        write(
                partition,
                0,
                2 * count,
                offset -> offset % 2 == 0
                        ? MemoryRecords.withTransactionalRecords(
                                offset,
                                Compression.NONE,
                                1_000_000,
                                (short) 0,
                                (int) (offset / 2),
                                0,
                                record(offset, false))
                        : MemoryRecords.withEndTransactionMarker(
                                offset, System.currentTimeMillis() - AGE_MS, 0, 1_000_000, (short) 0, commit));
    }

    private static SimpleRecord record(long number, boolean tombstone) {
        return new SimpleRecord(
                System.currentTimeMillis() - AGE_MS,
                Fill.bytes("key " + number),
                tombstone ? null : Fill.bytes(String.format(Locale.ROOT, "%0100d", number)));
    }

    private static void write(Path partition, long start, long batches, LongFunction<MemoryRecords> batch) {
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(
                Files.createDirectories(partition).resolve(String.format(Locale.ROOT, "%020d.log", start))))) {
            for (long i = 0; i < batches; i++) {
                out.write(Utils.toArray(batch.apply(i).buffer()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
