package io.kagami.broker.transaction;

import io.kagami.broker.network.peer.Peers;
import io.kagami.broker.partition.shard.CommitQueue;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends operations on partitions to other brokers, and combines those that wait for the same broker into one request. Nothing is retried.
 * Thread-safe.
 *
 * @param <T> the operation, such as a marker
 */
final class PeerBatcher<T> {
    private static final Logger LOG = LoggerFactory.getLogger(PeerBatcher.class);

    static final int IN_FLIGHT_MAX = 4;
    private static final int OPERATIONS_PER_REQUEST_MAX = 1_000;
    private static final int QUEUED_MAX = 10_000;
    /** A live broker responds within its commit timeout. Waiting longer would delay the switch to its successor. */
    private static final long TIMEOUT_MS = CommitQueue.TIMEOUT_MS + 1_000;

    /** The request and response of one API. */
    interface Api<T> {
        /** What the response identifies the operation by. Different operations with one key go in different requests. */
        Object key(T operation);

        /** @param operations with their partition numbers by topic */
        ApiMessage request(Map<T, Map<String, Set<Integer>>> operations);

        /** By key and partition. */
        Map<Object, Map<TopicPartition, Errors>> results(ApiMessage response);
    }

    private record Queued<T>(
            T operation,
            Collection<TopicPartition> partitions,
            CompletableFuture<Map<TopicPartition, Errors>> result) {}

    private final Peers peers;
    private final Api<T> api;
    private final Map<Integer, Destination> destinations = new ConcurrentHashMap<>();

    PeerBatcher(Peers peers, Api<T> api) {
        this.peers = peers;
        this.api = api;
    }

    /** Completes with each partition's error, and never exceptionally. NETWORK_EXCEPTION means that the outcome is unknown. */
    CompletionStage<Map<TopicPartition, Errors>> send(int broker, T operation, Collection<TopicPartition> partitions) {
        Queued<T> queued = new Queued<>(operation, partitions, new CompletableFuture<>());
        Destination destination = destinations.computeIfAbsent(broker, Destination::new);
        if (destination.offer(queued)) {
            Tasks.completeOnTimeout(queued.result(), Map.of(), TIMEOUT_MS);
            destination.flush();
        } else {
            queued.result().complete(Map.of());
        }
        return queued.result().thenApply(known -> {
            Map<TopicPartition, Errors> errors = new HashMap<>();
            partitions.forEach(at -> errors.put(at, known.getOrDefault(at, Errors.NETWORK_EXCEPTION)));
            return errors;
        });
    }

    private final class Destination {
        private final int broker;
        private final ArrayDeque<Queued<T>> queue = new ArrayDeque<>();
        private int inFlight;

        Destination(int broker) {
            this.broker = broker;
        }

        synchronized boolean offer(Queued<T> queued) {
            return queue.size() < QUEUED_MAX && queue.add(queued);
        }

        /** Empty if nothing may be sent now; otherwise the request counts as in flight. */
        private synchronized List<Queued<T>> take() {
            List<Queued<T>> batch = new ArrayList<>();
            Map<Object, T> byKey = new HashMap<>();
            Iterator<Queued<T>> waiting = queue.iterator();
            while (inFlight < IN_FLIGHT_MAX && batch.size() < OPERATIONS_PER_REQUEST_MAX && waiting.hasNext()) {
                Queued<T> next = waiting.next();
                T operation = next.operation();
                if (next.result().isDone()) {
                    waiting.remove(); // it has timed out
                } else if (byKey.computeIfAbsent(api.key(operation), key -> operation)
                        .equals(operation)) {
                    waiting.remove();
                    batch.add(next);
                }
            }
            inFlight += batch.isEmpty() ? 0 : 1;
            return batch;
        }

        void flush() {
            List<Queued<T>> batch = take();
            if (batch.isEmpty()) {
                return;
            }
            Map<T, Map<String, Set<Integer>>> operations = new LinkedHashMap<>();
            for (Queued<T> each : batch) {
                Map<String, Set<Integer>> topics = operations.computeIfAbsent(each.operation(), key -> new TreeMap<>());
                each.partitions().forEach(at -> topics.computeIfAbsent(at.topic(), key -> new TreeSet<>())
                        .add(at.partition()));
            }
            peers.request(broker, api.request(operations))
                    .thenApply(api::results)
                    .whenComplete((results, failure) -> onResponse(batch, results, failure));
        }

        private void onResponse(
                List<Queued<T>> batch, Map<Object, Map<TopicPartition, Errors>> results, Throwable failure) {
            synchronized (this) {
                inFlight--;
            }
            if (failure != null) {
                LOG.atDebug()
                        .addKeyValue("broker", broker)
                        .addKeyValue("reason", Causes.of(failure).toString())
                        .log("A transaction request to another broker failed");
            }
            for (Queued<T> each : batch) {
                each.result()
                        .complete(
                                failure == null ? results.getOrDefault(api.key(each.operation()), Map.of()) : Map.of());
            }
            flush();
        }
    }
}
