package io.kagami.broker.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.partition.Partition;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.TopicConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The periodic work on kept ranges. A range's leader frees, counts and moves its log, and the leader of its origin applies {@link OwnedRanges}. One
 * thread at a time calls {@link #round}, which does not block.
 */
final class KeptUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(KeptUpkeep.class);

    static final long ROUND_MS = 1_000;

    /** No writer waits this long before it commits. */
    private static final long ABANDONED_ROUNDS = 3_600;

    private static final long ROUNDS_AFTER_FAILURE = 30;
    private static final long COUNTED_BYTES_MAX = 64 << 20;

    /** @param highWatermark of the origin, if this node leads it */
    private record Seen(KeptRange range, long highWatermark, long sinceRound) {}

    private final KeptLeader leader;
    private final KeptStore store;

    /** By range, the round until which it is left alone. */
    private final Map<String, Long> busy = new ConcurrentHashMap<>();

    /** Counting reads whole logs, which must not displace the clients' reads. */
    private final Semaphore counting = new Semaphore(1);

    /** By range, the first offset from which this node has last measured its size. Without its accepted part, a range has only an estimate. */
    private final Map<String, Long> measuredFrom = new ConcurrentHashMap<>();

    private Map<String, Seen> seen = Map.of();
    private volatile long round;

    /** By node, the replicas of ranges in the image of this round. */
    private Map<Integer, Long> keptReplicas = Map.of();

    KeptUpkeep(KeptLeader leader) {
        this.leader = leader;
        this.store = leader.store();
    }

    void round() {
        long now = round + 1;
        round = now;
        busy.values().removeIf(until -> until <= now);
        ClusterImage image = leader.partitions().image();
        keptReplicas = image.topicIndex().keptRanges().stream()
                .flatMap(range -> KeptLogs.topic(image, range.name()).orElseThrow().partition(0).replicas().stream())
                .collect(Collectors.groupingBy(node -> node, Collectors.counting()));
        Map<String, Seen> next = new HashMap<>();
        for (KeptRange range : image.topicIndex().keptRanges()) {
            Optional<Partition> origin = leader.partitions()
                    .get(range.origin().topicId(), range.origin().partition())
                    .filter(log -> range.purpose().isOwned() && log.settled() && log.mode() != Partition.Mode.OFFLINE);
            long highWatermark = origin.map(Partition::highWatermark).orElse(-1L);
            Seen before = seen.get(range.name());
            Seen state = before != null && before.range().equals(range) && before.highWatermark() == highWatermark
                    ? before
                    : new Seen(range, highWatermark, now);
            next.put(range.name(), state);
            if (busy.putIfAbsent(range.name(), Long.MAX_VALUE) == null) {
                Flow.attempt(() -> tend(image, state, origin, now - state.sinceRound()))
                        .whenComplete((done, failure) -> onTended(range, failure));
            }
        }
        seen = next;
        measuredFrom.keySet().retainAll(next.keySet());
    }

    private void onTended(KeptRange range, Throwable failure) {
        if (failure == null) {
            busy.remove(range.name());
            return;
        }
        busy.put(range.name(), round + ROUNDS_AFTER_FAILURE);
        LOG.atWarn()
                .addKeyValue("range", range.id())
                .addKeyValue("partition", range.origin())
                .addKeyValue("reason", Texts.reason(failure))
                .log("The upkeep of a kept range has failed; retrying");
    }

    private CompletionStage<?> tend(ClusterImage image, Seen state, Optional<Partition> origin, long stillRounds) {
        KeptRange range = state.range();
        Optional<Partition> log = leader.led(range.name());
        boolean orphaned = image.partition(KeptStore.idOf(range.origin())).isEmpty();
        if (range.purpose().isOwned() && (origin.isPresent() || (orphaned && log.isPresent()))) {
            Optional<KeptRange> rest =
                    OwnedRanges.next(range, image, leader.cluster().nodeId(), state.highWatermark(), stillRounds > 0);
            if (!rest.equals(Optional.of(range))) {
                // The origin is flushed first, because its records replace those of the range.
                return origin.map(Partition::force)
                        .orElse(completedFuture(null))
                        .thenCompose(flushed -> replace(range, rest));
            }
        }
        return log.isEmpty() ? completedFuture(null) : tendLog(image, range, log.get(), stillRounds);
    }

    private CompletionStage<?> tendLog(ClusterImage image, KeptRange range, Partition log, long stillRounds) {
        // No tool can reach the range's configs, so it must return from the bucket with its origin.
        Map<String, String> offloading = image.topic(range.origin().topicId())
                .map(origin -> offloading(origin.configs()))
                .orElse(null);
        if (offloading != null
                && !offloading.equals(offloading(
                        KeptLogs.topic(image, range.name()).orElseThrow().configs()))) {
            return leader.cluster().propose(new TopicConfigChanged(log.topicId(), offloading));
        }
        if (range.isEmpty() && !ProduceJournals.isNeeded(range, image)) {
            return stillRounds < ABANDONED_ROUNDS ? completedFuture(null) : replace(range, Optional.empty());
        }
        List<SegmentFacts> segments = log.view().facts();
        long first = Math.min(range.logFromOffset(), log.highWatermark());
        if (range.shortened()
                && log.view().startOffset() < first
                && (!log.view().evicted().isEmpty()
                        || (segments.size() > 1 && segments.get(1).baseOffset() <= first))) {
            return log.deleteRecords(first);
        }
        Optional<List<Integer>> replicas = wantedReplicas(image, range);

        if (replicas.isPresent()) {
            return leader.cluster()
                    .propose(new ReplicationChange.PartitionsReassigned(List.of(
                            new ReplicationChange.Reassignment(new PartitionId(log.topicId(), 0), replicas.get()))));
        }
        boolean estimated = range.shortened()
                && !range.purpose().isOwned()
                && measuredFrom.getOrDefault(range.name(), -1L) != range.fromOffset();
        boolean due = estimated
                || (!range.isCounted() && range.logFromOffset() <= range.tally().countedOffset());
        if (due && (stillRounds > 0 || !range.purpose().isOwned()) && counting.tryAcquire()) {
            return Flow.attempt(() -> leader.count(log, range, COUNTED_BYTES_MAX))
                    .whenComplete((tally, failure) -> counting.release())
                    .thenCompose(tally -> replace(range, Optional.of(range.upTo(range.toOffset(), tally))))
                    .thenRun(() -> measuredFrom.put(range.name(), range.fromOffset()));
        }
        return completedFuture(null);
    }

    private static Map<String, String> offloading(Map<String, String> configs) {
        String key = TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG;
        return Map.of(key, configs.getOrDefault(key, "false"));
    }

    private CompletionStage<Void> replace(KeptRange expected, Optional<KeptRange> next) {
        return store.change(expected.name(), now -> now.equals(expected) ? next : Optional.of(now));
    }

    /** No tool lists the range's topic, so it follows the reassignments of its origin. Once that is deleted, it leaves the nodes that have been emptied. */
    private Optional<List<Integer>> wantedReplicas(ClusterImage image, KeptRange range) {
        PartitionImage own = KeptLogs.topic(image, range.name()).orElseThrow().partition(0);
        return image.partition(KeptStore.idOf(range.origin()))
                .map(KeptUpkeep::settledReplicas)
                .orElseGet(() -> withoutEmptied(image, own.target()))
                .filter(wanted -> !Set.copyOf(wanted).equals(Set.copyOf(own.target())));
    }

    private static Optional<List<Integer>> settledReplicas(PartitionImage partition) {
        return Optional.of(partition.replicas()).filter(replicas -> !partition.reassigning() && !replicas.isEmpty());
    }

    /** The nodes of the ledger take their place. */
    private Optional<List<Integer>> withoutEmptied(ClusterImage image, List<Integer> replicas) {
        return Optional.ofNullable(image.topics().get(OwnTopics.MIRROR_LEDGER))
                .flatMap(ledger -> settledReplicas(ledger.partition(0)))
                .map(spares -> Stream.concat(
                                replicas.stream()
                                        .filter(node -> image.topicIndex().replicasOn(node)
                                                > keptReplicas.getOrDefault(node, 0L)),
                                spares.stream())
                        .distinct()
                        .limit(replicas.size())
                        .toList());
    }
}
