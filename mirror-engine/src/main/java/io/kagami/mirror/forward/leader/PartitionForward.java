package io.kagami.mirror.forward.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerAlias;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerIdRange;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.protocol.records.PlainBatches;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;

/**
 * One forwarded partition, for as long as this node leads it. A write is acknowledged only when this cluster has committed its copy, so no stop can lose it.
 * Used on the mirror's loop only.
 */
final class PartitionForward {
    /** Covers a deposed leader's lease, and the way of its last request. */
    private static final long FENCE_MS = ForwardContext.LEASE_MS + 4_000;

    /** The clients' default {@code request.timeout.ms}, after which they give up on the previous leader. */
    private static final long NEW_LEADER_MS = 30_000;

    /** The time for the source to replicate a batch, before which the mirror cannot see it. */
    private static final long SOURCE_COMMIT_MS = 1_000;

    private static final long TROUBLE_SHOWN_MS = 10_000;
    private static final int IDLE_QUEUES_MAX = 1_000;

    /** Where a write goes now. */
    enum Route {
        SOURCE,
        WAIT,
        FAIL,
        LOCAL
    }

    private record Appended(PendingWrite write, PartitionProduceResponse response) {
        long lastOffset() {
            return response.baseOffset() + write.records() - 1;
        }
    }

    private final ForwardContext context;
    private final LeaderContext mirror;
    private final MirrorPartition id;
    private final int electedEpoch;
    private final int namespace;
    private final long newLeaderUntilMs;
    private final CopyHealth health;
    private final RecentWriters writers;

    /** By producer id, or else by connection. */
    private final Map<Object, ProducerQueue> queues = new LinkedHashMap<>();

    /** Writes that the source has and this cluster has not committed. */
    private final Queue<Appended> returning = new PriorityQueue<>(Comparator.comparingLong(Appended::lastOffset));

    private Runnable cancelWake = () -> {};
    private int sent;
    private long fenceMs;

    /** Why the last write has failed, or null. */
    private String trouble;

    private long troubleAtMs;

    /** @param epochBeforeForwarding the elected epoch in which this node led before the topic was first forwarded, or {@link Leadership#NONE} */
    PartitionForward(ForwardContext context, MirrorPartition id, int namespace, int epochBeforeForwarding) {
        this.context = context;
        this.mirror = context.mirror();
        this.id = id;
        this.electedEpoch = mirror.leadership().electedEpoch(id);
        this.namespace = namespace;
        // After the stop, any write may create this object, long after the election.
        this.newLeaderUntilMs =
                context.nowMs() + (isForwarded() && electedEpoch != epochBeforeForwarding ? NEW_LEADER_MS : 0);
        this.fenceMs = context.nowMs() + FENCE_MS;
        this.writers = new RecentWriters(this::isOwn, fenceMs - Drain.STILL_MS);
        this.health = new CopyHealth(context, id, batches -> {
            if (isForwarded()) {
                mirror.meters().forward().writtenDirectly(writers.onBatches(batches, context.nowMs()));
            }
        });
    }

    MirrorPartition id() {
        return id;
    }

    /** Null if this leadership or this migration has ended. */
    private LocalTopic topic() {
        LocalTopic topic = mirror.cluster().topic(id.topic()).orElse(null);
        return topic != null
                        && topic.aliasNamespace() == namespace
                        && electedEpoch != Leadership.NONE
                        && mirror.leadership().electedEpoch(id) == electedEpoch
                ? topic
                : null;
    }

    boolean hasNewLeader() {
        return context.nowMs() < newLeaderUntilMs;
    }

    boolean isCurrent() {
        return topic() != null;
    }

    boolean isForwarded() {
        LocalTopic topic = topic();
        return topic != null && topic.isForwarded();
    }

    /** Whether the log may no longer be a copy of the source's. */
    boolean hasEnded() {
        LocalTopic topic = topic();
        return topic == null || topic.role().isStopped();
    }

