package io.kagami.broker.storage.repair;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Replica;
import io.kagami.log.LogReader;
import io.kagami.log.StorageFault;
import io.kagami.log.repair.Donor;
import io.kagami.mirror.core.SameRecords;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/** One replica's copy in the bucket, during one round of repairs. Used on the repair thread. */
final class BackupDonor implements Donor {
    private static final long TIMEOUT_MS = 10_000;
    /** After this outage, clients no longer wait for a range that only the bucket may have. It is still filled in when the bucket returns. */
    private static final long PATIENCE_MS = 120_000;

    private final Cluster cluster;
    private final BackupCopy copy;
    private final Replica replica;
    private final BucketHead head;
    private final Runnable onOmitted;
    private boolean compared;
    private boolean unusable;
    private Unavailable outage;

    BackupDonor(Cluster cluster, BackupCopy copy, Replica replica, Runnable onOmitted) {
        this.cluster = cluster;
        this.copy = copy;
        this.replica = replica;
        this.head = cluster.image().bucket().head(replica.id());
        this.onOmitted = onOmitted;
    }

    @Override
    public Chunk read(long from, long to) throws Unavailable {
        if (from >= head.endOffset() || to <= head.startOffset()) {
            return Chunk.NONE;
        }
        if (!compared) {
            long commonEnd = Math.min(head.endOffset(), replica.view().endOffset());
            unusable = contradicts(commonEnd - 1) || (to < commonEnd && contradicts(to));

            compared = true;
        }
        Chunk chunk = fetch(from);
        requireCurrent();
        return chunk;
    }

    /** A leader that has lost its last batches may store others at their offsets, and lowers the head only in the next round. */
    private boolean contradicts(long offset) throws Unavailable {
        ByteBuffer own;
        try {
            if (!(new LogReader(replica.view(), LogReader.Check.FOR_REPAIR, 1).read(offset, Long.MAX_VALUE)
                    instanceof LogReader.Chunk local)) {
                return false;
            }
            try (local) {
                own = local.bytes();
            }
        } catch (IOException | StorageFault alsoDamaged) {
            return false;
        }
        return own.hasRemaining() && SameRecords.judge(own, fetch(offset).batches()) == Verdict.OTHER;
    }

    /** The record of a truncation lowers the head at once, but the replica follows later. */
    private void requireCurrent() throws Unavailable {
        ClusterImage image = cluster.image();
        if (!replica.settled()
                || image.bucket().head(replica.id()).generation() != head.generation()
                || image.partition(replica.id())
                        .filter(partition -> partition.leaderEpoch() == replica.leaderEpoch())
                        .isEmpty()) {
            throw new Unavailable("the partition is in an election or a truncation");
        }
    }

    private Chunk fetch(long from) throws Unavailable {
        if (unusable) {
            onOmitted.run();
            return Chunk.NONE;
        }
        if (outage == null) {
            try {
                return Tasks.orTimeout(copy.read(replica.id(), head, from).copy(), TIMEOUT_MS)
                        .join();
            } catch (CompletionException e) {
                outage = new Unavailable(
                        Causes.of(e) instanceof TimeoutException
                                ? "the bucket does not respond"
                                : "the bucket: " + Causes.rootMessage(e));
            }
        }
        // A failover never waits for the bucket.
        if (copy.outageMs() < PATIENCE_MS
                && cluster.image()
                        .topic(replica.topicId())
                        .filter(TopicImage::stopping)
                        .isEmpty()) {
            throw outage;
        }
        onOmitted.run();
        return Chunk.NONE;
    }

    @Override
    public boolean mayAdoptCompaction(Chunk chunk, long logEndOffset) {
        return logEndOffset >= Math.max(head.endOffset(), head.facts().compactedTo());
    }

    @Override
    public boolean keepsDeletedKeys() {
        return true;
    }
}
