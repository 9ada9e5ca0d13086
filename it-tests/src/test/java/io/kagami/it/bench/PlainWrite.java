package io.kagami.it.bench;

import io.kagami.log.disk.DirectIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** The limit that the page cache and the disk set for a copy: one thread appends to a new file and, like the brokers, does not fsync. The faster of a buffered and a direct write counts. */
final class PlainWrite {
    private static final int WRITE_BYTES = 4 << 20;
    private static final int ALIGNMENT_BYTES = 2 << 20;
    /** An allocation of this size gets huge pages, as the broker's buffers do. */
    private static final int ALLOCATION_BYTES = 32 << 20;

    private PlainWrite() {}

    static Map<String, Double> measure(Path dir, long bytes) throws IOException {
        Map<String, Double> figures = new LinkedHashMap<>();
        if (Set.of("ext4", "xfs").contains(Files.getFileStore(dir.getParent()).type())) {
            figures.put("direct MB/s", rate(dir, bytes, false, DirectIo.option()));
            Machine.settle();
            figures.put(Copying.FLUSHED, rate(dir, bytes, true, DirectIo.option()));
            Machine.settle();
        }
        figures.put("buffered MB/s", rate(dir, bytes, false));
        figures.put("log MB/s", Collections.max(figures.values()));
        return figures;
    }

    private static double rate(Path dir, long bytes, boolean flushes, OpenOption... extra) throws IOException {
        byte[] content = new byte[WRITE_BYTES];
        new Random(1).nextBytes(content);
        ByteBuffer buffer = ByteBuffer.allocateDirect(ALLOCATION_BYTES)
                .alignedSlice(ALIGNMENT_BYTES)
                .slice(0, WRITE_BYTES)
                .put(content)
                .flip();
        Set<OpenOption> options = new HashSet<>(List.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
        Collections.addAll(options, extra);
        try (FileChannel channel = FileChannel.open(Directories.fresh(dir).resolve("data"), options)) {
            long began = System.nanoTime();
            long written = 0;
            while (written < bytes) {
                written += channel.write(buffer.rewind());
            }
            if (flushes) {
                channel.force(false);
            }
            return written / 1e6 / Wait.secondsSince(began);
        } finally {
            Directories.remove(dir);
        }
    }
}
