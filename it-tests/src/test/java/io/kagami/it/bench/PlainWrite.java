package io.kagami.it.bench;

import io.kagami.log.disk.DirectIo;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * The limit that the page cache and the disk set for a copy: one thread per replica appends to a new file and, like the brokers, does not fsync.
 * The faster of a buffered and a direct write counts.
 */
final class PlainWrite {
    private static final int WRITE_BYTES = 4 << 20;
    private static final int SEND_BUFFER_BYTES = 1 << 20;
    private static final int ALIGNMENT_BYTES = 2 << 20;
    /** An allocation of this size gets huge pages, as the broker's buffers do. */
    private static final int ALLOCATION_BYTES = 32 << 20;

    private final Path dir;
    private final long bytes;
    private final int writers;
    /** Null if the writers receive nothing. */
    private final Path source;

    private PlainWrite(Path dir, long bytes, int writers, Path source) {
        this.dir = dir;
        this.bytes = (bytes + WRITE_BYTES - 1) / WRITE_BYTES * WRITE_BYTES;
        this.writers = writers;
        this.source = source;
    }

    /** Each writer writes all the bytes. The figures count them once, like those of a replicated copy. */
    static Map<String, Double> measure(Path dir, long bytes, int writers) throws Exception {
        return new PlainWrite(dir, bytes, writers, null).fastest();
    }

    /** Each writer receives its bytes over loopback, from a thread that repeatedly sends the source file with sendfile. */
    static Map<String, Double> measureTransfer(Path dir, long bytes, int writers, Path source) throws Exception {
        return new PlainWrite(dir, bytes, writers, source).fastest();
    }

    private Map<String, Double> fastest() throws Exception {
        Map<String, Double> figures = new LinkedHashMap<>();
        if (Set.of("ext4", "xfs").contains(Files.getFileStore(dir.getParent()).type())) {
            pass(true, figures);
        }
        pass(false, figures);
        return figures;
    }

    private void pass(boolean direct, Map<String, Double> figures) throws Exception {
        Set<OpenOption> options = new HashSet<>(List.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
        if (direct) {
            options.add(DirectIo.option());
        }
        Directories.fresh(dir);
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Callable<Long>> tasks = new ArrayList<>();
            for (int writer = 0; writer < writers; writer++) {
                Path file = dir.resolve("data-" + writer);
                ByteBuffer buffer = randomBuffer();
                tasks.add(() -> {
                    try (FileChannel out = FileChannel.open(file, options)) {
                        return source == null ? write(buffer, out) : transfer(buffer, out, threads);
                    }
                });
            }
            Machine.settle();
            long pid = ProcessHandle.current().pid();
            double cpu = ProcessUse.cpuSeconds(pid);
            long began = System.nanoTime();
            double written = 0;
            for (Future<Long> task : threads.invokeAll(tasks)) {
                written += task.get() / (double) writers;
            }
            double seconds = Wait.secondsSince(began);
            double rate = written / 1e6 / seconds;
            if (rate > figures.getOrDefault("log MB/s", 0.0)) {
                figures.put("log MB/s", rate);
                figures.put("log CPU s/GiB", (ProcessUse.cpuSeconds(pid) - cpu) / (written / (1 << 30)));
            }
            figures.put(direct ? "direct MB/s" : "buffered MB/s", rate);
            if (direct) {
                figures.put(Copying.FLUSHED, written / 1e6 / (seconds + Machine.flushSeconds()));
            }
        } finally {
            threads.shutdownNow();
            Directories.remove(dir);
        }
    }

    private static ByteBuffer randomBuffer() {
        byte[] content = new byte[WRITE_BYTES];
        new Random(1).nextBytes(content);
        return ByteBuffer.allocateDirect(ALLOCATION_BYTES)
                .alignedSlice(ALIGNMENT_BYTES)
                .slice(0, WRITE_BYTES)
                .put(content);
    }

    private long write(ByteBuffer buffer, FileChannel out) throws IOException {
        long written = 0;
        while (written < bytes) {
            written += out.write(buffer.rewind());
        }
        return written;
    }

    private long transfer(ByteBuffer buffer, FileChannel out, ExecutorService threads) throws Exception {
        try (ServerSocketChannel server =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                SocketChannel in = SocketChannel.open(server.getLocalAddress())) {
            Future<Long> sent = threads.submit(() -> send(server));
            buffer.clear();
            while (in.read(buffer) >= 0) {
                if (!buffer.hasRemaining()) {
                    buffer.flip();
                    while (buffer.hasRemaining()) {
                        out.write(buffer);
                    }
                    buffer.clear();
                }
            }
            return sent.get();
        }
    }

    private long send(ServerSocketChannel server) throws IOException {
        try (SocketChannel out = server.accept();
                FileChannel in = FileChannel.open(source)) {
            out.setOption(StandardSocketOptions.SO_SNDBUF, SEND_BUFFER_BYTES);
            long sent = 0;
            while (sent < bytes) {
                sent += in.transferTo(sent % in.size(), bytes - sent, out);
            }
            return sent;
        }
    }
}
