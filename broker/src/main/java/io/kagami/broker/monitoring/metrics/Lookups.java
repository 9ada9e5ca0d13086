package io.kagami.broker.monitoring.metrics;

import io.kagami.protocol.Causes;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Concurrent lookups for a scrape, with one deadline. A hung disk or node neither blocks the scrape nor accumulates work: a key is not looked up
 * again while its previous lookup is pending. One scrape at a time.
 */
final class Lookups<K> {
    private static final Logger LOG = LoggerFactory.getLogger(Lookups.class);
    static final long TIMEOUT_MS = 1000;

    private final String subject;
    private final long timeoutMs;
    private final Map<K, CompletableFuture<?>> pending = new HashMap<>();

    Lookups(String subject, long timeoutMs) {
        this.subject = subject;
        this.timeoutMs = timeoutMs;
    }

    /** Blocks until the deadline at most. The result omits the keys whose lookup has failed or is still pending. */
    <V> Map<K, V> run(Collection<K> keys, Function<K, CompletionStage<V>> lookup) {
        pending.values().removeIf(CompletableFuture::isDone);
        Map<K, CompletableFuture<V>> started = new HashMap<>();
        for (K key : keys) {
            if (!pending.containsKey(key)) {
                started.put(
                        key,
                        CompletableFuture.completedFuture(key)
                                .thenCompose(lookup)
                                .exceptionally(failure -> {
                                    logFailure(key, failure);
                                    return null;
                                }));
            }
        }
        pending.putAll(started);
        CompletableFuture.allOf(started.values().toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, timeoutMs, TimeUnit.MILLISECONDS)
                .join();
        Map<K, V> results = new HashMap<>();
        started.forEach((key, result) -> results.compute(key, (same, absent) -> result.getNow(null)));
        return results;
    }

    /** The metrics report the value as unknown; a warning would repeat with every scrape. */
    private void logFailure(K key, Throwable failure) {
        LOG.debug("The {} of {} cannot be read for the metrics: {}", subject, key, Causes.rootMessage(failure));
    }
}
