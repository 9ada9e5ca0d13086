package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterRecordCodec;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.raft.ProposalFailed;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Matches this node's proposals with the outcomes that the rules give them when they are applied. Thread-safe. */
final class Proposals implements ClusterMachine.Outcomes {
    /** An applied proposal holds two images until the listeners have run, which a hung disk can delay without end. */
    static final int PENDING_MAX = 16_384;

    /** A proposer that waits, and how its result follows from the states before and after the record. */
    private record Pending<T>(CompletableFuture<T> outcome, BiFunction<ClusterState, ClusterState, T> result) {
        void complete(ClusterState before, ClusterState.Applied applied) {
            if (applied.refusal().isPresent()) {
                Refusal refusal = applied.refusal().get();
                outcome.completeExceptionally(new Refused(refusal.errorCode(), refusal.message()));
            } else {
                outcome.complete(result.apply(before, applied.state()));
            }
        }
    }

    /** Distinguishes this start's proposals from replayed ones and from those of other nodes. */
    private final long session;

    private final AtomicLong lastNumber = new AtomicLong();
    private final Map<Long, Pending<?>> pending = new ConcurrentHashMap<>();

    Proposals(long session) {
        this.session = session;
    }

    <T> CompletionStage<T> propose(
            Function<byte[], CompletionStage<Long>> log,
            ClusterRecord record,
            BiFunction<ClusterState, ClusterState, T> result) {
        if (pending.size() >= PENDING_MAX) {
            return CompletableFuture.failedFuture(
                    new Refused(
                            Errors.THROTTLING_QUOTA_EXCEEDED.code(),
                            PENDING_MAX
                                    + " metadata changes are waiting for this node's disks. Try again later, or on another node."));
        }
        long number = lastNumber.incrementAndGet();
        CompletableFuture<T> outcome = new CompletableFuture<>();
        pending.put(number, new Pending<>(outcome, result));
        log.apply(entry(number, record)).whenComplete((index, failure) -> {
            if (failure != null && pending.remove(number) != null) {
                outcome.completeExceptionally(refusedBecause(failure));
            }
        });
        return outcome;
    }

    private byte[] entry(long number, ClusterRecord record) {
        byte[] bytes = ClusterRecordCodec.encode(record);
        return ByteBuffer.allocate(ClusterMachine.PROPOSAL_BYTES + bytes.length)
                .putLong(session)
                .putLong(number)
                .put(bytes)
                .array();
    }

    @Override
    public void applied(long fromSession, long number, ClusterState before, ClusterState.Applied applied) {
        Pending<?> waiting = fromSession == session ? pending.remove(number) : null;
        if (waiting != null) {
            waiting.complete(before, applied);
        }
    }

    @Override
    public boolean awaits(long fromSession, long number) {
        return fromSession == session && pending.containsKey(number);
    }

    /** No further outcome will be reported. */
    void abandon(Throwable cause) {
        Refused unknown = new Refused(
                Errors.REQUEST_TIMED_OUT.code(), "The metadata failed, and the change may have happened: " + cause);
        pending.values().forEach(waiting -> waiting.outcome().completeExceptionally(unknown));
        pending.clear();
    }

    static Refused refusedBecause(Throwable failure) {
        if (Causes.of(failure) instanceof ProposalFailed proposal) {
            Errors error =
                    switch (proposal.reason()) {
                        case NOT_LEADER -> Errors.NOT_CONTROLLER;
                        case OVERLOADED -> Errors.THROTTLING_QUOTA_EXCEEDED;
                        case TOO_LARGE, REFUSED -> Errors.INVALID_REQUEST;
                        case OUTCOME_UNKNOWN -> Errors.REQUEST_TIMED_OUT;
                    };
            return new Refused(error.code(), proposal.getMessage());
        }
        return new Refused(Errors.UNKNOWN_SERVER_ERROR.code(), String.valueOf(failure));
    }
}
