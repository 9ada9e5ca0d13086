package io.kagami.broker.bucket.store;

import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.log.disk.FileReason;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.platform.Platform;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Runs a backend on threads of its own. Nothing interrupts a hung mount or a name lookup, so only that lets every caller return at its
 * deadline. Visitors run on the caller's thread.
 */
final class BoundedStore implements ObjectStore {
    static final int THREADS = 64;

    /** Keeps a foreign object from exhausting the heap. */
    private static final int WHOLE_BYTES_MAX = 256 << 20;

    /** S3 returns empty pages while it skips delete markers. */
    private static final int EMPTY_PAGES_MAX = 10_000;

    private interface Work<T> {
        T run(Call call) throws IOException;
    }

    private final Backend backend;
    private final Duration timeout;
    private final ExecutorService pool = Platform.current().newPool("bucket-io", THREADS);
    private final Map<Call, CompletableFuture<?>> inFlight = new HashMap<>();
    private boolean closed;

    BoundedStore(Backend backend, Duration timeout) {
        this.backend = backend;
        this.timeout = timeout;
    }

    @Override
    public void put(String key, List<ByteBuffer> parts) throws BucketException {
        check(key);
        List<ByteBuffer> content = parts.stream().map(ByteBuffer::duplicate).toList();
        long length = content.stream().mapToLong(ByteBuffer::remaining).sum();
        run(key, call -> {
            backend.put(call, key, () -> call.stream(content), length);
            return null;
        });
    }

    @Override
    public ByteBuffer get(String key) throws BucketException {
        check(key);
        return run(
                key,
                call -> backend.read(call, key, 0, Backend.WHOLE, (bytes, size) -> {
                    if (size < 0) {
                        throw new BucketException(
                                Kind.UNAVAILABLE, key, "the response does not state the object's size");
                    }
                    if (size > WHOLE_BYTES_MAX) {
                        throw new BucketException(Kind.DAMAGED, key, "it has " + size + " bytes, which is too large");
                    }
                    return fill(call, bytes, ByteBuffer.allocate((int) size)).flip();
                }));
    }

    @Override
    public void read(String key, long position, ByteBuffer target) throws BucketException {
        check(key);
        if (target.hasRemaining()) {
            ByteBuffer range = target.slice();
            readEach(key, position, new int[] {target.remaining()}, () -> range, (index, bytes) -> {});
            target.position(target.limit());
        }
    }

    @Override
    public void readEach(String key, long position, int[] lengths, Supplier<ByteBuffer> buffers, RangeSink sink)
            throws BucketException {
        check(key);
        int length = IntStream.of(lengths).reduce(0, Math::addExact);
        long end = position + length;
        // A broken transfer starts again at the first range.
        AtomicInteger delivered = new AtomicInteger();
        run(
                key,
                call -> backend.read(call, key, position, length, (bytes, size) -> {
                    if (size >= 0 && size < end) {
                        throw new BucketException(
                                Kind.DAMAGED, key, "it has " + size + " bytes instead of at least " + end);
                    }
                    for (int i = 0; i < lengths.length; i++) {
                        ByteBuffer range = fill(call, bytes, buffers.get().slice(0, lengths[i]))
                                .flip();
                        if (delivered.compareAndSet(i, i + 1)) {
                            call.deliver(sink, i, range);
                        }
                    }
                    return length;
                }));
    }

    @Override
    public void list(String directory, String afterKey, Predicate<Entry> visitor) throws BucketException {
        check(directory.replaceFirst("/$", ""));
        Backend.Cursor cursor = backend.list(directory, afterKey);
        String previous = "";
        for (int emptyPages = 0; emptyPages < EMPTY_PAGES_MAX; emptyPages++) {
            Backend.Page page = run("", cursor::next);
            for (Entry entry : page.entries()) {
                if (!entry.key().startsWith(directory) || !follows(entry.key(), previous)) {
                    throw new BucketException(
                            Kind.MISCONFIGURED, "", "the server does not list the keys of " + directory + " in order");
                }
                previous = entry.key();
                emptyPages = 0;
                // Consoles store a folder as an empty object whose key ends in a slash.
                if (previous.compareTo(afterKey) > 0 && !previous.endsWith("/") && !visitor.test(entry)) {
                    return;
                }
            }
            if (page.last()) {
                return;
            }
        }
        throw new BucketException(Kind.UNAVAILABLE, "", "the listing of " + directory + " does not end");
    }

