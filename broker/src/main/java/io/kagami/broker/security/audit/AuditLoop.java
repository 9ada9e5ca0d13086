package io.kagami.broker.security.audit;

import io.kagami.log.disk.FileAccess;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Appends lines to the audit file on its own thread. A line that cannot be written goes to the server log. */
public final class AuditLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLoop.class);
    private static final long FILE_BYTES_MAX = 64 << 20;
    private static final int OLD_FILES = 9;
    private static final int QUEUE_MAX = 10_000;
    static final int QUEUED_BYTES_MAX = 16 << 20;
    /** A hung disk must not hold up a failover. */
    private static final long WAIT_MS = 1000;

    private final Path file;
    private final long fileBytesMax;
    private final AtomicLong queuedBytes = new AtomicLong();
    private final ExecutorService thread = Platform.current().newPool("audit-loop", 1);
    private final Semaphore room = new Semaphore(QUEUE_MAX);

    public AuditLoop(Path file) {
        this(file, FILE_BYTES_MAX);
    }

    AuditLoop(Path file, long fileBytesMax) {
        this.file = file;
        this.fileBytesMax = fileBytesMax;
        thread.execute(() ->
                IntStream.rangeClosed(0, OLD_FILES).mapToObj(this::fileOfAge).forEach(FileAccess::closeEntry));
    }

    private Path fileOfAge(int age) {
        return age == 0 ? file : file.resolveSibling(file.getFileName() + "." + age);
    }

    /** Completes when the operating system has the lines, or after a second. */
    public CompletionStage<Void> append(List<String> lines) {
        long bytes = lines.stream().mapToLong(String::length).sum();
        if (queuedBytes.getAndAdd(bytes) >= QUEUED_BYTES_MAX || !room.tryAcquire()) {
            return reject(lines, bytes);
        }
        try {
            CompletableFuture<Void> written = CompletableFuture.runAsync(
                    () -> {
                        room.release();
                        queuedBytes.addAndGet(-bytes);
                        write(lines);
                    },
                    thread);
            return Tasks.completeOnTimeout(written.copy(), null, WAIT_MS);
        } catch (RejectedExecutionException e) {
            return reject(lines, bytes);
        }
    }

    private CompletionStage<Void> reject(List<String> lines, long bytes) {
        queuedBytes.addAndGet(-bytes);
        divert(lines, "its queue is full or closed");
        return CompletableFuture.completedFuture(null);
    }

    /** Opens the file each time, so an external tool may move it away. */
    private void write(List<String> lines) {
        try {
            if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && Files.size(file) >= fileBytesMax) {
                rotate();
            }
            Files.write(file, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            divert(lines, e.toString());
        }
    }

    private void rotate() throws IOException {
        for (int age = OLD_FILES - 1; age >= 0; age--) {
            Path older = fileOfAge(age);
            if (Files.exists(older)) {
                Files.move(older, fileOfAge(age + 1), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private void divert(List<String> lines, String reason) {
        lines.forEach(line -> LOG.warn("Cannot write to the audit log {} ({}): {}", file, reason, line));
    }

    @Override
    public void close() {
        thread.shutdown();
        if (!Tasks.awaitTermination(thread, WAIT_MS)) {
            LOG.warn("The audit log {} does not respond; its last lines may be missing", file);
        }
    }
}
