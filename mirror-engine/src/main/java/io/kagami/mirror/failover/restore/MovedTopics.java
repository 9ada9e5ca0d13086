package io.kagami.mirror.failover.restore;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger.Stop;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.ledger.Receipt;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the stopped topics whose applications have probably moved here for good: they were drained or have been writable for more than a day, and have taken
 * writes. Producers choose the timestamps of their records, so only the stop's receipt and the log end offsets count. Used on the mirror's loop only.
 */
public record MovedTopics(MirrorContext mirror, PartitionLeaders leaders) {
    private static final long DRILL_MAX_MS = Duration.ofDays(1).toMillis();

    /** The receipts come from the ledger, because a new coordinator may not have loaded them. A stop without one has only just ended, and a drain is then assumed to have writes. */
    CompletableFuture<List<String>> among(List<LocalTopic> stopped) {
        if (stopped.isEmpty()) {
            return completedFuture(List.of());
        }
        List<Stop> stops = stopped.stream()
                .map(topic -> new Stop(topic.topicId(), topic.desiredIndex()))
                .toList();
        return mirror.flow().on(mirror.ledger().receipts(stops)).thenCompose(receipts -> select(receipts)
                .thenApply(written -> {
                    Set<String> known = receipts.stream().map(Receipt::topic).collect(Collectors.toSet());
                    Stream<String> unknown = stopped.stream()
                            .filter(topic -> topic.role().wasDrained() && !known.contains(topic.name()))
                            .map(LocalTopic::name);
                    return Stream.concat(written.stream(), unknown).sorted().toList();
                }));
    }

    private CompletableFuture<List<String>> select(List<Receipt> receipts) {
        long nowMs = mirror.executor().nowMs();
        List<Receipt> lasting = receipts.stream()
                .filter(receipt -> receipt.drained() || nowMs - receipt.stoppedAtMs() > DRILL_MAX_MS)
                .toList();
        return leaders.statuses(lasting.stream().map(Receipt::topic).toList()).thenApply(statuses -> lasting.stream()
                .filter(receipt -> !isUnwritten(receipt, statuses.of(receipt.topic())))
                .map(Receipt::topic)
                .toList());
    }

    /** False if a partition's end offset is unknown. */
    private static boolean isUnwritten(Receipt receipt, List<PartitionStatus> now) {
        return now.size() == receipt.partitions().size()
                && receipt.partitions().stream().allMatch(atStop -> now.get(atStop.partition())
                        .log()
                        .filter(log -> log.endOffset() <= atStop.endOffset())
                        .isPresent());
    }
}