    @Override
    public List<String> directories() throws BucketException {
        List<String> used = new ArrayList<>();
        for (String name : new TreeSet<>(run("", backend::directories))) {
            if (isValid(name)) {
                list(name + "/", "", first -> {
                    used.add(name);
                    return false;
                });
            }
        }
        return used;
    }

    @Override
    public void delete(List<String> keys) throws BucketException {
        for (String key : keys) {
            check(key);
        }
        for (int from = 0; from < keys.size(); from += Backend.DELETIONS_MAX) {
            List<String> batch = List.copyOf(keys.subList(from, Math.min(keys.size(), from + Backend.DELETIONS_MAX)));
            run("", call -> {
                backend.delete(call, batch);
                return null;
            });
        }
    }

    @Override
    public void close() {
        List<Call> calls;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            inFlight.values().forEach(result -> result.completeExceptionally(closedFailure()));
            calls = List.copyOf(inFlight.keySet());
        }
        // HttpClient can throw if a request is aborted while its connection pool closes.
        calls.forEach(Call::abort);
        pool.shutdown();
        backend.close();
    }

    private <T> T run(String key, Work<T> work) throws BucketException {
        Call call = new Call(timeout);
        CompletableFuture<T> result = new CompletableFuture<>();
        Future<?> task = submit(call, work, result);
        try {
            while (true) {
                try {
                    return result.get(call.remainingNanos(), TimeUnit.NANOSECONDS);
                } catch (TimeoutException e) {
                    if (call.remainingNanos() <= 0) {
                        throw new BucketException(
                                Kind.UNAVAILABLE, key, "the request has stalled for " + timeout.toSeconds() + " s");
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BucketException(Kind.UNAVAILABLE, key, "the request was interrupted");
        } catch (ExecutionException e) {
            throw translate(key, e.getCause());
        } finally {
            call.end();
            task.cancel(false);
            synchronized (this) {
                inFlight.remove(call);
            }
        }
    }

    private synchronized <T> Future<?> submit(Call call, Work<T> work, CompletableFuture<T> result)
            throws BucketException {
        if (closed) {
            throw closedFailure();
        }
        inFlight.put(call, result);
        return pool.submit(() -> {
            try {
                result.complete(work.run(call));
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
        });
    }

    private static BucketException closedFailure() {
        return new BucketException(Kind.UNAVAILABLE, "", "the store is closed");
    }

    private static BucketException translate(String key, Throwable failure) {
        if (failure instanceof BucketException known) {
            return known;
        }
        BucketException translated = new BucketException(
                failure instanceof AccessDeniedException ? Kind.DENIED : Kind.UNAVAILABLE,
                key,
                failure instanceof IOException io ? FileReason.of(io) : failure.toString());
        translated.initCause(failure);
        return translated;
    }

    private static ByteBuffer fill(Call call, InputStream bytes, ByteBuffer target) throws IOException {
        call.copy(bytes, target);
        if (target.hasRemaining()) {
            throw new EOFException("the transfer ended early");
        }
        return target;
    }

    /** SeaweedFS sorts each directory by itself, which puts a/1 before a-b/1. */
    private static boolean follows(String key, String previous) {
        return key.compareTo(previous) > 0 || key.replace('/', '\0').compareTo(previous.replace('/', '\0')) > 0;
    }

    /** Keys also come from users and from objects, and must not lead out of the URL. */
    private static void check(String key) throws BucketException {
        if (!isValid(key)) {
            throw new BucketException(Kind.MISCONFIGURED, ConfigText.escape(key), "this is not a valid key");
        }
    }

    private static boolean isValid(String key) {
        List<String> segments = List.of(key.split("/", -1));
        return !segments.contains("")
                && !segments.contains(".")
                && !segments.contains("..")
                && key.chars().noneMatch(Character::isISOControl);
    }
}
