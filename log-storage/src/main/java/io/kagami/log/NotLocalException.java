package io.kagami.log;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The records exist, but are not at hand: they are neither on this disk nor cached, or another thread is reading them from the disk.
 * This is neither a {@link StorageFault} nor an offset out of range, so that no caller
 * takes it for damage or for a deletion.
 */
public final class NotLocalException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Null if nothing is being downloaded. */
    private final transient CompletionStage<?> download;

    private NotLocalException(String message, Throwable cause, CompletionStage<?> download) {
        super(message, cause, true, download == null && cause == null);
        this.download = download;
    }

    /** @param download completes within a bounded time; repeated reads then make progress, or fail without a download */
    public static NotLocalException downloading(CompletionStage<?> download) {
        return new NotLocalException("the records are being read from the bucket", null, download);
    }

    /** As {@link #downloading}, for a thread that must not wait for the disk. The read lasts as long as the disk hangs. */
    public static NotLocalException loading(CompletionStage<?> read) {
        return new NotLocalException("the records are being read from the disk", null, read);
    }

    /** @param cause may be null */
    public static NotLocalException unavailable(String reason, Throwable cause) {
        return new NotLocalException(reason, cause, null);
    }

    /** If not, the read has failed, and is worth repeating only after a pause. */
    public boolean isDownloading() {
        return download != null;
    }

    /** Completes normally, on any thread, when the download has ended in any way. Only if it {@link #isDownloading}. */
    public CompletableFuture<Void> ended() {
        return download.<Void>handle((result, failure) -> null).toCompletableFuture();
    }

    /** Repeats a read after each download that it needs. It blocks, so no other partition may depend on the thread. */
    public static <T> T await(Supplier<T> read) {
        while (true) {
            try {
                return read.get();
            } catch (NotLocalException e) {
                if (!e.isDownloading()) {
                    throw e;
                }
                e.awaitEnd();
            }
        }
    }

    private void awaitEnd() {
        try {
            ended().get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unavailable("the read from the bucket was interrupted", e);
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    /** As {@link #await}, but each attempt is a task of the executor, and no thread waits. */
    public static <T> CompletableFuture<T> retry(Supplier<T> read, Executor executor) {
        return CompletableFuture.supplyAsync(read, executor)
                .exceptionallyCompose(
                        failure -> failure.getCause() instanceof NotLocalException miss && miss.isDownloading()
                                ? miss.ended().thenCompose(ended -> retry(read, executor))
                                : CompletableFuture.failedFuture(failure));
    }
}
