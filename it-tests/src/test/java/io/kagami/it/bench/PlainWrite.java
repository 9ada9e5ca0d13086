package io.kagami.it.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Random;

/** The limit that the page cache and the disk set for a copy: one thread appends to a new file and, like the brokers, does not fsync. */
final class PlainWrite {
    private static final int WRITE_BYTES = 1 << 20;

    private PlainWrite() {}

    static Map<String, Double> measure(Path dir, long bytes) throws IOException {
        byte[] content = new byte[WRITE_BYTES];
        new Random(1).nextBytes(content);
        ByteBuffer buffer = ByteBuffer.allocateDirect(WRITE_BYTES).put(content);
        Path file = Directories.fresh(dir).resolve("data");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            long began = System.nanoTime();
            long left = bytes;
            while (left > 0) {
                left -= channel.write(buffer.clear().limit((int) Math.min(left, WRITE_BYTES)));
            }
            return Map.of("log MB/s", bytes / 1e6 / Wait.secondsSince(began));
        } finally {
            Directories.remove(dir);
        }
    }
}
