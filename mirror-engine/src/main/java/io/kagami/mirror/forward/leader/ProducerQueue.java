package io.kagami.mirror.forward.leader;

import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.SequenceGate;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.forward.leader.PartitionForward.Route;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.source.WriteAccess;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.protocol.client.Connection;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * The writes of one producer to one partition. Only one is in flight to the source, so any connection can carry it, and none overtakes a rejected one.
 * Used on the mirror's loop only.
 */
final class ProducerQueue {
    private static final long IDLE_MS = 30_000;

    /** How long a write in flight may still get its response after the partition has ceased to forward. */
    private static final long GRACE_MS = 1_000;

    private final PartitionForward partition;
    private final ForwardContext context;
    private final RetryCheck retries;
    private final long createdAtMs;
    private final SequenceGate gate = new SequenceGate();
    private final Deque<PendingWrite> waiting = new ArrayDeque<>();

    /** Of the write in flight, or null. */
    private Connection connection;

    /** Where it waits for a connection, or null. */
    private SourceWriter offeredTo;

    /** The high watermark when the last write was sent. */
    private long committedBefore;

    private long sentAtMs;
    private long usedAtMs;

    /** Since when the source has rejected the sequence; null while it has not. */
    private Long disputedAtMs;

    ProducerQueue(PartitionForward partition, ForwardContext context) {
        this.partition = partition;
        this.context = context;
        this.createdAtMs = context.nowMs();
        this.retries = new RetryCheck(context.mirror(), partition.id(), this::advance);
    }

    PartitionForward partition() {
        return partition;
    }

    void add(ClientWrite client) {
        usedAtMs = context.nowMs();
        PendingWrite write = PendingWrite.of(client, this, usedAtMs);
        if (write.isIdempotent()
                && !gate.admit(
                        write.epoch(),
                        write.sequence(),
                        write.records(),
                        partition.stored(write.producerId()),
                        partition.hasNewLeader())) {
            refuse(write, ClientWrite.NOT_SENT, "the producer's previous batch has not been written");
        } else if (!client.fits() && partition.route() != Route.LOCAL) {
            refuse(write, ClientWrite.NOT_SENT, "too many writes are waiting for the source");
        } else {
            waiting.add(write);
            advance();
        }
    }

    void advance() {
        Route route = partition.route();
        if (connection != null) {
            // The socket may still be reading the client's buffer, so the response must wait for the close.
            if ((route == Route.FAIL || partition.hasEnded()) && context.nowMs() - sentAtMs >= GRACE_MS) {
                connection.close();
            }
        } else if (route == Route.LOCAL) {
            passToLog();
        } else if (route == Route.FAIL) {
            refuseWaiting("the source is unavailable, or the mirror is behind");
        } else if (!waiting.isEmpty() && context.nowMs() >= waiting.peek().deadlineMs()) {
            refuseWaiting("it could not be sent in time");
        } else if (route == Route.SOURCE) {
            offerTo(skipDuplicates() ? context.writerFor(partition.id()) : null);
        }
        if (waiting.isEmpty()) {
            offerTo(null);
        }
    }

    /** Returns whether the next write must go to the source. */
    private boolean skipDuplicates() {
        while (!waiting.isEmpty()) {
            if (partition.awaitsDirectBatches(waiting.peek(), createdAtMs)) {
                return false;
            }
            ProducerEntry.Batch copy = partition.withSameSequences(waiting.peek());
            Verdict verdict = copy == null ? Verdict.OTHER : retries.judge(waiting.peek(), copy);
            if (verdict != Verdict.SAME) {
                return verdict != null;
            }
            partition.acceptDuplicate(waiting.remove(), copy);
            disputedAtMs = null;
        }
        return false;
    }

    /** The log compares only sequences, as Kafka does. */
    private void passToLog() {
        while (!waiting.isEmpty()) {
            ProducerEntry.Batch copy = partition.withSameSequences(waiting.peek());
            Verdict verdict = copy == null ? Verdict.UNKNOWN : retries.judge(waiting.peek(), copy);
            if (verdict == null) {
                return;
            } else if (verdict == Verdict.OTHER
                    || (copy != null
                            && verdict == Verdict.UNKNOWN
                            && !waiting.peek().repeatsDeleted(copy))) {
                failCollision(waiting.remove());
            } else {
                waiting.remove().client().result().complete(Optional.empty());
            }
        }
    }

    /** The client then takes a new epoch or producer ID, or reports the failure. */
    private void failCollision(PendingWrite write) {
        fail(
                write,
                Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
                "a batch with the same producer ID and sequence has other records, or has been deleted");
    }

    /** The source would take a retry with the same sequences for a duplicate, so an idempotent producer must take a new epoch. */
    void onSkipped(PendingWrite write) {
        fail(
                write,
                write.isIdempotent() ? Errors.OUT_OF_ORDER_SEQUENCE_NUMBER : ClientWrite.UNKNOWN_OUTCOME,
                "the source has deleted or corrupted it before it was mirrored");
    }

