package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.partition.LeaderResponse;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.log.LogView;
import io.kagami.mirror.core.copy.FetchSession;
import io.kagami.mirror.core.copy.FetchSession.Plan;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates some partitions from one leader over one connection. A fetch offset acknowledges everything below it, so the next request
 * leaves only when the last response is in the logs. Thread-safe; it has no thread and runs on whichever completes a step.
 */
final class ReplicaFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFetcher.class);
    /** The leader usually applies a metadata change within milliseconds of the follower. */
    private static final long BACKOFF_MIN_MS = 10;

    private static final long BACKOFF_MAX_MS = 1_000;
    private static final long RECONNECT_MS = 250;
    private static final long WARN_EVERY_MS = 10_000;

    /** A follower without room discards the records, but must still learn the leader's log start offset. */
    private static final long FULL_DISK_MS = 3_000;

    /** A truncation waits for the metadata quorum, which the other partitions of the fetch must not do for long. */
    private static final long TRUNCATION_WAIT_MS = 200;

    /** The connection's thread appends up to this much of a response. The rest is left to the partition loops, which write in parallel. */
    private static final int INLINE_BYTES_MAX = 64 << 10;

    /** A replica, and the leader epoch in which it follows this leader. */
    record Assignment(Replica replica, int leaderEpoch) {}

    /** What tells the leader which consumers a replica can serve. */
    private record Offer(long startOffset, long highWatermark) {}

    /** The appends of one response that the connection's thread runs itself. */
    private static final class InlineAppends {
        private final List<Runnable> turns = new ArrayList<>();
        private int bytesLeft;

        InlineAppends(int bytesMax) {
            bytesLeft = bytesMax;
        }

        CompletionStage<Void> replicate(Replica replica, LeaderResponse response) {
            int bytes = response.records().remaining();
            if (response.truncates() || bytes >= bytesLeft) {
                return replica.replicate(response);
            }
            bytesLeft -= bytes;
            return replica.replicate(response, turns::add);
        }
    }

    private final int leader;
    private final FetcherContext context;
    private final FetchSession<PartitionId> session = new FetchSession<>();
    /** Partitions outside the session, with the time at which they enter it. */
    private final Map<PartitionId, Long> waiting = new LinkedHashMap<>();

    private final Map<PartitionId, Long> backoffsMs = new HashMap<>();
    /** As last sent for the partitions in the session. */
    private final Map<PartitionId, Offer> offers = new HashMap<>();

    /** Partitions whose offer may differ from the one that was sent. */
    private final Set<PartitionId> offersToCheck = new LinkedHashSet<>();

    private final ReadLease.Renewal leases = new ReadLease.Renewal();
    private final Map<PartitionId, Assignment> assigned = new HashMap<>();
    /** No waiting partition is due before this time. */
    private long nextDueMs = Long.MAX_VALUE;

    private long lagWarningDueMs = Long.MIN_VALUE;
    private Connection connection;
    /** Whether a connection attempt, a request, its appends or a reconnect delay is in progress. */
    private boolean busy;

    private boolean timerSet;
    private boolean failing;
    private boolean closed;

    ReplicaFetcher(int leader, FetcherContext context) {
        this.leader = leader;
        this.context = context;
    }

    /** Also called with the current assignment when its replica may have changed. Takes effect with the next request. */
    synchronized void assign(PartitionId id, Assignment assignment) {
        if (!assignment.equals(assigned.get(id))) {
            backoffsMs.remove(id);
            pause(id, 0);
            assigned.put(id, assignment);
        } else if (context.servesConsumers() && offers.containsKey(id)) {
            offersToCheck.add(id);
        }
    }

    @SuppressWarnings("ReferenceEquality") // an equal successor is another object
    synchronized void unassign(Replica replica) {
        PartitionId id = replica.id();
        Assignment current = assigned.get(id);
        // A mirror creates a topic again with the same id.
        if (current != null && current.replica() == replica) {
            leaveSession(id);
            waiting.remove(id);
            backoffsMs.remove(id);
            assigned.remove(id);
        }
    }

    synchronized boolean isEmpty() {
        return assigned.isEmpty();
    }

    synchronized void close() {
        closed = true;
        if (connection != null) {
            connection.close();
        }
    }

    /** Sends the next request, unless one is in progress. */
    synchronized void pump() {
        if (busy || closed) {
            return;
        }
        if (connection == null) {
            busy = true;
            context.peers().connectFetcher(leader).whenComplete(this::onConnected);
            return;
        }
        resendChangedOffers();
        long waitMs = admitWaiting();
        if (session.isEmpty()) {
            if (!timerSet) {
                timerSet = true;
                context.schedule(this::onTimer, waitMs);
            }
            return;
        }
        busy = true;
        Plan<PartitionId> plan = session.next();
        long sentNanos = Platform.nanoTime();
        connection
                .send(request(plan, (int) waitMs))
                .whenComplete((reply, failure) -> onResponse(plan, sentNanos, reply, failure));
    }

    /** Retention and failed reads change an offer without a response of the leader. */
    private void resendChangedOffers() {
        for (PartitionId id : List.copyOf(offersToCheck)) {
            Assignment assignment = assigned.get(id);
            Offer sent = offers.get(id);
            // Nothing announces the end of a suspension.
            if (sent.highWatermark() != ReadLease.NO_OFFER) {
                offersToCheck.remove(id);
            }
            if (assignment.replica().mode() == Mode.OFFLINE || !sent.equals(offer(assignment))) {
                position(id);
            }
        }
    }

    /** A replica that is not settled ignores responses, so it must not ask for an immediate one. */
    private Offer offer(Assignment assignment) {
        Replica replica = assignment.replica();
        return new Offer(
                replica.view().startOffset(),
                context.servesConsumers() && replica.settled()
                        ? replica.lease().offer(assignment.leaderEpoch(), Platform.nanoTime())
                        : ReadLease.NO_OFFER);
    }

    private synchronized void onConnected(Connection opened, Throwable failure) {
        if (failure != null) {
            reconnect(Causes.of(failure).getMessage());
        } else if (closed) {
            opened.close();
        } else {
            connection = opened;
            resume();
        }
    }

    private synchronized void onTimer() {
        timerSet = false;
        pump();
    }

    private synchronized void resume() {
        busy = false;
        pump();
    }

    private void reconnect(String reason) {
        if (!failing && !closed) {
            LOG.warn("Cannot fetch from broker {}; retrying: {}", leader, reason);
        }
        failing = true;
        if (connection != null) {
            connection.close();
            connection = null;
        }
        session.reset();
        context.schedule(this::resume, RECONNECT_MS);
    }

    /** Puts the partitions that are due into the session, and returns how long the leader may hold the next request. */
    private long admitWaiting() {
        long nowMs = context.nowMs().getAsLong();
        if (nextDueMs <= nowMs) {
            for (PartitionId id : List.copyOf(waiting.keySet())) {
                if (waiting.get(id) <= nowMs) {
                    waiting.remove(id);
                    position(id);
                }
            }
            nextDueMs = waiting.values().stream().min(Long::compare).orElse(Long.MAX_VALUE);
        }
        return Math.max(1, Math.min(nowMs + context.config().fetchWaitMaxMs(), nextDueMs) - nowMs);
    }

    @SuppressWarnings("ReferenceEquality") // an equal successor is another object
    private void position(PartitionId id) {
        Assignment assignment = assigned.get(id);
        Replica replica = assignment.replica();
        if (replica.mode() == Mode.OFFLINE) {
            pause(id, BACKOFF_MAX_MS);
            return;
        }
        long throttleMs = context.throttle().applies(replica, context.self())
                ? context.throttle().delayMs()
                : 0;
        if (throttleMs > 0) {
            pause(id, Math.min(throttleMs, BACKOFF_MAX_MS));
            return;
        }
        LogView view = replica.view();
        // After a truncation, the log end is no acknowledgement in the earlier epoch.
        if (replica.leaderEpoch() != assignment.leaderEpoch()) {
            pause(id, BACKOFF_MIN_MS);
            return;
        }
        if (replica.dropsDamagedTail(context.self(), assignment.leaderEpoch())
                || (view.intactEndOffset() < view.endOffset() && replica.view() != view)) {
            pause(id, BACKOFF_MIN_MS);
            return;
        }
        session.put(
                id,
                new Slot(
                        view.endOffset(),
                        view.lastEpoch(),
                        assignment.leaderEpoch(),
                        context.config().fetchPartitionBytesMax()));
    }

    private void pause(PartitionId id, long ms) {
        leaveSession(id);
        long dueMs = context.nowMs().getAsLong() + ms;
        waiting.put(id, dueMs);
        nextDueMs = Math.min(nextDueMs, dueMs);
    }

    private void leaveSession(PartitionId id) {
        session.remove(id);
        if (offers.remove(id) != null) {
            offersToCheck.remove(id);
            assigned.get(id).replica().lease().leave(leases);
        }
    }

    private FetchRequestData request(Plan<PartitionId> plan, int waitMs) {
        Map<Uuid, FetchTopic> topics = new LinkedHashMap<>();
        plan.toSend()
                .forEach((id, slot) -> topics.computeIfAbsent(
                                id.topicId(), topicId -> new FetchTopic().setTopicId(topicId))
                        .partitions()
                        .add(partition(id, slot)));
        return new FetchRequestData()
                .setReplicaState(new FetchRequestData.ReplicaState()
                        .setReplicaId(context.self())
                        .setReplicaEpoch(context.brokerEpoch()))
                .setMaxWaitMs(waitMs)
                .setMinBytes(1)
                .setMaxBytes(context.config().fetchResponseBytesMax())
                .setSessionId(plan.sessionId())
                .setSessionEpoch(plan.sessionEpoch())
                .setTopics(new ArrayList<>(topics.values()))
                .setForgottenTopicsData(plan.toForget().stream()
                        .map(id -> new ForgottenTopic().setTopicId(id.topicId()).setPartitions(List.of(id.partition())))
                        .toList());
    }

    private FetchPartition partition(PartitionId id, Slot slot) {
        Offer offer = offer(assigned.get(id));
        offers.put(id, offer);
        if (context.servesConsumers()) {
            offersToCheck.add(id);
        }
        return new FetchPartition()
                .setPartition(id.partition())
                .setCurrentLeaderEpoch(slot.leaderEpoch())
                .setFetchOffset(slot.offset())
                .setLastFetchedEpoch(slot.lastEpoch())
                .setLogStartOffset(offer.startOffset())
                .setHighWatermark(offer.highWatermark())
                .setPartitionMaxBytes(slot.bytesMax());
    }

    /** Appends outside the lock, which the replication loop needs. If the response has overtaken {@link #pump}, this is not the connection's thread. */
    private void onResponse(Plan<PartitionId> plan, long sentNanos, Reply reply, Throwable failure) {
        InlineAppends inline = new InlineAppends(Thread.holdsLock(this) ? 0 : INLINE_BYTES_MAX);
        try {
            dispatch(plan, sentNanos, reply, failure, inline);
        } finally {
            inline.turns.forEach(Runnable::run);
        }
    }

    private synchronized void dispatch(
            Plan<PartitionId> plan, long sentNanos, Reply reply, Throwable failure, InlineAppends inline) {
        if (failure != null) {
            reconnect(Causes.of(failure).getMessage());
            return;
        }
        FetchResponseData response = (FetchResponseData) reply.body();
        Errors error = Errors.forCode(response.errorCode());
        if (error != Errors.NONE) {
            reply.close();
            session.evicted();
            if (error == Errors.FETCH_SESSION_ID_NOT_FOUND || error == Errors.INVALID_FETCH_SESSION_EPOCH) {
                resume();
            } else {
                reconnect(error.message());
            }
            return;
        }
        if (failing) {
            failing = false;
            LOG.info("Fetching from broker {} again", leader);
        }
        session.onAnswer(response.sessionId());
        List<CompletableFuture<?>> appends = new ArrayList<>();
        for (FetchableTopicResponse topic : response.responses()) {
            for (PartitionData data : topic.partitions()) {
                PartitionId id = new PartitionId(topic.topicId(), data.partitionIndex());
                Slot asked = session.asked(id, plan.number());
                if (asked != null) {
                    appends.add(apply(id, asked, data, inline));
                }
            }
        }
        // Only now, when the errors have revoked theirs.
        leases.renew(sentNanos, context.config().fetchWaitMaxMs());
        for (PartitionId id : plan.toSend().keySet()) {
            if (offers.containsKey(id)) {
                assigned.get(id).replica().lease().join(leases);
            }
        }
        CompletableFuture.allOf(appends.toArray(CompletableFuture<?>[]::new)).whenComplete((done, bug) -> {
            reply.close();
            if (bug != null) {
                LOG.error("Handling a fetch response of broker {} failed", leader, bug);
            }
            resume();
        });
    }

    private CompletableFuture<?> apply(PartitionId id, Slot asked, PartitionData data, InlineAppends inline) {
        Assignment assignment = assigned.get(id);
        Errors error = Errors.forCode(data.errorCode());
        if (error != Errors.NONE || data.divergingEpoch().epoch() >= 0) {
            assignment.replica().lease().revoke();
        }
        if (!LeaderResponse.isApplicable(error)) {
            backOff(id, error.message(), error == Errors.UNKNOWN_LEADER_EPOCH || error == Errors.FENCED_LEADER_EPOCH);
            return CompletableFuture.completedFuture(null);
        }
        ByteBuffer records = RecordBatches.bytes(data.records());
        if (context.throttle().applies(assignment.replica(), context.self())) {
            context.throttle().spend(records.remaining());
        }
        LeaderResponse response;
        try {
            response = LeaderResponse.of(asked.leaderEpoch(), asked.offset(), data, records);
        } catch (CorruptRecordException e) {
            backOff(id, e.getMessage(), false);
            return CompletableFuture.completedFuture(null);
        }
        if (response.truncates()) {
            leaveSession(id);
        }
        CompletableFuture<?> applied = inline.replicate(assignment.replica(), response)
                .handle((done, failure) -> {
                    onApplied(id, assignment, failure);
                    return null;
                })
                .toCompletableFuture();
        if (!response.truncates()) {
            return applied;
        }
        CompletableFuture<Void> waited = new CompletableFuture<>();
        context.schedule(() -> waited.complete(null), TRUNCATION_WAIT_MS);
        applied.thenRun(this::pump);
        return CompletableFuture.anyOf(applied, waited);
    }

    private synchronized void onApplied(PartitionId id, Assignment assignment, Throwable failure) {
        if (!assignment.equals(assigned.get(id))) {
            return;
        }
        if (failure == null) {
            backoffsMs.remove(id);
            position(id);
        } else if (Causes.of(failure) instanceof KafkaStorageException) {
            pause(id, FULL_DISK_MS);
        } else {
            backOff(id, Causes.of(failure).getMessage(), false);
        }
    }

    /** Late metadata affects many partitions at once, and one warning stands for them all. */
    private boolean claimLagWarning() {
        long nowMs = context.nowMs().getAsLong();
        if (nowMs < lagWarningDueMs) {
            return false;
        }
        lagWarningDueMs = nowMs + WARN_EVERY_MS;
        return true;
    }

    /** Warns once, when an error has outlasted the time that metadata takes to spread. */
    private void backOff(PartitionId id, String reason, boolean metadataLags) {
        long beforeMs = backoffsMs.getOrDefault(id, 0L);
        long nextMs = Math.min(BACKOFF_MAX_MS, Math.max(BACKOFF_MIN_MS, 2 * beforeMs));
        if (nextMs == BACKOFF_MAX_MS && beforeMs < BACKOFF_MAX_MS && (!metadataLags || claimLagWarning())) {
            LOG.warn(
                    "Cannot replicate {} from broker {}; retrying: {}",
                    assigned.get(id).replica(),
                    leader,
                    reason);
        }
        backoffsMs.put(id, nextMs);
        pause(id, nextMs);
    }
}
