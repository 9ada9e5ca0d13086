package io.kagami.protocol.client.admin;

import io.kagami.protocol.client.Node;
import io.kagami.protocol.platform.Pacer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.errors.LeaderNotAvailableException;

/**
 * Routes keys to their brokers, splits them into batches and paces those. Each distinct key gets exactly one result. The driver does not retry.
 * After a batch has failed, the broker's unsent batches fail with the same cause, because each could take a whole timeout.
 *
 * <p>It is used on one thread. Exchanges and receivers run there too, within the call or in a task of the executor.
 * A future completes after the last results, and fails only if the receiver has thrown.
 */
public final class AdminDriver {
    private static final int ANY_BROKER = -1;
    private static final Limits<String> COORDINATOR_LOOKUPS =
            Limits.<String>keys(1).inFlight(32, 1);

    /** The cluster that gets the requests. Its futures complete on the driver's thread. */
    public interface Brokers {
        Endpoint broker(int id);

        Endpoint anyBroker();

        CompletableFuture<Node> coordinator(String group);
    }

    /** @param broker -1 if any broker serves the keys */
    public record Batch<K>(int broker, Endpoint endpoint, List<K> keys) {
        public <R> CompletableFuture<R> send(Call<R> call) {
            return call.sendTo(endpoint);
        }
    }

    /** Sends the request for a batch, or several requests in turn. */
    public interface Exchange<K, V> {
        CompletableFuture<Map<K, Result<V>>> run(Batch<K> batch);
    }

    /** @param onResults gets the results of each batch as they arrive, so that a slow broker delays only its own keys */
    public record Job<K, V>(Limits<K> limits, Exchange<K, V> exchange, Consumer<Map<K, Result<V>>> onResults) {}

    private final Brokers brokers;
    private final Executor executor;

    public AdminDriver(Brokers brokers, Executor executor) {
        this.brokers = brokers;
        this.executor = executor;
    }

    /** A key with a negative leader fails with LEADER_NOT_AVAILABLE. */
    public <K, V> CompletableFuture<?> toLeaders(Collection<K> keys, ToIntFunction<K> leaderOf, Job<K, V> job) {
        Map<Integer, List<K>> byBroker = new TreeMap<>();
        List<K> leaderless = new ArrayList<>();
        for (K key : new LinkedHashSet<>(keys)) {
            int leader = leaderOf.applyAsInt(key);
            (leader < 0 ? leaderless : byBroker.computeIfAbsent(leader, id -> new ArrayList<>())).add(key);
        }
        if (!leaderless.isEmpty()) {
            fail(leaderless, new LeaderNotAvailableException("the partition has no leader"), job);
        }
        return send(byBroker, brokers::broker, job);
    }

    public <K, V> CompletableFuture<?> toAnyBroker(Collection<K> keys, Job<K, V> job) {
        return send(Map.of(ANY_BROKER, List.copyOf(new LinkedHashSet<>(keys))), any -> brokers.anyBroker(), job);
    }

    /** @param known returns a group's coordinator, or null to look it up */
    public <V> CompletableFuture<?> toCoordinators(
            Collection<String> groups, Function<String, Integer> known, Job<String, V> job) {
        Map<Integer, List<String>> byBroker = new TreeMap<>();
        List<String> unknown = new ArrayList<>();
        for (String group : new LinkedHashSet<>(groups)) {
            Integer broker = known.apply(group);
            (broker == null ? unknown : byBroker.computeIfAbsent(broker, id -> new ArrayList<>())).add(group);
        }
        Consumer<Map<String, Result<Node>>> onLocated = located -> located.forEach((group, node) -> {
            if (node.ok()) {
                byBroker.computeIfAbsent(node.value().id(), id -> new ArrayList<>())
                        .add(group);
            } else {
                fail(List.of(group), node.failure(), job);
            }
        });
        return toAnyBroker(unknown, new Job<>(COORDINATOR_LOOKUPS, this::locate, onLocated))
                .thenCompose(located -> send(byBroker, brokers::broker, job));
    }

    /** A failure concerns only this group, which may lack an ACL or a coordinator. */
    private CompletableFuture<Map<String, Result<Node>>> locate(Batch<String> batch) {
        String group = batch.keys().get(0);
        return brokers.coordinator(group)
                .handle((node, failure) -> Map.of(group, failure == null ? Result.of(node) : Result.failed(failure)));
    }

    private <K, V> CompletableFuture<?> send(
            Map<Integer, List<K>> byBroker, IntFunction<Endpoint> endpoints, Job<K, V> job) {
        Limits<K> limits = job.limits();
        return Pacer.each(
                byBroker.keySet(),
                limits.brokersAtOnce(),
                broker -> Pacer.each(
                        Batches.split(
                                byBroker.get(broker), limits.keysPerBatch(), limits.bytesPerBatch(), limits.bytesOf()),
                        limits.batchesPerBroker(),
                        new Lane<>(broker, endpoints, job)::send));
    }

    private static <K, V> void fail(List<K> keys, Throwable failure, Job<K, V> job) {
        Result<V> failed = Result.failed(failure);
        deliver(keys, key -> failed, job);
    }

    private static <K, V> void deliver(List<K> keys, Function<K, Result<V>> resultOf, Job<K, V> job) {
        Map<K, Result<V>> results = new LinkedHashMap<>();
        keys.forEach(key -> results.put(key, Objects.requireNonNullElseGet(resultOf.apply(key), Result::omitted)));
        job.onResults().accept(results);
    }

    /** The batches of one job for one broker. */
    private final class Lane<K, V> {
        private final int broker;
        private final IntFunction<Endpoint> endpoints;
        private final Job<K, V> job;
        private Throwable failure;

        Lane(int broker, IntFunction<Endpoint> endpoints, Job<K, V> job) {
            this.broker = broker;
            this.endpoints = endpoints;
            this.job = job;
        }

        CompletableFuture<Void> send(List<K> keys) {
            if (failure != null) {
                fail(keys, failure, job);
                return CompletableFuture.completedFuture(null);
            }
            return CompletableFuture.completedFuture(new Batch<>(broker, endpoints.apply(broker), keys))
                    .thenCompose(job.exchange()::run)
                    .handleAsync(
                            (results, cause) -> {
                                if (cause == null) {
                                    deliver(keys, results::get, job);
                                } else {
                                    failure = cause;
                                    fail(keys, cause, job);
                                }
                                return null;
                            },
                            executor);
        }
    }
}
