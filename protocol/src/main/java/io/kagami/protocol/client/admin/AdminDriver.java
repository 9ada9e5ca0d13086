package io.kagami.protocol.client.admin;

import io.kagami.protocol.client.Node;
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
 * <p>It is used on one thread. Exchanges and callbacks run there too, within the call or in a task of the executor.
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

    /**
     * @param onResults gets the results of each batch as they arrive, so that a slow broker delays only its own keys
     * @param done runs after the last results
     */
    public record Job<K, V>(
            Limits<K> limits, Exchange<K, V> exchange, Consumer<Map<K, Result<V>>> onResults, Runnable done) {
        /** Passes all results at the end. */
        public static <K, V> Job<K, V> collecting(
                Limits<K> limits, Exchange<K, V> exchange, Consumer<Map<K, Result<V>>> done) {
            Map<K, Result<V>> all = new LinkedHashMap<>();
            return new Job<>(limits, exchange, all::putAll, () -> done.accept(all));
        }
    }

    private final Brokers brokers;
    private final Executor executor;

    public AdminDriver(Brokers brokers, Executor executor) {
        this.brokers = brokers;
        this.executor = executor;
    }

    /** A key with a negative leader fails with LEADER_NOT_AVAILABLE. */
    public <K, V> void toLeaders(Collection<K> keys, ToIntFunction<K> leaderOf, Job<K, V> job) {
        Map<Integer, List<K>> byBroker = new TreeMap<>();
        List<K> leaderless = new ArrayList<>();
        for (K key : new LinkedHashSet<>(keys)) {
            int leader = leaderOf.applyAsInt(key);
            (leader < 0 ? leaderless : byBroker.computeIfAbsent(leader, id -> new ArrayList<>())).add(key);
        }
        if (!leaderless.isEmpty()) {
            fail(leaderless, new LeaderNotAvailableException("the partition has no leader"), job);
        }
        send(byBroker, brokers::broker, job);
    }

    public <K, V> void toAnyBroker(Collection<K> keys, Job<K, V> job) {
        send(Map.of(ANY_BROKER, List.copyOf(new LinkedHashSet<>(keys))), any -> brokers.anyBroker(), job);
    }

    /** @param known returns a group's coordinator, or null to look it up */
    public <V> void toCoordinators(Collection<String> groups, Function<String, Integer> known, Job<String, V> job) {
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
        toAnyBroker(
                unknown,
                new Job<>(COORDINATOR_LOOKUPS, this::locate, onLocated, () -> send(byBroker, brokers::broker, job)));
    }

    /** A failure concerns only this group, which may lack an ACL or a coordinator. */
    private CompletableFuture<Map<String, Result<Node>>> locate(Batch<String> batch) {
        String group = batch.keys().get(0);
        return brokers.coordinator(group)
                .handle((node, failure) -> Map.of(group, failure == null ? Result.of(node) : Result.failed(failure)));
    }

    private <K, V> void send(Map<Integer, List<K>> byBroker, IntFunction<Endpoint> endpoints, Job<K, V> job) {
        Limits<K> limits = job.limits();
        Pacer.run(
                byBroker.keySet(),
                limits.brokersAtOnce(),
                (broker, brokerDone) -> Pacer.run(
                        Batches.split(
                                byBroker.get(broker), limits.keysPerBatch(), limits.bytesPerBatch(), limits.bytesOf()),
                        limits.batchesPerBroker(),
                        new Lane<>(broker, endpoints, job)::send,
                        brokerDone),
                job.done());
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

        void send(List<K> keys, Runnable next) {
            if (failure != null) {
                fail(keys, failure, job);
                next.run();
                return;
            }
            // The callbacks run in a task of their own, because a future would hide their exceptions.
            CompletableFuture.completedFuture(new Batch<>(broker, endpoints.apply(broker), keys))
                    .thenCompose(job.exchange()::run)
                    .whenComplete((results, cause) -> executor.execute(() -> {
                        if (cause == null) {
                            deliver(keys, results::get, job);
                        } else {
                            failure = cause;
                            fail(keys, cause, job);
                        }
                        next.run();
                    }));
        }
    }
}
