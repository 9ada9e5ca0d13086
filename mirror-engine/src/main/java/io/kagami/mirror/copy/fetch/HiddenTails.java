package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.SourceCluster;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A source that hides aborted records may return nothing for a log that ends with them. The copy would then lag, and block a drain, until the
 * next commit. This class appends an empty batch in their place. Used on the mirror's loop only.
 */
final class HiddenTails {
    private static final Logger LOG = LoggerFactory.getLogger(HiddenTails.class);
    private static final long IDLE_MS = 1_000;
    private static final long RETRY_MS = 15_000;
    private static final int READ_BYTES = 1 << 20;
    private static final int READS_AT_ONCE = 32;

    private final LeaderContext mirror;
    private final SourceFetcher.Listener listener;
    private final RangeReader reader;
    private final Flow.Gate reads;

    /** The source's last stable offset, for the partitions that have not reached it. */
    private final Map<PartitionFetch, Long> watched = new HashMap<>();

    HiddenTails(LeaderContext mirror, SourceCluster source, SourceFetcher.Listener listener) {
        this.mirror = mirror;
        this.listener = listener;
        this.reader = RangeReader.ofSource(mirror, source);
        this.reads = new Flow.Gate(mirror.flow(), READS_AT_ONCE);
    }

    void onStableOffset(PartitionFetch part, long fetchOffset, long stableOffset) {
        if (stableOffset > fetchOffset && watched.put(part, stableOffset) == null) {
            checkLater(part, null, IDLE_MS);
        }
    }

    private void checkLater(PartitionFetch part, Slot before, long delayMs) {
        mirror.executor().after(delayMs, () -> check(part, before));
    }

    /** A fetcher that takes the partition later reports the stable offset again. */
    private void check(PartitionFetch part, Slot before) {
        Slot position = positionOf(part);
        if (position == null || position.offset() >= watched.getOrDefault(part, -1L)) {
            watched.remove(part);
        } else if (position.equals(before) && isIdle(part)) {
            read(part, position);
        } else {
            checkLater(part, position, IDLE_MS);
        }
    }

    private static Slot positionOf(PartitionFetch part) {
        return part.isAssigned() ? part.fetcher().position(part) : null;
    }

    private static boolean isIdle(PartitionFetch part) {
        return part.isCurrent()
                && !part.isWriting()
                && !part.isCatchingUp()
                && part.fetcher().slowedBy() == null;
    }

    private void read(PartitionFetch part, Slot position) {
        long generation = part.generation();
        mirror.whenDone(
                reads.run(() -> reader.readCommitted(part.sourceKey(), position.offset(), READ_BYTES)),
                read -> {
                    try (read) {
                        boolean unchanged = generation == part.generation() && position.equals(positionOf(part));
                        boolean appended = unchanged && isIdle(part) && appendIfEmpty(part, position, read.batches());
                        checkLater(part, null, unchanged && !appended ? RETRY_MS : IDLE_MS);
                    }
                },
                failure -> {
                    LOG.atDebug()
                            .addKeyValue("partition", part)
                            .setCause(failure)
                            .log("The offsets below the source's last stable offset cannot be read");
                    checkLater(part, position, RETRY_MS);
                });
    }

    /** Records are left to the fetcher, which has the budget for them. */
    private boolean appendIfEmpty(PartitionFetch part, Slot position, ByteBuffer batches) {
        Walk walk = FetchResponseHandler.verify(batches);
        if (walk.batches() == 0 || walk.records() > 0) {
            return false;
        }
        ByteBuffer copy = ByteBuffer.allocate(batches.remaining())
                .put(batches.duplicate())
                .flip();
        part.owner().fetchChanged();
        listener.onBatches(part.fetcher(), part, position, copy, walk, new ResponseBuffer(() -> {}));
        return true;
    }

    void close() {
        watched.clear();
        reader.close();
    }
}
