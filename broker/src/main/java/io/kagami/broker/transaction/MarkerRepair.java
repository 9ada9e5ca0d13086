package io.kagami.broker.transaction;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.transaction.core.LostMarkers;
import io.kagami.broker.transaction.core.LostMarkers.Open;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.log.LogView;
import io.kagami.log.core.ProducerEntry;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Writes markers again that a crash took from the end of a partition, after the coordinator had noted that all were written. Every shard of
 * {@code __transaction_state} is asked once, when it is loaded; when all could be read, what none of them can explain is named in the log.
 * It needs all logs and no concurrent writers, so it runs only on a single node. Thread-safe.
 */
final class MarkerRepair {
    private static final Logger LOG = LoggerFactory.getLogger(MarkerRepair.class);

    private final Cluster cluster;
    private final TxnMarkers markers;
    private final List<Open> found;
    private final Set<Open> unexplained = ConcurrentHashMap.newKeySet();
    private final Set<Integer> claimed = ConcurrentHashMap.newKeySet();
    private final AtomicInteger shardsLeft;

    private MarkerRepair(Cluster cluster, TxnMarkers markers, List<Open> found, int shards) {
        this.cluster = cluster;
        this.markers = markers;
        this.found = List.copyOf(found);
        this.unexplained.addAll(found);
        this.shardsLeft = new AtomicInteger(shards);
    }

    /**
     * Looks for what is open; only partitions that have something open are asked for it. Also after a clean stop, since the one before may have been a
     * crash, and a partition offline until then. Nobody may write yet.
     */
    static MarkerRepair find(Cluster cluster, Partitions partitions, TxnMarkers markers) {
        if (!cluster.image().brokers().singleNode()) {
            return new MarkerRepair(cluster, markers, List.of(), 0);
        }
        List<CompletableFuture<List<Open>>> asked = new ArrayList<>();
        for (Partition each : partitions.all()) {
            if (each.mode() == Mode.WRITABLE && hasOpen(each.view())) {
                asked.add(each.producers()
                        .handle((all, failure) -> failure == null ? open(each, all) : List.<Open>of())
                        .toCompletableFuture());
            }
        }
        List<Open> found = asked.stream()
                .map(CompletableFuture::join)
                .flatMap(List::stream)
                .toList();
        TopicImage topic = cluster.image().topics().get(TxnTopic.NAME);
        MarkerRepair repair = new MarkerRepair(cluster, markers, found, topic == null ? 0 : topic.partitions());
        if (topic == null) {
            repair.nameUnexplained();
        }
        return repair;
    }

    private static boolean hasOpen(LogView view) {
        return view.lastStableOffset() < view.endOffset();
    }

    private static List<Open> open(Partition partition, Collection<ProducerEntry> producers) {
        TopicPartition at = new TopicPartition(partition.topic(), partition.partition());
        return producers.stream()
                .filter(ProducerEntry::open)
                .map(each -> new Open(at, each.producerId(), each.epoch(), each.firstOffset()))
                .toList();
    }

    /** For a shard that is about to be loaded; null when it need not look at anything. */
    LostMarkers begin(int shard) {
        return found.isEmpty() || claimed.contains(shard) ? null : new LostMarkers(found);
    }

    /** Whether the loaded shard may repair: only once, because what was open at startup is out of date after it has served producers. */
    boolean claim(int shard) {
        return claimed.add(shard) && cluster.image().brokers().singleNode();
    }

    /** Completes when the markers are written, or cannot be. To be called once for each shard. */
    CompletionStage<Void> carryOut(LostMarkers.Verdict verdict, int coordinatorEpoch) {
        unexplained.removeAll(verdict.going());
        CompletableFuture<?>[] all = verdict.ended().entrySet().stream()
                .map(each -> write(each.getKey(), each.getValue(), coordinatorEpoch))
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(all).thenRun(() -> {
            if (shardsLeft.decrementAndGet() == 0) {
                nameUnexplained();
            }
        });
    }

    private CompletableFuture<Void> write(Open open, LostMarkers.End end, int coordinatorEpoch) {
        Marker marker = new Marker(end.producerId(), end.epoch(), end.commit(), coordinatorEpoch, Txn.EPOCH_BUMPS);
        return markers.writeAgain(marker, open.at())
                .<Void>handle((error, stopping) -> {
                    Object failure = stopping != null ? stopping : error == Errors.NONE ? null : error;
                    if (failure == null) {
                        unexplained.remove(open);
                    }
                    LOG.atLevel(failure == null ? Level.INFO : Level.WARN)
                            .addKeyValue("partition", open.at())
                            .addKeyValue("transactionalId", Printable.logValue(end.id()))
                            .addKeyValue("producerId", open.producerId())
                            .addKeyValue("firstOffset", open.firstOffset())
                            .addKeyValue("outcome", end.commit() ? "commit" : "abort")
                            .log(
                                    failure == null
                                            ? "The marker of a transaction was lost and has been written again"
                                            : "The marker of a transaction was lost and cannot be written now: "
                                                    + failure);
                    return null;
                })
                .toCompletableFuture();
    }

    private void nameUnexplained() {
        for (Open each : unexplained) {
            LOG.atWarn()
                    .addKeyValue("topic", each.at().topic())
                    .addKeyValue("partition", each.at().partition())
                    .addKeyValue("producerId", each.producerId())
                    .addKeyValue("startOffset", each.firstOffset())
                    .log(
                            "A transaction is open of which the coordinator does not know: read_committed readers wait for its end. "
                                    + "If its producer is gone, end it with: kafka-transactions --bootstrap-server HOST:PORT abort --topic "
                                    + each.at().topic() + " --partition "
                                    + each.at().partition() + " --start-offset "
                                    + each.firstOffset());
        }
    }
}
