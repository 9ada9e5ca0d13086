package io.kagami.broker.bucket.read;

import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.SpaceFloor;
import io.kagami.mirror.Texts;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cache's files in one log directory. They have no names, so a crash leaves none of their bytes. None is used twice, because a socket
 * refers to a file's pages after sendfile has returned. Only a thread of its own waits for a hung disk. Thread-safe.
 */
final class CacheDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(CacheDirectory.class);
    private static final String FILE = ".bucket-cache";
    private static final long WRITE_TIMEOUT_MS = 5_000;
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Path directory;
    private final DiskSpace space;
    private final ExecutorService thread = Platform.current().newPool("bucket-cache", 1);
    private volatile long pausedUntilNanos;
    private volatile CompletableFuture<?> abandoned = CompletableFuture.completedFuture(null);

    CacheDirectory(DiskSpace space) {
        this.directory = space.usage().directory();
        this.space = space;
    }

    /** The free bytes above the floor, or 0 after a fault. It does not access the disk. */
    long room() {
        DiskSpace.Usage usage = space.usage();
        return space.isFull() || Platform.nanoTime() < pausedUntilNanos || !abandoned.isDone()
                ? 0
                : Math.max(0, usage.freeBytes() - usage.floorBytes());
    }

    /** Empty if that has failed. */
    Optional<FileChannel> write(ByteBuffer bytes) {
        CompletableFuture<Optional<FileChannel>> file =
                CompletableFuture.completedFuture(bytes.slice()).thenApplyAsync(this::writeNow, thread);
        try {
            return Tasks.orTimeout(file.copy(), WRITE_TIMEOUT_MS).join();
        } catch (CompletionException e) {
            abandoned = file.thenAccept(late -> late.ifPresent(this::delete));
            onFault(e.getCause());
            return Optional.empty();
        }
    }

    private Optional<FileChannel> writeNow(ByteBuffer bytes) {
        // A leader's refused claim would stop the producers.
        if (space.room() < 2L * bytes.limit() || !space.claim(SpaceFloor.Writer.REWRITE, bytes.limit())) {
            return Optional.empty();
        }
        FileChannel file = null;
        try {
            Path name = directory.resolve(FILE);
            file = FileChannel.open(name, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            Files.delete(name);
            while (bytes.hasRemaining()) {
                file.write(bytes, bytes.position());
            }
            return Optional.of(file);
        } catch (IOException e) {
            Optional.ofNullable(file).ifPresent(this::deleteNow);
            onFault(e);
            return Optional.empty();
        } finally {
            space.release(bytes.limit());
        }
    }

    void onFault(Throwable cause) {
        if (Platform.nanoTime() >= pausedUntilNanos && !thread.isShutdown()) {
            LOG.warn("The bucket cache avoids {} for a minute: {}", directory, Texts.reason(cause));
        }
        pausedUntilNanos = Platform.nanoTime() + PAUSE_NANOS;
    }

    void delete(FileChannel file) {
        try {
            thread.execute(() -> deleteNow(file));
        } catch (RejectedExecutionException stopped) {
            deleteNow(file);
        }
    }

    private void deleteNow(FileChannel file) {
        try {
            file.close();
        } catch (IOException e) {
            onFault(e);
        }
    }

    void close() {
        thread.shutdown();
    }
}