    Route route() {
        LocalTopic topic = topic();
        if (topic == null) {
            return Route.FAIL;
        }
        if (topic.role().isStopped()) {
            return mirror.leadership().released(id) && returning.isEmpty() ? Route.LOCAL : Route.WAIT;
        }
        if (!topic.isForwarded()) {
            return Route.LOCAL;
        }
        if (topic.role().holdsWrites()) {
            return Route.WAIT;
        }
        return health.problem() == null ? Route.SOURCE : health.hasLastingProblem() ? Route.FAIL : Route.WAIT;
    }

    private boolean isOwn(long producerId) {
        long original = ProducerAlias.original(producerId, namespace);
        return ProducerAlias.isAlias(producerId)
                && (original >>> Integer.SIZE == 0
                        || ProducerIdRange.of(mirror.cluster().clusterId()).contains(original)
                        || queues.containsKey(original)
                        || queues.containsKey(producerId));
    }

    ProducerEntry stored(long producerId) {
        return mirror.local()
                .producer(id, mirror.leadership().released(id) ? producerId : ProducerAlias.of(producerId, namespace));
    }

    void add(ClientWrite write) {
        long producerId = BatchHeader.producerId(write.batch(), 0);
        queues.computeIfAbsent(
                        producerId < 0 ? write.connection() : producerId, key -> new ProducerQueue(this, context))
                .add(write);
    }

    /** The mirrored batch with this write's producer, epoch and sequences, or null. A redirected producer may have written it without an alias. */
    ProducerEntry.Batch withSameSequences(PendingWrite write) {
        if (!write.isIdempotent()) {
            return null;
        }
        ProducerEntry.Batch forwarded = write.findIn(stored(write.producerId()));
        return forwarded != null ? forwarded : write.findIn(mirror.local().producer(id, write.producerId()));
    }

    /**
     * Whether the write may be a redirected producer's retry of a batch that the mirror has yet to copy. The source would not recognize it
     * under the alias.
     *
     * @param arrivedAtMs when the producer first reached this leader
     */
    boolean awaitsDirectBatches(PendingWrite write, long arrivedAtMs) {
        long waitedMs = context.nowMs() - arrivedAtMs - SOURCE_COMMIT_MS;
        return waitedMs < ForwardStatus.LAG_MS_MAX
                && write.isIdempotent()
                && !ProducerAlias.isAlias(write.producerId())
                && !ProducerIdRange.of(mirror.cluster().clusterId()).contains(write.producerId())
                && stored(write.producerId()).epoch() == ProducerEntry.NO_EPOCH
                && context.fetch(id)
                        .filter(fetch -> fetch.status(Optional.empty()).completeAtMs()
                                >= mirror.executor().nowMs() - waitedMs)
                        .isEmpty();
    }

    void acceptDuplicate(PendingWrite write, ProducerEntry.Batch copy) {
        await(new Appended(
                write,
                new PartitionProduceResponse()
                        .setBaseOffset(copy.firstOffset())
                        .setLogAppendTimeMs(copy.timestampMs())));
    }

    long highWatermark() {
        return mirror.local().position(id).map(Position::highWatermark).orElse(0L);
    }

    void onSending(PendingWrite write) {
        sent++;
        if (write.isIdempotent()) {
            PlainBatches.stamp(
                    write.client().batch(),
                    ProducerAlias.of(write.producerId(), namespace),
                    write.epoch(),
                    write.sequence());
        } else {
            writers.expectAnonymous(write.records());
        }
    }

    void onAppended(PendingWrite write, PartitionProduceResponse response) {
        sent--;
        trouble = null;
        await(new Appended(write, response));
    }

    /** @param reason null if only this batch is at fault */
    void onRejected(PendingWrite write, String reason) {
        sent--;
        writers.expectAnonymous(write.isIdempotent() ? 0 : -write.records());
        onTrouble(reason);
    }

    void onUnknownOutcome(String reason) {
        sent--;
        fenceMs = context.nowMs() + FENCE_MS;
        onTrouble(reason);
    }

    void onTrouble(String reason) {
        trouble = reason;
        troubleAtMs = context.nowMs();
    }

