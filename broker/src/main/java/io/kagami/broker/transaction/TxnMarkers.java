package io.kagami.broker.transaction;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.network.peer.Peers;
import io.kagami.broker.partition.shard.CoordinatorTerm;
import io.kagami.broker.partition.shard.CoordinatorTimerLoop;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Delivers the markers that end a transaction to the leaders of its partitions, and retries until each one is committed. Thread-safe. */
final class TxnMarkers {
    private static final Logger LOG = LoggerFactory.getLogger(TxnMarkers.class);
    private static final long TRY_AGAIN_MS = 200;

    private final Cluster cluster;
    private final CurrentImage currentImage;
    private final LocalMarkers local;
    private final PeerBatcher<Marker> remote;
    private final CoordinatorTimerLoop timers;

    TxnMarkers(
            Cluster cluster, CurrentImage currentImage, LocalMarkers local, Peers peers, CoordinatorTimerLoop timers) {
        this.cluster = cluster;
        this.currentImage = currentImage;
        this.local = local;
        this.remote = new PeerBatcher<>(peers, new WriteMarkersApi());
        this.timers = timers;
    }

    /**
     * Completes when every partition has committed its marker, or needs none any more: it was deleted, is mirrored, or has a later epoch.
     * Fails when the term or the broker ends first.
     */
    CompletionStage<Void> write(Txn ending, CoordinatorTerm term) {
        if (ending.partitions().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Delivery delivery = new Delivery(ending, term);
        delivery.send(ending.partitions());
        return delivery.done;
    }

    /** Writes one marker to a partition of this broker. Retries only while a shard is loading or a loop is busy. */
    CompletionStage<Errors> writeAgain(Marker marker, TopicPartition at) {
        return local.write(marker, at).thenCompose(error -> {
            if (error != Errors.COORDINATOR_LOAD_IN_PROGRESS && error != Errors.REQUEST_TIMED_OUT) {
                return CompletableFuture.completedFuture(error);
            }
            CompletableFuture<Void> backoff = new CompletableFuture<>();
            timers.in(TRY_AGAIN_MS, () -> backoff.complete(null));
            return backoff.thenCompose(over -> writeAgain(marker, at));
        });
    }

    private static Optional<PartitionImage> find(ClusterImage image, TopicPartition at) {
        TopicImage topic = image.topics().get(at.topic());
        return topic == null || at.partition() < 0 || at.partition() >= topic.partitions()
                ? Optional.empty()
                : Optional.of(topic.partition(at.partition()));
    }

    /** The markers of one transaction. */
    private final class Delivery {
        private final String transactionalId;
        private final Marker marker;
        private final CoordinatorTerm term;
        private final Set<TopicPartition> missing = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Void> done = new CompletableFuture<>();

        Delivery(Txn ending, CoordinatorTerm term) {
            this.transactionalId = ending.id();
            this.marker = new Marker(
                    ending.producerId(),
                    ending.epoch(),
                    ending.phase() == TxnPhase.PREPARE_COMMIT,
                    term.epoch(),
                    ending.version());
            this.term = term;
            missing.addAll(ending.partitions());
        }

        void send(Collection<TopicPartition> partitions) {
            if (abandoned()) {
                return;
            }
            ClusterImage image = cluster.image();
            Map<Integer, List<TopicPartition>> byLeader = new HashMap<>();
            for (TopicPartition at : partitions) {
                PartitionImage partition = find(image, at).orElse(null);
                if (partition == null) {
                    onResult(at, Errors.UNKNOWN_TOPIC_OR_PARTITION);
                } else if (partition.ledBy(cluster.nodeId())) {
                    local.write(marker, at).thenAccept(error -> onResult(at, error));
                } else if (partition.leader() == PartitionImage.NO_LEADER) {
                    onResult(at, Errors.LEADER_NOT_AVAILABLE);
                } else {
                    byLeader.computeIfAbsent(partition.leader(), leader -> new ArrayList<>())
                            .add(at);
                }
            }
            byLeader.forEach(
                    (leader, led) -> remote.send(leader, marker, led).thenAccept(all -> all.forEach(this::onResult)));
        }

        private void onResult(TopicPartition at, Errors error) {
            switch (error) {
                case NONE, INVALID_PRODUCER_EPOCH -> finish(at);
                case TRANSACTION_COORDINATOR_FENCED -> onFenced(at);
                // Either broker's image may lag behind the creation of the partition.
                case UNKNOWN_TOPIC_OR_PARTITION ->
                    withCurrentImage(
                            image -> finishOrRetry(at, error, find(image, at).isEmpty()));
                // A topic that has left its mirror is read-only until its stop has ended, but needs the marker then.
                case INVALID_REQUEST -> {
                    TopicImage topic = cluster.image().topics().get(at.topic());
                    finishOrRetry(at, error, topic != null && topic.mirrored());
                }
                default -> finishOrRetry(at, error, false);
            }
        }

        /** Usually the shard has a new leader, and the barrier ends the term. A forged epoch must not disable the shard, though. */
        private void onFenced(TopicPartition at) {
            term.fence();
            withCurrentImage(image -> {
                term.unfence();
                LOG.atWarn()
                        .addKeyValue("partition", at)
                        .addKeyValue("transactionalId", Printable.logValue(transactionalId))
                        .addKeyValue("coordinatorEpoch", marker.coordinatorEpoch())
                        .log("The partition rejects a marker because it has one with a higher coordinator epoch. "
                                + "If the transaction stays open there, end it with kafka-transactions abort");
                finish(at);
            });
        }

        private void withCurrentImage(Consumer<ClusterImage> decision) {
            currentImage.get().whenComplete((image, failure) -> {
                if (abandoned()) {
                    return;
                }
                if (failure == null) {
                    decision.accept(image);
                } else {
                    later(() -> withCurrentImage(decision));
                }
            });
        }

        private void finishOrRetry(TopicPartition at, Errors error, boolean unneeded) {
            if (unneeded) {
                finish(at);
                return;
            }
            LOG.atLevel(error == Errors.CLUSTER_AUTHORIZATION_FAILED ? Level.WARN : Level.DEBUG)
                    .addKeyValue("partition", at)
                    .addKeyValue("transactionalId", Printable.logValue(transactionalId))
                    .addKeyValue("reason", error)
                    .log("A marker could not be written; trying again");
            later(() -> send(List.of(at)));
        }

        private void finish(TopicPartition at) {
            missing.remove(at);
            if (missing.isEmpty()) {
                done.complete(null);
            }
        }

        private boolean abandoned() {
            boolean ended = term.ended();
            if (ended) {
                done.completeExceptionally(new ShardUnavailable(Errors.NOT_COORDINATOR, "the shard was unloaded"));
            }
            return ended;
        }

        private void later(Runnable retry) {
            try {
                timers.in(TRY_AGAIN_MS, retry);
            } catch (RejectedExecutionException e) {
                done.completeExceptionally(e); // the broker stops; the next leader finds the decision in the log
            }
        }
    }
}
