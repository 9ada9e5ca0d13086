package io.kagami.mirror.failover.tail;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.failover.tail.Tails.Reading;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Corrects tails that were measured by offsets, by having the partitions' leaders compare records. A measurement starts comparisons for a bounded
 * time, the longest waiting first. Used on the mirror's loop only.
 */
final class TailComparer {
    private static final long WORK_MS = 3_000;
    private static final long RETRY_MS = 10_000;
    private static final long WATCH_TIMEOUT_MS = 20_000;
    private static final long SALVAGE_TIMEOUT_MS = 60_000;
    private static final int PARTITIONS_AT_ONCE = 16;

    /** A source can replace records between two measurements, and end at the same offset in the same epoch. */
    private static final long REPEAT_MS = 300_000;

    /** @param range null if the comparison has failed */
    private record Attempt(TailRange range, int leaderEpoch, long atMs) {
        static final Attempt NEVER = new Attempt(null, -1, Long.MIN_VALUE);
    }

    private final MirrorContext mirror;
    private final MirrorPeers peers;
    private final Flow flow;
    private final Map<MirrorPartition, Attempt> attempts = new HashMap<>();

    TailComparer(MirrorContext mirror, MirrorPeers peers) {
        this.mirror = mirror;
        this.peers = peers;
        this.flow = mirror.flow();
    }

    /** @param forSalvage whether to compare unchanged partitions too, and to wait for an election */
    CompletableFuture<List<Reading>> compare(List<Reading> readings, boolean forSalvage) {
        long nowMs = mirror.executor().elapsedMs();
        List<Reading> results = new ArrayList<>(readings);
        List<Integer> due = IntStream.range(0, readings.size())
                .filter(i -> isComparable(readings.get(i)))
                .filter(i -> forSalvage
                        || isPending(readings.get(i))
                        || last(readings.get(i)).atMs() < nowMs - REPEAT_MS)
                .boxed()
                .sorted(Comparator.comparingLong(i -> last(readings.get(i)).atMs()))
                .toList();
        return flow.each(
                        due,
                        PARTITIONS_AT_ONCE,
                        i -> mirror.executor().elapsedMs() >= nowMs + WORK_MS
                                ? completedFuture(readings.get(i))
                                : locate(readings.get(i), forSalvage).thenApply(result -> results.set(i, result)))
                .thenApply(done -> results);
    }

    /** Whether the source's log has changed since its records were last compared. */
    boolean isPending(Reading reading) {
        Attempt last = last(reading);
        return isComparable(reading)
                && !(reading.searched().equals(last.range()) && reading.leaderEpoch() == last.leaderEpoch());
    }

    void removeIf(Predicate<Uuid> topicIds) {
        attempts.keySet().removeIf(id -> topicIds.test(id.topicId()));
    }

    PushCalls leader(MirrorPartition id) {
        return leader(id, SALVAGE_TIMEOUT_MS);
    }

    /** For a call that needs no log. */
    PushCalls thisNode() {
        return peers.on(mirror.leadership().self(), PushCalls.class, mirror.name(), SALVAGE_TIMEOUT_MS);
    }

    private PushCalls leader(MirrorPartition id, long timeoutMs) {
        int node = mirror.leadership().leader(id);
        if (node == Leadership.NONE) {
            throw new Refused(Errors.LEADER_NOT_AVAILABLE.code(), "the partition has no leader on the destination");
        }
        return peers.on(node, PushCalls.class, mirror.name(), timeoutMs);
    }

    private boolean isComparable(Reading reading) {
        return reading.unknown() == null
                && reading.startOffset() < reading.stableOffset()
                && reading.key().partition() < reading.topic().partitions();
    }

    private Attempt last(Reading reading) {
        return attempts.getOrDefault(reading.id(), Attempt.NEVER);
    }

    private CompletableFuture<Reading> locate(Reading reading, boolean forSalvage) {
        long timeoutMs = forSalvage ? SALVAGE_TIMEOUT_MS : WATCH_TIMEOUT_MS;
        Supplier<CompletableFuture<Tail>> call = () -> completedFuture(reading.id())
                .thenCompose(id -> flow.on(leader(id, timeoutMs).locateTail(id, reading.searched())))
                .thenCompose(start -> checkSaved(reading, reading.tail().beginningAt(start.offset()), timeoutMs));
        return (forSalvage ? flow.retry(RETRY_MS, call) : call.get()).handle((tail, failure) -> {
            Reading result =
                    failure == null ? reading.with(tail, null) : reading.with(reading.tail(), Texts.reason(failure));
            attempts.put(
                    reading.id(),
                    new Attempt(
                            failure == null ? result.searched() : null,
                            reading.leaderEpoch(),
                            mirror.executor().elapsedMs()));
            return result;
        });
    }

    /** This cluster's log cannot show that records were replaced which it has only in salvage files. A compacted batch looks like a replaced one. */
    private CompletableFuture<Tail> checkSaved(Reading reading, Tail tail, long timeoutMs) {
        if (tail.savedHash() == 0 || tail.savedOffset() <= reading.startOffset()) {
            return completedFuture(tail);
        } else if (tail.savedOffset() > reading.stableOffset()) {
            return completedFuture(tail.withSavedReplaced());
        }
        return flow.on(leader(reading.id(), timeoutMs)
                        .hashBatch(reading.id(), tail.sourceTopicId(), tail.savedOffset() - 1))
                .thenApply(hash -> hash.value() == tail.savedHash() ? tail : tail.withSavedReplaced());
    }
}
