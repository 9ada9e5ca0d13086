package io.kagami.sim.source;

import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A transactional producer on the source, together with what its coordinator does. The methods wait, and are called by one task. */
public final class TransactionalId {
    private static final int TIMEOUT_MS = 60_000;
    private static final int LATE_MS_MAX = 400;
    private static final short EPOCH_END = Short.MAX_VALUE - 1;

    /** Added to a producer ID whose epochs are used up. */
    private static final long NEXT_ID = 1_000;

    private final Transactions coordinators;
    private final Source source;
    private final String id;
    private final boolean bumps;
    private final Map<SourceLog, Integer> sequences = new HashMap<>();
    private long producerId;
    private short epoch;

    /** Null between transactions. */
    private Transaction open;

    private CompletableFuture<?> completion = CompletableFuture.completedFuture(null);

    /** What has become of one transaction so far. */
    public static final class Transaction {
        private final Map<SourceLog, TopicPartition> partitions = new LinkedHashMap<>();
        private final Set<SourceLog> marked = new LinkedHashSet<>();
        private final List<Offset> offsets = new ArrayList<>();
        private boolean committed;
        private long completedAtMs = Long.MAX_VALUE;

        /** Whether its commit is decided. The markers follow. */
        public boolean isCommitted() {
            return committed;
        }

        /** Whether the log has its marker, or needs none. Only meaningful after the last write. */
        public boolean hasEndedIn(SourceLog log) {
            return marked.contains(log) || !partitions.containsKey(log);
        }

        /** {@link Long#MAX_VALUE} until all its markers and its last state are written. */
        public long completedAtMs() {
            return completedAtMs;
        }
    }

    private record Offset(String group, PartitionName at, GroupPosition value) {}

    private record Marker(long producerId, short epoch, boolean commit) {}

    TransactionalId(Transactions coordinators, String id, long producerId, short epoch, boolean bumps) {
        this.coordinators = coordinators;
        this.source = coordinators.source;
        this.id = id;
        this.producerId = producerId;
        this.epoch = epoch;
        this.bumps = bumps;
    }

    public long producerId() {
        return producerId;
    }

    /** A new instance of the producer starts. It fences the previous one, whose open transaction is aborted. */
    public void initialize() {
        if (open != null) {
            end(false, true);
        }
        completion.join();
        advance(epoch + 1);
        coordinators.store(state(TxnPhase.EMPTY, Set.of())).join();
    }

    private void advance(int nextEpoch) {
        producerId += nextEpoch > EPOCH_END ? NEXT_ID : 0;
        epoch = (short) (nextEpoch > EPOCH_END ? 0 : nextEpoch);
        sequences.clear();
    }

    /** Waits until the previous transaction is complete. */
    public Transaction begin() {
        completion.join();
        open = new Transaction();
        return open;
    }

    public void awaitCompletion() {
        completion.join();
    }

    /** Lists the partition, which then gets a marker even without records. */
    public void add(TopicPartition partition, SourceLog log) {
        if (open.partitions.putIfAbsent(log, partition) == null) {
            coordinators.store(state(TxnPhase.ONGOING, listed(open))).join();
        }
    }

    /** Returns the base offset of the batch. */
    public long send(TopicPartition partition, SourceLog log, SimpleRecord... records) {
        add(partition, log);
        int sequence = sequences.merge(log, records.length, Integer::sum) - records.length;
        return coordinators
                .append(log, () -> {
                    log.openTransaction(producerId);
                    return MemoryRecords.withTransactionalRecords(
                            Compression.NONE, producerId, epoch, sequence, records);
                })
                .join();
    }

    /** Without offsets, it only lists the group's partition, as Java clients of version 2.8 do. */
    public void sendOffsets(String group, Map<TopicPartition, Long> offsets) {
        SourceLog log = source.groups.log(group);
        add(coordinators.offsetsPartition(group), log);
        List<SimpleRecord> records = new ArrayList<>();
        offsets.forEach((partition, value) -> {
            Offset offset = new Offset(
                    group,
                    new PartitionName(partition.topic(), partition.partition()),
                    GroupPosition.consumer(value, -1, "of " + group));
            open.offsets.add(offset);
            records.add(source.groups.prepare(group, offset.at(), offset.value()));
        });
        if (!records.isEmpty()) {
            send(coordinators.offsetsPartition(group), log, records.toArray(SimpleRecord[]::new));
        }
    }

