package io.kagami.mirror.push.coordinator;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerAlias;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.core.PushProgress;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.TargetLog;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;

/**
 * Finds the applications that have recently written the last unmirrored records of a target's topic. It reads the batches, because
 * DescribeProducers omits producers without idempotence, and includes pushes that this cluster no longer knows. Used on the mirror's loop only.
 */
final class TailWriters {
    private static final long RECENT_MS = 300_000;
    private static final int OFFSETS_MAX = 1_000;
    private static final int FETCH_BYTES = 256 << 10;
    private static final int FETCHES_MAX = 8;

    private final PushPeers peers;
    private final LocalTopic local;
    private final Uuid targetId;
    private final RangeReader reader;
    private final SortedSet<Long> writers = new TreeSet<>();

    TailWriters(PushPeers peers, LocalTopic local, Uuid targetId) {
        this.peers = peers;
        this.local = local;
        this.targetId = targetId;
        this.reader = RangeReader.ofTarget(peers.mirror(), peers.client().cluster());
    }

    /** Completes with their producer IDs, where -1 stands for all without idempotence. The partitions are read in turn, to bound the memory. */
    CompletableFuture<SortedSet<Long>> find(List<TargetLog> logs, List<PushProgress> known) {
        return peers.flow()
                .each(
                        peers.mirror().partitionsOf(local).subList(0, Math.min(local.partitions(), logs.size())),
                        1,
                        id -> {
                            long mirrored = id.partition() < known.size()
                                    ? known.get(id.partition()).origin().commonOffset()
                                    : 0;
                            TargetLog log = logs.get(id.partition());
                            long end = log.lastStableOffset();
                            return read(
                                    id,
                                    Math.max(Math.max(mirrored, log.startOffset()), end - OFFSETS_MAX),
                                    end,
                                    FETCHES_MAX);
                        })
                .whenComplete((done, failure) -> reader.close())
                .thenApply(done -> writers);
    }

    private CompletableFuture<Long> read(MirrorPartition id, long from, long to, int fetchesLeft) {
        if (from >= to || fetchesLeft == 0) {
            return CompletableFuture.completedFuture(from);
        }
        SourceKey key = new SourceKey(id.topic(), targetId, id.partition());
        return reader.read(key, from, FETCH_BYTES)
                .thenApply(fetched -> {
                    try (fetched) {
                        return collect(id, fetched.batches(), Math.max(from, fetched.startOffset()));
                    }
                })
                .thenCompose(next -> read(id, next, to, next > from ? fetchesLeft - 1 : 0));
    }

    /** Returns the next offset. */
    private long collect(MirrorPartition id, ByteBuffer batches, long from) {
        long sinceMs = peers.flow().loop().nowMs() - RECENT_MS;
        long next = from;
        int at = batches.position();
        while (batches.limit() - at >= BatchHeader.V2_HEADER && BatchHeader.magic(batches, at) >= 2) {
            long producerId = BatchHeader.producerId(batches, at);
            if (!BatchHeader.control(batches, at)
                    && BatchHeader.maxTimestamp(batches, at) > sinceMs
                    && !isOwn(id, producerId)) {
                writers.add(producerId);
            }
            next = BatchHeader.lastOffset(batches, at) + 1;
            at += Math.min(batches.limit() - at, Math.max(BatchHeader.V2_HEADER, BatchHeader.sizeInBytes(batches, at)));
        }
        return next;
    }

    private boolean isOwn(MirrorPartition id, long producerId) {
        return (ProducerAlias.isAlias(producerId) && local.hasBeenForwarded())
                || peers.mirror()
                        .pushes()
                        .find(id.topic())
                        .map(found -> found.push().target())
                        .filter(target -> target.topicId().equals(targetId) && target.producerId() == producerId)
                        .isPresent()
                || peers.mirror()
                        .pushes()
                        .retained()
                        .copyBack(id)
                        .filter(copy -> copy.pushed().producerId() == producerId)
                        .isPresent();
    }
}
