package io.kagami.broker.mirror.shard;

import io.kagami.broker.mirror.core.StoreRow;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogView;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;

/** A partition of an internal topic as a log of records, for one tenure of its leader. */
final class PartitionRecords implements RecordLog {
    private static final long COMMIT_TIMEOUT_MS = 10_000;

    private final Partition partition;
    private final int tenure;
    /** Records whose replication has failed can still be committed, so the log must be read again. */
    private final AtomicInteger uncertainCommits = new AtomicInteger();

    private final InstantSource clock;

    PartitionRecords(Partition partition, int tenure, InstantSource clock) {
        this.tenure = tenure;
        this.partition = partition;
        this.clock = clock;
    }

    @Override
    public String name() {
        return partition.topic() + "-" + partition.partition();
    }

    @Override
    public Executor loop() {
        return partition.loop();
    }

    @Override
    public int renewals() {
        return partition.renewals() + uncertainCommits.get();
    }

    @Override
    public Scan scan() {
        LogView view = leaderView();
        return new LogScan(this::leaderView, view.startOffset(), view.endOffset());
    }

    /** The log of a former leader may be truncated or deleted. */
    private LogView leaderView() {
        if (partition.tenure() != tenure) {
            throw notLeader();
        }
        return partition.view();
    }

    private static NotLeaderOrFollowerException notLeader() {
        return new NotLeaderOrFollowerException("This broker no longer leads it.");
    }

    @Override
    public CompletionStage<Long> append(List<StoreRow> rows) {
        if (partition.tenure() != tenure) {
            return CompletableFuture.failedFuture(notLeader());
        }
        if (partition.underMinIsr()) {
            return CompletableFuture.failedFuture(
                    new NotEnoughReplicasException("Its ISR is below min.insync.replicas."));
        }
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        long nowMs = clock.millis();
        rows.forEach(row -> batch.append(nowMs, row.key(), row.value()));
        return partition.append(batch.build()).thenApply(appended -> appended.baseOffset());
    }

    @Override
    public CompletionStage<Void> force() {
        long endOffset = partition.view().endOffset();
        return partition.force().thenCompose(forced -> partition
                .committed(tenure, endOffset, COMMIT_TIMEOUT_MS)
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        uncertainCommits.incrementAndGet();
                    }
                }));
    }
}
