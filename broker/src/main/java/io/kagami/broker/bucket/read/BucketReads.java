package io.kagami.broker.bucket.read;

import io.kagami.broker.bucket.format.ExtentBuffers;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.node.HeapPlan;
import io.kagami.log.RemoteLog;
import io.kagami.log.disk.DiskSpace;
import io.kagami.mirror.Texts;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** One process's reads of evicted batches. It has no thread and no timer until the first one. Thread-safe. */
public final class BucketReads implements AutoCloseable {
    /**
     * @param cacheBytes on the disks; negative to derive it from their free space
     * @param memoryBytes for the downloads in flight, again for the extents that no disk takes, again for the indexes, and twice for the buffers that readers keep
     */
    record Limits(long cacheBytes, long memoryBytes, LongSupplier threads, LongSupplier bytesPerSecond) {
        static Limits of(ToLongFunction<BrokerKey> config) {
            return new Limits(
                    config.applyAsLong(BrokerKey.BUCKET_CACHE),
                    HeapPlan.downloadBytesMax(),
                    () -> config.applyAsLong(BrokerKey.REMOTE_READER_THREADS),
                    () -> config.applyAsLong(BrokerKey.REMOTE_FETCH_RATE));
        }
    }

    /** Receives missing and damaged objects, and must not block. */
    public interface LossListener {
        void onLost(PartitionId partition, long from, long to, BucketException cause);
    }

    public record Statistics(long downloadedBytes, long failures, int queued, long cacheBytes) {}

    final ObjectStore store;
    final IndexCache index;
    final ExtentCache extents;
    final ExtentBuffers buffers;
    final Downloads downloads;
    private final ReadFailures failures = new ReadFailures();
    private volatile LossListener listener = (partition, from, to, cause) -> {};

    BucketReads(ObjectStore store, Limits limits, List<DiskSpace> disks) {
        this.store = store;
        this.index = new IndexCache(limits.memoryBytes);
        this.extents = new ExtentCache(limits, disks);
        this.buffers = new ExtentBuffers(limits.memoryBytes);
        this.downloads = new Downloads(limits, failures);
    }

    /**
     * @param config the current values
     * @param disks of the log directories
     */
    public static BucketReads of(ObjectStore store, ToLongFunction<BrokerKey> config, List<DiskSpace> disks) {
        return new BucketReads(store, Limits.of(config), disks);
    }

    public ObjectStore store() {
        return store;
    }

    public ExtentBuffers buffers() {
        return buffers;
    }

    public RemoteLog log(PartitionId partition, Supplier<BucketHead> head) {
        return new BucketLog(this, partition, head);
    }

    public void reportLossesTo(LossListener losses) {
        listener = losses;
    }

    BucketException reported(PartitionId partition, long from, long to, BucketException failure) {
        if (failure.isLoss()) {
            listener.onLost(partition, from, to, failure);
        }
        return failure;
    }

    public List<NodeFinding> findings(ClusterImage image) {
        return failures.current().stream()
                .flatMap(failure -> image.topic(failure.partition().topicId()).stream()
                        .map(topic -> StatusCode.BUCKET_READS_FAIL.of(
                                "partition",
                                topic.name() + "-" + failure.partition().partition(),
                                "reason",
                                Texts.reason(failure.cause()))))
                .limit(Texts.NAMES_MAX)
                .map(notice -> NodeFinding.ofNode(Severity.WARNING, FindingKind.BACKUP, notice))
                .toList();
    }

    public Statistics statistics() {
        return new Statistics(downloads.downloadedBytes(), failures.count(), downloads.queued(), extents.diskBytes());
    }

    /** It wakes the waiting readers, and leaves the store open. */
    @Override
    public void close() {
        downloads.close();
        extents.close();
    }
}
