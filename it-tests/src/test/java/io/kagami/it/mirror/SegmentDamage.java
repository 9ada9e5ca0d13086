package io.kagami.it.mirror;

import io.kagami.it.support.KagamiProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Damages the first segment of a partition's log on disk. */
final class SegmentDamage {
    private static final int LENGTH_AT = 8;
    private static final int LOG_OVERHEAD = 12;

    private SegmentDamage() {}

    private static Path segment(KagamiProcess node, String partition) {
        return node.data().resolve(partition).resolve("00000000000000000000.log");
    }

    /** The position of the batch with this index. */
    private static int position(ByteBuffer log, int batch) {
        int at = 0;
        for (int i = 0; i < batch; i++) {
            at += LOG_OVERHEAD + log.getInt(at + LENGTH_AT);
        }
        return at;
    }

    /** Flips the last byte of a batch in place, so the broker may be running. Returns the batch's base offset. */
    static long flipByte(KagamiProcess node, String partition, int batch) throws IOException {
        Path segment = segment(node, partition);
        ByteBuffer log = ByteBuffer.wrap(Files.readAllBytes(segment));
        int at = position(log, batch + 1) - 1;
        try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(new byte[] {(byte) ~log.get(at)}), at);
        }
        return log.getLong(position(log, batch));
    }

    /** Removes a batch and the segment's indexes. The broker must be stopped. Returns the batch's base offset. */
    static long removeBatch(KagamiProcess node, String partition, int batch) throws IOException {
        Path segment = segment(node, partition);
        ByteBuffer log = ByteBuffer.wrap(Files.readAllBytes(segment));
        int from = position(log, batch);
        int to = position(log, batch + 1);
        try (OutputStream out = Files.newOutputStream(segment)) {
            out.write(log.array(), 0, from);
            out.write(log.array(), to, log.limit() - to);
        }
        for (String suffix : List.of(".index", ".timeindex")) {
            Files.deleteIfExists(segment.resolveSibling("00000000000000000000" + suffix));
        }
        return log.getLong(from);
    }
}
