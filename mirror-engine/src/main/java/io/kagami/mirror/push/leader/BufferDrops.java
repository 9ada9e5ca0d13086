package io.kagami.mirror.push.leader;

import io.kagami.log.LogView;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when a buffer compares the pushed records of one partition, and drops them. Used on the mirror's loop only. */
final class BufferDrops {
    private static final Logger LOG = LoggerFactory.getLogger(BufferDrops.class);

    /** A log waits for a comparison until its size divided by this is pushed. */
    private static final int UNCOMPARED_DIVISOR = 4;

    private final LeaderContext mirror;
    private final MirrorPartition id;
    private long uncomparedBytes;
    private boolean dropping;

    BufferDrops(LeaderContext mirror, MirrorPartition id) {
        this.mirror = mirror;
        this.id = id;
    }

    void onConfirmed(Write write) {
        uncomparedBytes += write.sizeInBytes();
    }

    void onCompared(long bytes) {
        uncomparedBytes = Math.max(0, uncomparedBytes - bytes);
    }

    /** Each comparison costs a request, so a busy partition waits for a whole response's worth. */
    boolean isComparisonDue() {
        return uncomparedBytes >= LogComparer.FETCH_BYTES
                || mirror.local()
                        .position(id)
                        .filter(log -> uncomparedBytes >= log.sizeInBytes() / UNCOMPARED_DIVISOR)
                        .isPresent();
    }

    /**
     * Whether to drop the records below this offset. That costs several flushes and frees only whole segments, so it waits until they are half
     * of the log, or all that can be pushed of it.
     *
     * @param complete whether nothing more can be pushed or compared now
     */
    boolean areDue(long comparedOffset, boolean complete) {
        LeaderLog log = mirror.policy().push().dropsRecords() && !dropping
                ? mirror.pushes().log(id).orElse(null)
                : null;
        if (log == null || comparedOffset <= log.view().startOffset()) {
            return false;
        }
        return mirror.buffer().wantsDrop(id, log.view().sizeInBytes())
                && (complete || isHalf(log.view(), comparedOffset));
    }

    /** A drop within the active segment rolls it, so that the next one can free it. */
    private static boolean isHalf(LogView log, long offset) {
        List<SegmentFacts> segments = log.facts();
        long freed = 0;
        int next = 1;
        for (; next < segments.size() && segments.get(next).baseOffset() <= offset; next++) {
            freed += segments.get(next - 1).sizeInBytes();
        }
        return 2 * freed >= log.sizeInBytes()
                || (next == segments.size() && offset - log.startOffset() >= log.endOffset() - offset);
    }

    /** The log start offset is durable, so it tells a successor what was compared, unless the source's deletions explain it. */
    long droppedOffset(LeaderLog log) {
        boolean dropped = mirror.policy().push().dropsRecords()
                && log.deletedOffset() >= 0
                && log.deletedOffset() < log.view().startOffset();
        return dropped ? log.view().startOffset() : 0;
    }

    void drop(long comparedOffset) {
        dropping = true;
        mirror.onLoop(
                mirror.local().remove(id, Removal.below(comparedOffset, Removal.Reason.RELAYED)),
                position -> dropping = false,
                failure -> {
                    LOG.atWarn()
                            .addKeyValue("partition", id)
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Failed to drop relayed records");
                    mirror.executor().after(PushLeader.TICK_MS, () -> dropping = false);
                });
    }
}
