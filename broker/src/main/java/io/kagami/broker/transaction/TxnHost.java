package io.kagami.broker.transaction;

import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.broker.partition.shard.CoordinatorTerm;
import io.kagami.broker.partition.shard.CoordinatorTimerLoop;
import io.kagami.broker.partition.shard.ShardLoad;
import io.kagami.broker.partition.shard.ShardRuntime;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.broker.transaction.core.LostMarkers;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnAnswer;
import io.kagami.broker.transaction.core.TxnLimits;
import io.kagami.broker.transaction.core.TxnOutcome;
import io.kagami.broker.transaction.core.TxnRecord;
import io.kagami.broker.transaction.core.TxnRecords;
import io.kagami.broker.transaction.core.TxnShard;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Runs the transactional ids of one partition of {@code __transaction_state}, and has the markers written of what is decided there. */
public final class TxnHost extends ShardRuntime<TxnShard, TxnOutcome> {
    private static final Logger LOG = LoggerFactory.getLogger(TxnHost.class);
    private static final int EXPIRED_AT_ONCE = 1000;
    private static final long TRY_AGAIN_MS = 200;
    /** Longer than that nobody waits for the markers of other partitions. */
    private static final long SETTLED_WAIT_MS = 200;

    /** An event of transactions. */
    public interface Event extends ShardRuntime.Event<TxnShard, TxnOutcome> {}

    private final TxnLimits limits;
    private final TxnMarkers markers;
    private final MarkerRepair repair;
    private final CoordinatorTimerLoop timers;
    /** By transactional id: completes when the transaction that ends right now has ended. */
    private final Map<String, CompletableFuture<Void>> ending = new ConcurrentHashMap<>();
    /** What is said of transactions that a crash left open; null when there are none, or it is known. The partition's loop only. */
    private LostMarkers lost;

    /** Of transactions that the log forgot in a crash; written before anything else is decided. */
    private List<TxnRecord> forgotten = List.of();

    /** Null until the shard is loaded for the first time. */
    private CoordinatorTerm term;

    TxnHost(
            Partition partition,
            int tenure,
            CoordinatorMemory memory,
            TxnLimits limits,
            TxnMarkers markers,
            MarkerRepair repair,
            Clocks clocks,
            CoordinatorTimerLoop timers) {
        super(partition, tenure, memory, clocks, timers);
        this.limits = limits;
        this.markers = markers;
        this.repair = repair;
        this.timers = timers;
    }

    @Override
    protected TxnShard fresh(Allowance allowance) {
        return new TxnShard(limits, allowance);
    }

    @Override
    protected ShardLoad load(TxnShard into) {
        lost = repair.begin(partition().partition());
        return new ShardLoad(partition()::view, new ShardLoad.Reader() {
            @Override
            public boolean replay(RecordView at, BatchView batch) {
                Optional<TxnRecord> record = TxnRecords.decode(at.key(), at.value());
                record.ifPresent(into::replay);
                if (lost != null) {
                    record.ifPresent(lost::replay);
                }
                return record.isPresent();
            }

            @Override
            public void end(long producerId, boolean commit) {
                // nothing here is written in a transaction
            }
        });
    }

    /** Once, before any producer may go on with the same epoch: what was open then is another transaction later. */
    @Override
    protected CompletionStage<Void> mended() {
        if (lost == null || !repair.claim(partition().partition())) {
            lost = null;
            return super.mended();
        }
        LostMarkers.Verdict verdict = lost.verdict(shard(), nowMs());
        lost = null;
        forgotten = verdict.forgotten();
        return repair.carryOut(verdict, partition().leaderEpoch());
    }

