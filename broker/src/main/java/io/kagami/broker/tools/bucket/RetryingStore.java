package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.protocol.platform.Platform;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Repeats requests through throttling and outages, so that a command of several hours survives them. */
final class RetryingStore implements ObjectStore {

    /** A server that has never responded is more likely a wrong address. */
    private static final long FIRST_CONTACT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long WARN_EVERY_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long BACKOFF_FIRST_MS = 50;
    private static final long BACKOFF_MAX_MS = 10_000;

    private final ObjectStore store;
    private final Duration patience;
    private final Consumer<String> warnings;
    private volatile long warningDueNanos;
    private volatile boolean responded;
    private volatile boolean closed;

    private interface Request<T> {
        T send() throws BucketException;
    }

    RetryingStore(ObjectStore store, Duration patience, Consumer<String> warnings) {
        this.store = store;
        this.patience = patience;
        this.warnings = warnings;
    }

    private <T> T retry(Request<T> request) throws BucketException {
        long startNanos = Platform.nanoTime();
        for (int attempt = 1; ; attempt++) {
            try {
                T response = request.send();
                responded = true;
                return response;
            } catch (BucketException e) {
                boolean throttled = e.kind() == BucketException.Kind.THROTTLED;
                long nowNanos = Platform.nanoTime();
                if (!(throttled || e.kind() == BucketException.Kind.UNAVAILABLE)
                        || nowNanos - startNanos > (responded || throttled ? patience.toNanos() : FIRST_CONTACT_NANOS)
                        || closed
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (nowNanos >= warningDueNanos) {
                    warningDueNanos = nowNanos + WARN_EVERY_NANOS;
                    warnings.accept("Retrying: " + e.getMessage());
                }
            }
            double jitter = Platform.current().newRandom().nextDouble();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(
                    RetryPolicy.backoffMs(attempt, BACKOFF_FIRST_MS, BACKOFF_MAX_MS, jitter)));
        }
    }

    @Override
    public void put(String key, List<ByteBuffer> parts) throws BucketException {
        retry(() -> {
            store.put(key, parts);
            return null;
        });
    }

    @Override
    public ByteBuffer get(String key) throws BucketException {
        return retry(() -> store.get(key));
    }

    @Override
    public void read(String key, long position, ByteBuffer target) throws BucketException {
        int start = target.position();
        retry(() -> {
            store.read(key, position, target.position(start));
            return null;
        });
    }

    @Override
    public void list(String directory, String afterKey, Predicate<Entry> visitor) throws BucketException {
        AtomicReference<String> visited = new AtomicReference<>(afterKey);
        retry(() -> {
            store.list(directory, visited.get(), entry -> {
                visited.set(entry.key());
                return visitor.test(entry);
            });
            return null;
        });
    }

    @Override
    public List<String> directories() throws BucketException {
        return retry(store::directories);
    }

    @Override
    public void delete(List<String> keys) throws BucketException {
        retry(() -> {
            store.delete(keys);
            return null;
        });
    }

    @Override
    public void close() {
        closed = true;
        store.close();
    }
}
