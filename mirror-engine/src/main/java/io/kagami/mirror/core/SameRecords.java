package io.kagami.mirror.core;

import io.kagami.log.StartDigest;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.InflatedTooLarge;
import io.kagami.protocol.records.InflationLimit;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordHeader;
import io.kagami.protocol.records.RecordStream;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/** Whether a batch is the same in two logs, also when a cleaner has removed some of its records from one of them. */
public final class SameRecords {
    /** The digest of a record that is absent or unreadable. */
    public static final int NO_DIGEST = 0;

    /** What is above it in a batch is no part of it: offset, length, and either the epoch or the checksum. */
    private static final int CONTENT_AT = 16;

    /** Bounds the time that a comparison takes on the mirror's loop. */
    private static final int RETRY_BYTES_MAX = 128 << 20;

    private SameRecords() {}

    /**
     * A digest of the record at the offset. It does not depend on the batch, which a cleaner may rewrite. The value is stored, so its
     * computation must not change.
     *
     * @param batches whole batches
     * @return positive, or {@link #NO_DIGEST}
     */
    public static int digest(ByteBuffer batches, long offset) {
        int[] digest = {NO_DIGEST};
        try {
            for (BatchView batch : RecordBatches.of(batches)) {
                if (batch.lastOffset() >= offset) {
                    batch.forEach(InflationLimit.bytesMax(), record -> {
                        if (record.offset() == offset) {
                            digest[0] = digest(record, batch.control());
                        }
                    });
                    break;
                }
            }
        } catch (MalformedRecords unreadable) {
            return NO_DIGEST;
        }
        return digest[0];
    }

    private static int digest(RecordView record, boolean control) {
        CRC32C crc = new CRC32C();
        crc.update(control ? 1 : 0);
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, record.timestamp()));
        update(crc, record.key());
        update(crc, record.value());
        for (RecordHeader header : record.headers()) {
            update(crc, StandardCharsets.UTF_8.encode(header.key()));
            update(crc, header.value());
        }
        return 1 + (int) (crc.getValue() % Integer.MAX_VALUE);
    }

    private static void update(CRC32C crc, ByteBuffer field) {
        crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, field == null ? -1 : field.remaining()));
        if (field != null) {
            crc.update(field.duplicate());
        }
    }

    /** Compares a deleted record with the source's batches at its offset. */
    public static Verdict judge(StartDigest ours, ByteBuffer theirs) {
        int there = digest(theirs, ours.startOffset() - 1);
        if (ours.value() == NO_DIGEST || there == NO_DIGEST) {
            return Verdict.UNKNOWN;
        }
        return ours.value() == there ? Verdict.SAME : Verdict.OTHER;
    }

    /**
     * @param ours one batch of the local log
     * @param theirs what the source answers when it is asked for the last offset of it: whole batches, checksums verified
     */
    public static Verdict judge(ByteBuffer ours, ByteBuffer theirs) {
        if (!ours.hasRemaining() || !theirs.hasRemaining()) {
            return Verdict.UNKNOWN;
        }
        int size = BatchHeader.sizeInBytes(theirs, theirs.position());
        ByteBuffer there = theirs.slice(theirs.position(), size);
        if (content(ours).equals(content(there))) {
            return Verdict.SAME;
        }
        try {
            return records(RecordBatches.of(ours).get(0), RecordBatches.of(there));
        } catch (MalformedRecords unreadable) {
            return Verdict.UNKNOWN; // not for us to judge; consumers are told the same by both sides
        }
    }

    /**
     * Whether a producer's batch is the one that the log has from this offset on. The source may have recompressed it or replaced its timestamps.
     *
     * @return UNKNOWN if a cleaner has removed the records that could tell, or no difference shows within the size limit
     */
    public static Verdict judgeRetry(ByteBuffer sent, ByteBuffer stored, long firstOffset) {
        try {
            BatchView batch = RecordBatches.of(sent).get(0);
            BatchView copy = RecordBatches.of(stored).get(0);
            if (copy.baseOffset() != firstOffset) {
                return Verdict.UNKNOWN;
            }
            if (content(batch.bytes()).equals(content(copy.bytes()))) {
                return Verdict.SAME;
            }
            try (RecordStream ours = new RecordStream(batch, RETRY_BYTES_MAX);
                    RecordStream theirs = new RecordStream(copy, RETRY_BYTES_MAX)) {
                return judgeRetry(ours, theirs, copy);
            }
        } catch (InflatedTooLarge unread) {
            return Verdict.UNKNOWN;
        } catch (MalformedRecords invalid) {
            return Verdict.OTHER; // The source has validated the stored batch.
        }
    }

    private static Verdict judgeRetry(RecordStream ours, RecordStream theirs, BatchView copy) {
        Verdict verdict = Verdict.UNKNOWN;
        for (long offset = copy.baseOffset(); theirs.next(); verdict = Verdict.SAME) {
            for (; offset <= theirs.offset(); offset++) {
                if (!ours.next()) {
                    return Verdict.OTHER;
                }
            }
            if ((!copy.logAppendTime() && ours.timestamp() != theirs.timestamp()) || !ours.readsSameContent(theirs)) {
                return Verdict.OTHER;
            }
        }
        return verdict;
    }

    private static Verdict records(BatchView ours, List<BatchView> theirs) {
        Map<Long, RecordView> here = new HashMap<>();
        ours.forEach(InflationLimit.bytesMax(), record -> here.put(record.offset(), record));
        Verdict[] verdict = {Verdict.UNKNOWN};
        for (BatchView batch : theirs) {
            batch.forEach(InflationLimit.bytesMax(), record -> {
                RecordView same = here.get(record.offset());
                if (same != null && (!same.equals(record) || batch.control() != ours.control())) {
                    verdict[0] = Verdict.OTHER;
                } else if (same != null && verdict[0] == Verdict.UNKNOWN) {
                    verdict[0] = Verdict.SAME;
                }
            });
        }
        return verdict[0];
    }

    private static ByteBuffer content(ByteBuffer batch) {
        return batch.slice(batch.position() + CONTENT_AT, batch.remaining() - CONTENT_AT);
    }
}
