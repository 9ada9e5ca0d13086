package io.kagami.it.bench;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The I/O of a write with acks=all, and nothing else: the bytes go to a file, and over loopback to two threads that write and acknowledge them.
 * Like a broker's segments, full files are flushed in the background and deleted later.
 */
final class BareReplicas implements Closeable {
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2 * Trio.NODES - 1);
    private final List<SocketChannel> followers = new ArrayList<>();
    private final AtomicReference<IOException> failure = new AtomicReference<>();
    private final Path dir;
    private final int segmentBytes;
    private final int retentionMs;
    private final Log leader;

    BareReplicas(Path dir, int segmentBytes, int retentionMs) throws IOException {
        this.dir = Directories.fresh(dir);
        this.segmentBytes = segmentBytes;
        this.retentionMs = retentionMs;
        leader = new Log();
        try (ServerSocketChannel server =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            while (followers.size() < Trio.NODES - 1) {
                followers.add(SocketChannel.open(server.getLocalAddress())
                        .setOption(StandardSocketOptions.TCP_NODELAY, true));
                SocketChannel accepted = server.accept().setOption(StandardSocketOptions.TCP_NODELAY, true);
                schedule(0, () -> follow(accepted));
            }
        }
    }

    synchronized void append(ByteBuffer bytes) throws IOException {
        for (SocketChannel follower : followers) {
            ByteBuffer[] frame = {ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes.remaining()), bytes.duplicate()};
            while (frame[1].hasRemaining()) {
                follower.write(frame);
            }
        }
        leader.append(bytes);
        for (SocketChannel follower : followers) {
            if (follower.read(ByteBuffer.allocate(1)) < 0 || failure.get() != null) {
                throw new IllegalStateException("a replica has failed", failure.get());
            }
        }
    }

    private void follow(SocketChannel socket) throws IOException {
        try (socket;
                Log log = new Log()) {
            FrameReader in = new FrameReader(socket);
            while (socket.isOpen()) {
                log.append(in.next());
                socket.write(ByteBuffer.allocate(1));
            }
        }
    }

    private void schedule(int delayMs, Trio.Step step) {
        var unused = threads.schedule(
                () -> {
                    try {
                        step.run();
                    } catch (IOException e) {
                        failure.compareAndSet(null, e);
                    }
                },
                delayMs,
                TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        Wait.until("the replicas have ended", Duration.ofMinutes(1), Duration.ofMillis(10), threads::isTerminated);
        leader.close();
        for (SocketChannel follower : followers) {
            follower.close();
        }
        Directories.remove(dir);
    }

    private final class Log implements Closeable {
        private Path path;
        private FileChannel file;
        private long size;

        Log() throws IOException {
            open();
        }

        private void open() throws IOException {
            path = Files.createTempFile(dir, "segment", ".log");
            file = FileChannel.open(path, StandardOpenOption.WRITE);
            size = 0;
        }

        void append(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                size += file.write(bytes);
            }
            if (size >= segmentBytes) {
                Path fullPath = path;
                FileChannel full = file;
                schedule(0, () -> {
                    try (full) {
                        full.force(true);
                    }
                });
                schedule(retentionMs, () -> Files.delete(fullPath));
                open();
            }
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