    /** Returns when the outcome is decided, as EndTxn does. */
    public void end(boolean commit) {
        boolean withdrawn = commit && source.env.chance(coordinators.withdrawals);
        if (withdrawn) {
            prepare(new Marker(producerId, (short) (epoch + (bumps ? 1 : 0)), true));
        }
        end(commit && !withdrawn, bumps || withdrawn);
    }

    private void end(boolean commit, boolean raisesEpoch) {
        Transaction ending = open;
        Marker marker = new Marker(producerId, (short) (epoch + (raisesEpoch ? 1 : 0)), commit);
        prepare(marker);
        ending.committed = commit;
        if (raisesEpoch) {
            advance(marker.epoch());
        }
        open = null;
        Txn complete = state(commit ? TxnPhase.COMPLETE_COMMIT : TxnPhase.COMPLETE_ABORT, Set.of());
        completion = markAll(ending, marker, true)
                .thenCompose(marked -> coordinators.store(complete))
                .thenRun(() -> {
                    ending.completedAtMs = source.env.nowMs();
                    ending.partitions.keySet().forEach(log -> repeatLate(log, marker));
                });
    }

    private void prepare(Marker marker) {
        TxnPhase phase = marker.commit() ? TxnPhase.PREPARE_COMMIT : TxnPhase.PREPARE_ABORT;
        coordinators.store(state(phase, listed(open), marker.epoch())).join();
    }

    /** A new coordinator sends all markers again. */
    private CompletableFuture<Void> markAll(Transaction ending, Marker marker, boolean first) {
        int coordinatorEpoch = coordinators.stateLog(id).epoch;
        return CompletableFuture.allOf(ending.partitions.keySet().stream()
                        .map(log -> mark(ending, log, marker)
                                .thenCompose(marked -> first && source.env.chance(coordinators.duplicates)
                                        ? mark(ending, log, marker)
                                        : CompletableFuture.completedFuture(null)))
                        .toArray(CompletableFuture<?>[]::new))
                .thenCompose(marked -> coordinators.stateLog(id).epoch == coordinatorEpoch
                        ? CompletableFuture.completedFuture(null)
                        : markAll(ending, marker, false));
    }

    private CompletableFuture<Void> mark(Transaction ending, SourceLog log, Marker marker) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        source.env.after(source.env.random.nextInt(coordinators.markerMsMax + 1), () -> due.complete(null));
        return due.thenCompose(now -> coordinators.append(log, () -> encode(marker)))
                .thenRun(() -> {
                    if (ending.marked.add(log)) {
                        log.closeTransaction(marker.producerId());
                        ending.offsets.stream()
                                .filter(offset -> source.groups.log(offset.group()) == log)
                                .forEach(offset -> source.groups.decide(
                                        offset.group(), offset.at(), marker.commit() ? offset.value() : null));
                    }
                });
    }

    /** Under version 1, no such marker arrives inside the next transaction: the cut assumes that. Under version 2, the partition would reject it. */
    private void repeatLate(SourceLog log, Marker marker) {
        if (source.env.chance(coordinators.duplicates)) {
            source.env.after(source.env.random.nextInt(LATE_MS_MAX), () -> {
                boolean outside = open == null || (bumps && !open.partitions.containsKey(log));
                if (outside && completion.isDone() && marker.producerId() == producerId && marker.epoch() == epoch) {
                    coordinators.appendOnce(log, encode(marker));
                }
            });
        }
    }

    private MemoryRecords encode(Marker marker) {
        return MemoryRecords.withEndTransactionMarker(
                source.env.wallMs(),
                marker.producerId(),
                marker.epoch(),
                new EndTransactionMarker(
                        marker.commit() ? ControlRecordType.COMMIT : ControlRecordType.ABORT,
                        coordinators.stateLog(id).epoch));
    }

    private static Set<TopicPartition> listed(Transaction transaction) {
        return Set.copyOf(transaction.partitions.values());
    }

    private Txn state(TxnPhase phase, Set<TopicPartition> partitions) {
        return state(phase, partitions, epoch);
    }

    private Txn state(TxnPhase phase, Set<TopicPartition> partitions, short inEpoch) {
        long nowMs = source.env.wallMs();
        short version = bumps && phase != TxnPhase.EMPTY ? Txn.EPOCH_BUMPS : 0;
        long next = inEpoch > EPOCH_END && bumps ? producerId + NEXT_ID : -1;
        return new Txn(
                id, producerId, -1, next, inEpoch, (short) -1, TIMEOUT_MS, phase, partitions, nowMs, nowMs, version);
    }
}