    private void await(Appended appended) {
        boolean first =
                returning.isEmpty() || appended.lastOffset() < returning.peek().lastOffset();
        returning.add(appended);
        if (first) {
            watch();
        }
    }

    private void watch() {
        cancelWake.run();
        cancelWake = returning.isEmpty()
                ? () -> {}
                : mirror.local()
                        .onCommit(
                                id,
                                returning.peek().lastOffset(),
                                () -> mirror.executor().post(this::acknowledge));
    }

    private void acknowledge() {
        // In this order, the high watermark cannot include the control records of a stop.
        Optional<Position> log = mirror.local().position(id);
        if (hasEnded()) {
            failReturning(write -> true, "the partition's leader or state has changed");
        } else if (log.isPresent()) {
            while (!returning.isEmpty()
                    && returning.peek().lastOffset() < log.get().highWatermark()) {
                Appended done = returning.remove();
                if (isSkipped(done.write(), done.response())) {
                    done.write().queue().onSkipped(done.write());
                } else {
                    mirror.meters()
                            .forward()
                            .acknowledged(done.write().bytes(), done.write().records());
                    done.write().client().result().complete(Optional.of(done.response()));
                }
            }
            watch();
        }
    }

    /** Whether the mirror has passed the source's offsets for this write without copying its records. */
    boolean isSkipped(PendingWrite write, PartitionProduceResponse response) {
        long lastOffset = new Appended(write, response).lastOffset();
        return context.fetch(id)
                .filter(fetch -> fetch.hasSkipped(response.baseOffset(), lastOffset))
                .isPresent();
    }

    private void failReturning(Predicate<PendingWrite> which, String reason) {
        Predicate<Appended> due = each -> which.test(each.write());
        List<Appended> failed = returning.stream().filter(due).toList();
        returning.removeIf(due);
        failed.forEach(each -> each.write().queue().fail(each.write(), ClientWrite.UNKNOWN_OUTCOME, reason));
    }

    /** Follows the metadata and the deadlines. Returns whether writes remain. */
    boolean advance() {
        if (!returning.isEmpty()) {
            acknowledge();
            // The retry of a write without a producer id repeats its records, so it waits for the mirror as long as it
            // can.
            boolean failing = route() == Route.FAIL;
            long nowMs = context.nowMs();
            failReturning(
                    write -> nowMs >= write.deadlineMs() || (failing && write.isIdempotent()),
                    "the mirror has not copied it back in time");
        }
        boolean crowded = queues.size() > IDLE_QUEUES_MAX;
        queues.values().removeIf(queue -> !queue.isBusy() && (crowded || queue.isUnused()));
        queues.values().stream().filter(ProducerQueue::isBusy).forEach(ProducerQueue::advance);
        if (queues.isEmpty() && context.nowMs() >= fenceMs && health.problem() == null) {
            writers.expectNothing();
        }
        return !returning.isEmpty() || queues.values().stream().anyMatch(ProducerQueue::isBusy);
    }

    boolean hasProducers() {
        return !queues.isEmpty();
    }

    /** Null if writes succeed. */
    String problem() {
        return health.problem() != null
                ? health.problem()
                : context.nowMs() - troubleAtMs < TROUBLE_SHOWN_MS ? trouble : null;
    }

    ForwardStatus status() {
        LocalTopic topic = topic();
        return topic == null
                ? ForwardStatus.unknown(id, "its leader is changing")
                : new ForwardStatus(
                        id,
                        topic.forwardingIndex(),
                        problem(),
                        context.nowMs() < fenceMs,
                        sent + returning.size(),
                        context.fetch(id)
                                .map(fetch -> fetch.status(Optional.empty()).mirroredEnd())
                                .orElse(-1L),
                        writers.at(context.nowMs()));
    }

    void close() {
        failReturning(write -> true, ForwardLeader.CLOSED);
        queues.values().forEach(queue -> queue.refuseWaiting(ForwardLeader.CLOSED));
    }
}