    private void offerTo(SourceWriter writer) {
        if (offeredTo != null && offeredTo != writer) {
            offeredTo.withdraw(this);
        }
        offeredTo = writer;
        if (writer != null) {
            writer.offer(this);
        }
    }

    /** The write to send now, under its producer's alias; null if there is none. */
    PendingWrite take(Connection on) {
        offeredTo = null;
        if (waiting.isEmpty() || !context.lease().isHeldFor(this) || partition.route() != Route.SOURCE) {
            return null;
        }
        connection = on;
        committedBefore = partition.highWatermark();
        sentAtMs = context.nowMs();
        partition.onSending(waiting.peek());
        return waiting.remove();
    }

    void onResponse(PendingWrite write, PartitionProduceResponse response) {
        connection = null;
        Errors error = Errors.forCode(response.errorCode());
        if (error == Errors.NONE && retries.wasJudged(write, response.baseOffset(), Verdict.OTHER)) {
            partition.onRejected(write, null);
            failCollision(write);
        } else if (error == Errors.NONE
                && response.baseOffset() < committedBefore
                && partition.isSkipped(write, response)) {
            partition.onRejected(write, null);
            onSkipped(write);
        } else if (error == Errors.NONE
                && response.baseOffset() < committedBefore
                && !retries.wasJudged(write, response.baseOffset(), Verdict.UNKNOWN)) {
            // The retry finds a duplicate in this cluster's log. Otherwise the source was truncated, and the offset has
            // another record here.
            onUnknownOutcome(write, "the source has returned an offset that was mirrored before");
        } else if (error == Errors.NONE) {
            disputedAtMs = null;
            partition.onAppended(write, response);
        } else if (WriteAccess.isDenial(error)) {
            // The client is authorized, and would take this error for its own.
            partition.onRejected(
                    write, WriteAccess.denied(error, partition.id().topic()).cause());
            fail(write, ClientWrite.NOT_SENT, "the source denies the mirror's principal");
        } else if (error == Errors.NOT_ENOUGH_REPLICAS) {
            partition.onRejected(write, "the source has too few in-sync replicas");
            fail(write, ClientWrite.NOT_SENT, "the source has too few in-sync replicas");
        } else if (isTransient(error)) {
            onUnknownOutcome(write, "the source responded with " + error.name());
        } else {
            if (error == Errors.UNKNOWN_PRODUCER_ID) {
                retries.onUnknownProducer(committedBefore);
            }
            partition.onRejected(write, null);
            onFailed(write);
            write.client().result().complete(Optional.of(response));
            refuseSuccessors(write);
        }
        advance();
    }

    /** A source that has restarted remembers only a producer's last batch. An earlier one is recognized here, once the mirror has copied it. */
    private boolean isTransient(Errors error) {
        if (error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) {
            disputedAtMs = Objects.requireNonNullElse(disputedAtMs, context.nowMs());
            return context.nowMs() - disputedAtMs < ForwardStatus.LAG_MS_MAX;
        }
        return error == Errors.DUPLICATE_SEQUENCE_NUMBER
                || (error != Errors.CORRUPT_MESSAGE && error.exception() instanceof RetriableException);
    }

    void onUnknownOutcome(PendingWrite write, String reason) {
        connection = null;
        partition.onUnknownOutcome(reason);
        fail(write, ClientWrite.UNKNOWN_OUTCOME, reason);
    }

    /** The batches behind it fail too, so that the client resends them in order. */
    void fail(PendingWrite write, Errors error, String reason) {
        refuse(write, error, reason);
        refuseSuccessors(write);
    }

    private void refuseSuccessors(PendingWrite write) {
        if (write.isIdempotent()) {
            refuseWaiting("the producer's previous batch has failed");
        }
    }

    /** The client does not get the cause, which can name the source's addresses. */
    void onUnsendable(String reason, Throwable cause) {
        partition.onTrouble(reason + ": " + Texts.reason(cause));
        refuseWaiting(reason);
    }

    void refuseWaiting(String reason) {
        while (!waiting.isEmpty()) {
            refuse(waiting.remove(), ClientWrite.NOT_SENT, reason);
        }
    }

    private void refuse(PendingWrite write, Errors error, String reason) {
        onFailed(write);
        write.client().refuse(error, reason);
    }

    private void onFailed(PendingWrite write) {
        gate.onFailed(write.epoch(), write.sequence());
        context.mirror().meters().forward().failed();
    }

    boolean isBusy() {
        return connection != null || !waiting.isEmpty();
    }

    boolean isUnused() {
        return context.nowMs() - usedAtMs >= IDLE_MS;
    }
}
