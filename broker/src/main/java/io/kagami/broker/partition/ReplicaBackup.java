package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.LogView;
import io.kagami.log.core.Removal.Reason;
import io.kagami.protocol.platform.Platform;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.internals.Topic;

/** Shows one replica to the backup, and keeps the backup's holds on it. They all expire, and yield to a full disk. Thread-safe. */
final class ReplicaBackup implements BackupSource {
    /** After this long without a complete point, tombstones no longer wait for the bucket. */
    private static final long OUTAGE_MS = TimeUnit.DAYS.toMillis(1);

    private record Lease(long offset, long untilNanos) {
        static final Lease NONE = new Lease(RemovalHolds.NONE, 0);

        static Lease of(long offset, long durationMs) {
            return new Lease(offset, Platform.nanoTime() + TimeUnit.MILLISECONDS.toNanos(durationMs));
        }
    }

    private final LocalPartition partition;
    private volatile Lease records = Lease.NONE;
    private volatile Lease compaction = Lease.NONE;
    private volatile Lease tombstones = Lease.NONE;
    /** Null if acknowledgements have never been delayed. */
    private volatile CompletableFuture<Void> pause;

    ReplicaBackup(LocalPartition partition) {
        this.partition = partition;
    }

    @Override
    public PartitionId id() {
        return partition.id();
    }

    @Override
    public String topic() {
        return partition.topic();
    }

    @Override
    public boolean leads() {
        return partition.tenure() != Partition.NOT_LEADER;
    }

    @Override
    public int leaderEpoch() {
        return partition.role().image().leaderEpoch();
    }

    @Override
    public Term term() {
        return partition.role().term();
    }

    @Override
    public Optional<String> fault() {
        return Optional.of(partition.trouble()).filter(trouble -> !trouble.isEmpty());
    }

    @Override
    public LogView view() {
        return partition.view();
    }

    @Override
    public long committedEnd() {
        return leads()
                        && partition.mode() != Partition.Mode.OFFLINE
                        && partition.settled()
                        && partition.watermarksAreCurrent()
                ? partition.highWatermark()
                : -1;
    }

    @Override
    public boolean isCompacted() {
        return partition.remover().compaction().enabled();
    }

    @Override
    public boolean offloads() {
        return partition.log() != null && partition.log().options().tiering().enabled();
    }

    @Override
    public CompletionStage<Void> flush() {
        return partition.force();
    }

    @Override
    public Object disk() {
        return partition.log().space();
    }

    @Override
    public long hold(long fromOffset, long durationMs) {
        release();
        long bound = isCompacted() ? partition.remover().bound(Reason.COMPACTION) : 0;
        compaction = Lease.of(bound, durationMs);
        records = Lease.of(fromOffset, durationMs);
        return bound;
    }

    @Override
    public void release() {
        records = Lease.NONE;
        compaction = Lease.NONE;
    }

    @Override
    public void holdTombstones(long durationMs) {
        tombstones = Lease.of(0, durationMs);
    }

    @Override
    public void delayAcknowledgements(CompletableFuture<Void> until) {
        pause = until;
    }

    /** A pause also applies to the writes that are already waiting for their commit. */
    CompletionStage<Void> acknowledged(CompletionStage<Void> committed) {
        return topic().equals(Topic.TRANSACTION_STATE_TOPIC_NAME)
                ? committed.thenCompose(done -> pause == null ? committed : pause)
                : committed;
    }

    long heldRecords() {
        return offsetOf(records);
    }

    long heldCompaction() {
        return offsetOf(compaction);
    }

    /** Any replica may have to turn the head's tail into a chunk, so followers hold too. */
    long heldTombstones(BucketState bucket) {
        long aliveMs = Math.max(bucket.target().sinceMs(), bucket.progress().completeMs());
        boolean waits =
                bucket.isActive() && Platform.current().wallClock().millis() - aliveMs < OUTAGE_MS && !isDiskFull();
        return Math.min(offsetOf(tombstones), waits ? bucket.head(id()).chunkedEnd() : RemovalHolds.NONE);
    }

    private long offsetOf(Lease lease) {
        return Platform.nanoTime() < lease.untilNanos && !isDiskFull() ? lease.offset : RemovalHolds.NONE;
    }

    private boolean isDiskFull() {
        return partition.log().space().isFull();
    }
}