    @Override
    protected List<Supplier<ByteBuffer>> batches(TxnOutcome outcome, long nowMs) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        for (TxnRecord record : outcome.records()) {
            batch.append(nowMs, TxnRecords.key(record), TxnRecords.value(record));
        }
        return List.of(batch::build);
    }

    @Override
    protected void forgetting() {
        if (term != null) {
            term.end();
        }
    }

    @Override
    protected boolean fenced() {
        return term != null && !term.ended() && term.fenced();
    }

    @Override
    protected void loaded(ShardLoad from) {
        term = new CoordinatorTerm(partition().leaderEpoch(), () -> serves(partition()));
        LOG.atLevel(from.records() == 0 ? Level.DEBUG : Level.INFO)
                .addKeyValue("partition", name())
                .addKeyValue("transactionalIds", shard().all().size())
                .addKeyValue("records", from.records())
                .log("Transaction coordinator shard loaded");
        shard().all().stream().filter(txn -> txn.phase().ending()).forEach(this::end);
        if (!forgotten.isEmpty()) {
            TxnOutcome known = new TxnOutcome(forgotten, List.of());
            forgotten = List.of();
            LOG.atWarn()
                    .addKeyValue("partition", name())
                    .addKeyValue("transactions", known.records().size())
                    .log(
                            "Transactions are open in partitions whose records here were lost; they are taken up again or aborted");
            decide(() -> known);
        }
    }

    @Override
    protected void done(TxnOutcome outcome) {
        for (TxnRecord record : outcome.records()) {
            if (record.value() != null && record.value().phase().ending()) {
                end(record.value());
            }
        }
    }

    @Override
    protected void notWritten(TxnOutcome outcome, Throwable why) {
        LOG.atLevel(why instanceof NotEnoughReplicasException ? Level.DEBUG : Level.WARN)
                .addKeyValue("partition", name())
                .addKeyValue("records", outcome.records().size())
                .addKeyValue("reason", why.toString())
                .log("Transaction records were not written");
    }

    /** The outcome is decided: whatever happens, every partition gets to know it. */
    private void end(Txn txn) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        ending.put(txn.id(), ended);
        ended.thenRun(() -> ending.remove(txn.id(), ended));
        CoordinatorTerm decidedIn = term;
        markers.write(txn, decidedIn).whenComplete((written, failure) -> {
            if (failure == null) {
                settle(txn, decidedIn, ended);
            } else {
                ended.complete(null);
            }
        });
    }

    /** Only within the term: after a reload the same producer epoch may be ending its next transaction, whose markers are not written yet. */
    private void settle(Txn txn, CoordinatorTerm decidedIn, CompletableFuture<Void> ended) {
        Event known = (shard, token, nowMs) -> {
            if (decidedIn.ended()) {
                return new TxnOutcome(
                        List.of(), List.of(new TxnOutcome.Reply(token, TxnAnswer.refused(Errors.NOT_COORDINATOR))));
            }
            // The producer need not wait for this record's commit, because the response to its next request does.
            post(() -> later(() -> ended.complete(null)));
            return shard.onEnded(token, txn, nowMs);
        };
        change(TxnAnswer.class, known).whenComplete((answer, failure) -> {
            Errors error = failure == null ? answer.error() : ShardUnavailable.errorOf(failure);
            if (error == Errors.NONE || error == Errors.INVALID_TXN_STATE || decidedIn.ended()) {
                ended.complete(null);
                return;
            }
            try {
                timers.in(TRY_AGAIN_MS, () -> settle(txn, decidedIn, ended));
            } catch (RejectedExecutionException e) {
                ended.complete(null); // the broker ends; the next start goes on from the log
            }
        });
    }

    /** Completes when the id has no transaction that is ending, or soon in any case. */
    CompletionStage<Void> settled(String id) {
        CompletableFuture<Void> ended = ending.get(id);
        return ended == null
                ? CompletableFuture.completedFuture(null)
                : Tasks.completeOnTimeout(ended.copy(), null, SETTLED_WAIT_MS);
    }

    /** Looks for transactional ids whose time is over. */
    void expire() {
        post(() -> later(() -> decide(() -> shard().onExpiry(EXPIRED_AT_ONCE, settledMs()))));
    }
}
