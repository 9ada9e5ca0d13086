package io.kagami.broker.transaction.core;

import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.broker.partition.shard.core.Shard;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * All transactional ids of one partition of {@code __transaction_state}. The {@code on...} methods decide; {@link #replay} alone changes what
 * the log holds, at a load and at run time alike. Every token is answered exactly once, with a {@link TxnAnswer} unless the method says
 * otherwise. Sources: KIP-98, 360, 588, 890; codes are Apache Kafka 4.4's at the newest version of each request.
 */
public final class TxnShard implements Shard<TxnOutcome> {
    /** After a write that failed, nothing is aborted for its timeout before this has passed. */
    private static final long TRY_AGAIN_MS = 1000;

    private static final int ID_BYTES_MAX = Short.MAX_VALUE;

    /** Estimated heap of an ID with its map entries and deadline, and of each partition of its transaction. */
    private static final long TXN_BYTES = 400;

    private static final long PARTITION_BYTES = 80;
    /** Every ID counts with room for a small transaction, which therefore is no growth. */
    private static final long PARTITIONS_BYTES_MIN = 1024;

    private static final Set<Errors> FINAL_ERRORS = Set.of(
            Errors.INVALID_PRODUCER_ID_MAPPING,
            Errors.INVALID_TXN_STATE,
            Errors.PRODUCER_FENCED,
            Errors.TRANSACTION_ABORTABLE);

    /** A tombstone of the empty ID, which no producer can have. */
    private static final TxnRecord NO_OP = new TxnRecord("", null);

    private record Deadline(long atMs, String id) {}

    private final TxnLimits limits;
    private final Map<String, Txn> known = new HashMap<>();
    private final Map<String, Deadline> ends = new HashMap<>();
    /** Those of {@link #ends}: when the ongoing transactions have taken too long. */
    private final NavigableSet<Deadline> deadlines =
            new TreeSet<>(Comparator.comparingLong(Deadline::atMs).thenComparing(Deadline::id));

    private final Allowance allowance;
    private long bytes;
    private long notBeforeMs;

    public TxnShard(TxnLimits limits, Allowance allowance) {
        this.allowance = allowance;
        this.limits = limits;
    }

    /**
     * A producer of an id asks to be let in.
     *
     * @param producerId that it had, with {@code epoch}; -1 when it begins
     */
    public record Init(String id, int timeoutMs, long producerId, short epoch) {}

    /** Who sends it: a producer that was let in. */
    public record Producer(String id, long producerId, short epoch) {}

    /** The only writer of what the log holds. */
    public void replay(TxnRecord record) {
        Txn after = record.value();
        Txn before = known.remove(record.id()); // Replacing the key too keeps one copy of the ID in memory.
        if (after != null) {
            known.put(after.id(), after);
        }
        bytes += bytesOf(after) - bytesOf(before);
        boolean goesOn = isOngoing(before) && isOngoing(after) && before.startMs() == after.startMs();
        if (goesOn) {
            return; // the clock may have been set since the start
        }
        if (isOngoing(before)) {
            deadlines.remove(ends.remove(record.id()));
        }
        if (isOngoing(after)) {
            endsAt(after.startMs() + after.timeoutMs(), record.id());
        }
    }

    @Override
    public ShardSize footprint() {
        return new ShardSize(bytes, 0, known.size(), limits.idsMax());
    }

    @Override
    public long bytes() {
        return bytes;
    }

    private static long bytesOf(Txn txn) {
        if (txn == null) {
            return 0;
        }
        long partitions = 0;
        for (TopicPartition partition : txn.partitions()) {
            partitions += PARTITION_BYTES + Allowance.text(partition.topic());
        }
        return TXN_BYTES + Allowance.id(txn.id()) + Math.max(PARTITIONS_BYTES_MIN, partitions);
    }

    private static boolean isOngoing(Txn txn) {
        return txn != null && txn.phase() == TxnPhase.ONGOING;
    }

    private void endsAt(long atMs, String id) {
        Deadline end = new Deadline(atMs, id);
        ends.put(id, end);
        deadlines.add(end);
    }

    @Override
    public void onClockSet(long byMs) {
        List<Deadline> before = List.copyOf(deadlines);
        deadlines.clear();
        before.forEach(end -> endsAt(end.atMs() + byMs, end.id()));
        notBeforeMs += byMs;
    }

    @Override
    public void onWritten(TxnOutcome outcome, long baseOffset) {
        outcome.records().forEach(this::replay);
    }

    @Override
    public void onLoaded(long nowMs) {
        // the clock may have been set back since: nothing has more time than at its start
        for (Deadline end : List.copyOf(deadlines)) {
            long latest = nowMs + known.get(end.id()).timeoutMs();
            if (end.atMs() > latest) {
                deadlines.remove(end);
                endsAt(latest, end.id());
            }
        }
    }

    @Override
    public OptionalLong nextTimerMs() {
        return deadlines.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(Math.max(notBeforeMs, deadlines.first().atMs()));
    }

    /** A producer that took too long is fenced, and its transaction aborted. */
    @Override
    public TxnOutcome onTimer(long nowMs) {
        if (deadlines.isEmpty() || nowMs < nextTimerMs().orElseThrow()) {
            return TxnOutcome.NOTHING;
        }
        Txn late = known.get(deadlines.first().id());
        return new TxnOutcome(List.of(TxnRecord.of(fenced(late, nowMs))), List.of());
    }

    /** Does the same to the ongoing transactions of these producers. It always writes, because a deposed coordinator would find none. */
    public TxnOutcome onAbort(long token, Set<Long> producerIds, long nowMs) {
        List<TxnRecord> aborts = deadlines.stream()
                .map(ongoing -> known.get(ongoing.id()))
                .filter(txn -> producerIds.contains(txn.producerId()))
                .map(txn -> TxnRecord.of(fenced(txn, nowMs)))
                .toList();
        return new TxnOutcome(
                aborts.isEmpty() ? List.of(NO_OP) : aborts,
                List.of(new TxnOutcome.Reply(token, TxnAnswer.goOn(-1, Txn.NO_EPOCH))));
    }

    private static Txn fenced(Txn txn, long nowMs) {
        return txn.ending(false, (short) (txn.epoch() + 1), -1, txn.version(), nowMs);
    }

    @Override
    public TxnOutcome onRefused(TxnOutcome failed, Errors why, long nowMs) {
        notBeforeMs = nowMs + TRY_AGAIN_MS;
        Errors error = switch (why) {
            case NOT_LEADER_OR_FOLLOWER -> Errors.NOT_COORDINATOR;
            case UNKNOWN_TOPIC_OR_PARTITION, NOT_ENOUGH_REPLICAS, REQUEST_TIMED_OUT, KAFKA_STORAGE_ERROR ->
                Errors.COORDINATOR_NOT_AVAILABLE;
            default -> Errors.UNKNOWN_SERVER_ERROR;
        };
        return new TxnOutcome(
                List.of(),
                failed.replies().stream()
                        .map(reply -> new TxnOutcome.Reply(reply.token(), TxnAnswer.refused(error)))
                        .toList());
    }

    /** @param freshId a producer id that was never given, or -1: asked for when it is needed */
    public TxnOutcome onInit(long token, Init ask, long freshId, long nowMs) {
        Errors wrong = check(ask);
        if (wrong != Errors.NONE) {
            return refuse(token, wrong);
        }
        Txn txn = known.get(ask.id());
        if (txn == null) {
            if (freshId < 0) {
                return TxnOutcome.reply(token, TxnAnswer.NEEDS_ID);
            }
            txn = Txn.made(ask.id(), freshId, ask.timeoutMs(), nowMs);
            if (known.size() >= limits.idsMax() || !allowance.admits(bytesOf(txn), false)) {
                return refuse(token, Errors.COORDINATOR_NOT_AVAILABLE);
            }
        }
        if (ask.producerId() >= 0 && !isOurs(txn, ask)) {
            return refuse(token, Errors.PRODUCER_FENCED);
        }
        if (txn.phase().ending()) {
            return refuse(token, Errors.CONCURRENT_TRANSACTIONS);
        }
        if (txn.phase() == TxnPhase.ONGOING) {
            // whoever has it open is over; the one who asks comes back when it is aborted
            return TxnOutcome.write(fenced(txn, nowMs), token, TxnAnswer.refused(Errors.CONCURRENT_TRANSACTIONS));
        }
        return letIn(token, txn, ask, freshId, nowMs);
    }

    private Errors check(Init ask) {
        if (ask.id().isEmpty() || ask.id().getBytes(StandardCharsets.UTF_8).length > ID_BYTES_MAX) {
            return Errors.INVALID_REQUEST;
        }
        if ((ask.producerId() < 0) != (ask.epoch() < 0)) {
            return Errors.INVALID_REQUEST;
        }
        return ask.timeoutMs() <= 0 || ask.timeoutMs() > limits.timeoutMaxMs()
                ? Errors.INVALID_TRANSACTION_TIMEOUT
                : Errors.NONE;
    }

    /** Whether a producer may go on: it has the id in use, or the one before and did not hear that its epochs were used up. */
    private static boolean isOurs(Txn txn, Init ask) {
        return txn.epoch() == Txn.NO_EPOCH
                || ask.producerId() == txn.producerId()
                || (ask.producerId() == txn.previousProducerId() && ask.epoch() >= Txn.EPOCH_END);
    }

    private static TxnOutcome letIn(long token, Txn txn, Init ask, long freshId, long nowMs) {
        boolean goesOn = ask.producerId() >= 0;
        boolean current = ask.producerId() == txn.producerId() && ask.epoch() == txn.epoch();
        if (goesOn && !current && txn.epoch() != Txn.NO_EPOCH) {
            if (!repeats(txn, ask)) {
                return refuse(token, Errors.PRODUCER_FENCED);
            }
            if (txn.epoch() <= Txn.EPOCH_END) {
                return answerWith(
                        token, txn.begun(txn.producerId(), txn.epoch(), txn.lastEpoch(), ask.timeoutMs(), nowMs));
            }
        }
        short last = goesOn ? txn.epoch() : Txn.NO_EPOCH;
        if (!txn.exhausted()) {
            return answerWith(
                    token, txn.begun(txn.producerId(), (short) (txn.epoch() + 1), last, ask.timeoutMs(), nowMs));
        }
        return freshId < 0
                ? TxnOutcome.reply(token, TxnAnswer.NEEDS_ID)
                : answerWith(token, txn.begun(freshId, (short) 0, last, ask.timeoutMs(), nowMs));
    }

    /** Whether the producer has missed only the last change of its own epoch or ID, so that nobody else has been let in since. */
    private static boolean repeats(Txn txn, Init ask) {
        return ask.producerId() == txn.producerId()
                ? ask.epoch() == txn.lastEpoch()
                : txn.epoch() == 0 && txn.lastEpoch() >= Txn.EPOCH_END;
    }

    private static TxnOutcome answerWith(long token, Txn txn) {
        return TxnOutcome.write(txn, token, TxnAnswer.goOn(txn.producerId(), txn.epoch()));
    }

    /**
     * A coordinator that was paused or cut off may have a successor, and outdated state. So an error that follows from the state, and that the
     * producer does not retry, is sent only after a record is committed.
     */
    private static TxnOutcome refuse(long token, Errors error) {
        TxnOutcome refusal = TxnOutcome.reply(token, TxnAnswer.refused(error));
        return FINAL_ERRORS.contains(error) ? new TxnOutcome(List.of(NO_OP), refusal.replies()) : refusal;
    }

    /** @param version of the protocol: 2 when the partitions come with the records themselves */
    public TxnOutcome onAdd(long token, Producer who, Set<TopicPartition> partitions, short version, long nowMs) {
        Txn txn = known.get(who.id());
        Errors error = mayWrite(txn, who);
        if (error != Errors.NONE) {
            return refuse(token, error);
        }
        TxnAnswer ok = TxnAnswer.goOn(txn.producerId(), txn.epoch());
        if (txn.phase() == TxnPhase.ONGOING && txn.partitions().containsAll(partitions)) {
            return TxnOutcome.reply(token, ok);
        }
        Txn grown = txn.with(partitions, version, nowMs);
        return allowance.admits(bytesOf(grown) - bytesOf(txn), true)
                ? TxnOutcome.write(grown, token, ok)
                : refuse(token, Errors.COORDINATOR_NOT_AVAILABLE);
    }

    private static Errors mayWrite(Txn txn, Producer who) {
        if (who.id() == null || who.id().isEmpty()) {
            return Errors.INVALID_REQUEST;
        }
        if (txn == null || txn.producerId() != who.producerId()) {
            return Errors.INVALID_PRODUCER_ID_MAPPING;
        }
        if (txn.epoch() != who.epoch()) {
            return Errors.PRODUCER_FENCED;
        }
        return txn.phase().ending() ? Errors.CONCURRENT_TRANSACTIONS : Errors.NONE;
    }

    /** Whether the partition belongs to the producer's transaction; TRANSACTION_ABORTABLE when it does not. Changes nothing. */
    public TxnOutcome onVerify(long token, Producer who, TopicPartition partition) {
        return refuse(token, verify(who, partition));
    }

    /** As {@link #onVerify}. */
    public Errors verify(Producer who, TopicPartition partition) {
        Txn txn = known.get(who.id());
        Errors error = mayWrite(txn, who);
        boolean has = error == Errors.NONE
                && txn.phase() == TxnPhase.ONGOING
                && txn.partitions().contains(partition);
        return error != Errors.NONE || has ? error : Errors.TRANSACTION_ABORTABLE;
    }

    /**
     * @param version of the protocol that the client speaks; from 2 on the end raises the epoch, and an end that comes twice is told by it
     * @param freshId as in {@link #onInit}
     */
    public TxnOutcome onEnd(long token, Producer who, boolean commit, short version, long freshId, long nowMs) {
        if (who.id() == null || who.id().isEmpty()) {
            return refuse(token, Errors.INVALID_REQUEST);
        }
        Txn txn = known.get(who.id());
        if (txn == null) {
            return refuse(token, Errors.INVALID_PRODUCER_ID_MAPPING);
        }
        boolean bumps = version >= Txn.EPOCH_BUMPS;
        boolean mayRepeat = bumps && txn.bumps();
        boolean rotated = mayRepeat
                && txn.previousProducerId() == who.producerId()
                && who.epoch() == Txn.EPOCH_END
                && txn.epoch() == 0;
        boolean again = mayRepeat && (rotated || txn.epoch() == who.epoch() + 1);
        if (txn.producerId() != who.producerId() && !rotated) {
            return refuse(token, Errors.INVALID_PRODUCER_ID_MAPPING);
        }
        boolean equal = who.epoch() == txn.epoch();
        if (mayRepeat && equal && txn.phase().ending()) {
            // The producer ends its next, still empty transaction while the markers of the previous one are being
            // replicated.
            return refuse(token, Errors.CONCURRENT_TRANSACTIONS);
        }
        if (!(mayRepeat ? validEpoch(txn, equal, again) : equal)) {
            return refuse(token, Errors.PRODUCER_FENCED);
        }
        TxnAnswer same = TxnAnswer.goOn(txn.producerId(), txn.epoch());
        boolean emptyAbort = bumps && !commit && !again;
        return switch (txn.phase()) {
            case ONGOING -> end(token, txn, commit, version, freshId, nowMs);
            case PREPARE_COMMIT, PREPARE_ABORT ->
                refuse(
                        token,
                        commit == (txn.phase() == TxnPhase.PREPARE_COMMIT)
                                ? Errors.CONCURRENT_TRANSACTIONS
                                : Errors.INVALID_TXN_STATE);
            case COMPLETE_COMMIT, COMPLETE_ABORT -> {
                boolean sameEnd = commit == (txn.phase() == TxnPhase.COMPLETE_COMMIT);
                if (sameEnd && (again || !bumps)) {
                    yield TxnOutcome.reply(token, same);
                }
                yield emptyAbort
                        ? end(token, txn, false, version, freshId, nowMs)
                        : refuse(token, Errors.INVALID_TXN_STATE);
            }
            case EMPTY ->
                emptyAbort ? end(token, txn, false, version, freshId, nowMs) : refuse(token, Errors.INVALID_TXN_STATE);
            case DEAD, PREPARE_EPOCH_FENCE -> throw new AssertionError(txn);
        };
    }

    /** With the newer protocol an equal epoch is the next transaction's end, and a repeated one has the epoch before. */
    private static boolean validEpoch(Txn txn, boolean equal, boolean again) {
        return switch (txn.phase()) {
            case PREPARE_COMMIT, PREPARE_ABORT -> again;
            case COMPLETE_COMMIT, COMPLETE_ABORT -> again || equal;
            default -> equal;
        };
    }

    private static TxnOutcome end(long token, Txn txn, boolean commit, short version, long freshId, long nowMs) {
        if (version < Txn.EPOCH_BUMPS) {
            Txn ending = txn.ending(commit, txn.epoch(), -1, version, nowMs);
            return TxnOutcome.write(ending, token, TxnAnswer.goOn(txn.producerId(), txn.epoch()));
        }
        if (txn.exhausted() && freshId < 0) {
            return TxnOutcome.reply(token, TxnAnswer.NEEDS_ID);
        }
        long next = txn.exhausted() ? freshId : -1;
        Txn ending = txn.ending(commit, (short) (txn.epoch() + 1), next, version, nowMs);
        return TxnOutcome.write(
                ending,
                token,
                next < 0 ? TxnAnswer.goOn(txn.producerId(), ending.epoch()) : TxnAnswer.goOn(next, (short) 0));
    }

    /** The markers of what the record said are in every partition. Replies with the record's id. */
    public TxnOutcome onEnded(long token, Txn ending, long nowMs) {
        Txn txn = known.get(ending.id());
        boolean current = txn != null
                && txn.phase() == ending.phase()
                && txn.producerId() == ending.producerId()
                && txn.epoch() == ending.epoch();
        return current
                ? TxnOutcome.write(txn.ended(nowMs), token, TxnAnswer.goOn(txn.producerId(), txn.epoch()))
                : TxnOutcome.reply(token, TxnAnswer.refused(Errors.INVALID_TXN_STATE));
    }

    /** Forgets ids that have been idle for too long, at most so many. */
    public TxnOutcome onExpiry(int max, long nowMs) {
        List<TxnRecord> old = new ArrayList<>();
        for (Txn txn : known.values()) {
            boolean idle = txn.phase() != TxnPhase.ONGOING && !txn.phase().ending();
            if (idle && nowMs - txn.updatedMs() >= limits.expirationMs() && old.size() < max) {
                old.add(new TxnRecord(txn.id(), null));
            }
        }
        return new TxnOutcome(old, List.of());
    }

    /** Everything there is; a copy. */
    public Collection<Txn> all() {
        return List.copyOf(known.values());
    }

    /** Null when there is none. */
    public Txn get(String id) {
        return known.get(id);
    }
}
