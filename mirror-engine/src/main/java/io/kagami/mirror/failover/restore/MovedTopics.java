package io.kagami.mirror.failover.restore;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.failover.core.Receipt;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger.Stop;
import io.kagami.mirror.status.PartitionStatus;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finds the stopped topics whose applications have probably moved here for good: they have been writable for more than a day, and have taken
 * writes. Producers choose the timestamps of their records, so only the stop's receipt and the log end offsets count. Used on the mirror's loop only.
 */
public record MovedTopics(MirrorContext mirror, PartitionLeaders leaders) {
    private static final long DRILL_MAX_MS = Duration.ofDays(1).toMillis();

    /** The receipts come from the ledger, because a new coordinator may not have loaded them. A stop without one has only just ended. */
    void among(List<LocalTopic> stopped, Consumer<List<String>> then, Consumer<Throwable> failed) {
        if (stopped.isEmpty()) {
            then.accept(List.of());
            return;
        }
        List<Stop> stops = stopped.stream()
                .map(topic -> new Stop(topic.topicId(), topic.desiredIndex()))
                .toList();
        mirror.onLoop(mirror.ledger().receipts(stops), receipts -> select(receipts, then), failed);
    }

    private void select(List<Receipt> receipts, Consumer<List<String>> then) {
        long nowMs = mirror.executor().nowMs();
        List<Receipt> old = receipts.stream()
                .filter(receipt -> nowMs - receipt.stoppedAtMs() > DRILL_MAX_MS)
                .toList();
        leaders.statuses(
                old.stream().map(Receipt::topic).toList(),
                statuses -> then.accept(old.stream()
                        .filter(receipt -> !isUnwritten(receipt, statuses.of(receipt.topic())))
                        .map(Receipt::topic)
                        .sorted()
                        .toList()));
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
