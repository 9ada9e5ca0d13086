package io.kagami.broker.bucket.offload;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.status.StatusCode;
import java.util.List;

/** Finds what a replica may evict: the offloaded chunks that a stored point has too, so that the bucket alone can recover them. Thread-safe. */
final class Licences {
    /** Any other failure of a round may mean that the objects are gone. */
    private static final List<StatusCode> OUTAGES =
            List.of(StatusCode.BUCKET_UNAVAILABLE, StatusCode.BUCKET_THROTTLED, StatusCode.BACKUP_STEP_FAILED);

    private final String url;
    /** As of the last stored point that this broker has seen. */
    private volatile BucketState stored = BucketState.NONE;
    /** Whether the last round that has ended has stored no point. */
    private volatile boolean failing = true;

    /** @param url this broker's, through which it would read the evicted batches */
    Licences(String url) {
        this.url = url;
    }

    void follow(BucketState bucket) {
        BucketState.Progress progress = bucket.progress();
        if (progress.outcome() != BucketState.Outcome.RUNNING) {
            failing = progress.outcome() == BucketState.Outcome.FAILED;
            stored = failing ? stored : bucket;
        }
    }

    /** Local copies are then worth keeping for as long as there is room. */
    boolean isFailing() {
        return failing;
    }

    /** The offset below which a log with this start may be evicted, or 0. */
    long end(BucketState bucket, PartitionId partition, long startOffset) {
        BucketHead head = bucket.head(partition);
        boolean doubted = failing
                && bucket.progress().causes().stream()
                        .anyMatch(cause -> OUTAGES.stream().noneMatch(cause::is));
        if (doubted || !url.equals(bucket.url()) || head.startOffset() > startOffset) {
            return 0;
        }
        BucketState point = head.revision() < bucket.progress().storedRound() ? bucket : stored;
        BucketHead kept = point.head(partition);
        return point.prefix().equals(bucket.prefix()) && kept.generation() == head.generation()
                ? Math.min(kept.offloadedEnd(), head.offloadedEnd())
                : 0;
    }
}
