package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** The offsets of many groups exceed one atomic write. This divides a change of the stored cut into writes that fit. */
final class CutWrites {
    /** Leaves room for the header, and for what the store adds to each row. */
    static final int BYTES_MAX = FailoverStore.WRITE_BYTES_MAX / 2;

    /** The store makes some objects for each row of a write, so it gets no more than this unless they are inseparable. */
    private static final int ROWS_MAX = 10_000;

    private CutWrites() {}

    /**
     * Returns at least one write. It fails with a {@link Halt} if there is no such division.
     *
     * @param changes a null value deletes its row
     * @param separable whether a row can be written after the others; the first write has all that cannot
     */
    static List<Map<String, ByteBuffer>> divide(Map<String, ByteBuffer> changes, Predicate<String> separable) {
        Map<String, ByteBuffer> write = FailoverStore.newRows();
        for (Map.Entry<String, ByteBuffer> row : changes.entrySet()) {
            if (!separable.test(row.getKey())) {
                write.put(row.getKey(), row.getValue());
            }
        }
        long bytes =
                requireFit(write.entrySet().stream().mapToLong(CutWrites::bytes).sum());

        List<Map<String, ByteBuffer>> writes = new ArrayList<>(List.of(write));
        for (Map.Entry<String, ByteBuffer> row : changes.entrySet()) {
            if (separable.test(row.getKey())) {
                long rowBytes = requireFit(bytes(row));
                if (bytes + rowBytes > BYTES_MAX || write.size() >= ROWS_MAX) {
                    write = FailoverStore.newRows();
                    writes.add(write);
                    bytes = 0;
                }
                write.put(row.getKey(), row.getValue());
                bytes += rowBytes;
            }
        }
        return writes;
    }

    private static long requireFit(long bytes) {
        if (bytes > BYTES_MAX) {
            throw new Halt(StatusCode.CUT_TOO_LARGE.of());
        }
        return bytes;
    }

    private static long bytes(Map.Entry<String, ByteBuffer> row) {
        return (long) LongNames.bytes(row.getKey())
                + (row.getValue() == null ? 0 : row.getValue().remaining());
    }
}
