package io.kagami.mirror.push.leader;

import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when a buffer compares the pushed records of one partition, and drops them. Used on the mirror's loop only. */
final class BufferDrops {
    private static final Logger LOG = LoggerFactory.getLogger(BufferDrops.class);

    /** Fewer bytes are compared at the next tick. */
    private static final long COMPARED_BYTES_MIN = 1 << 20;

    private final LeaderContext mirror;
    private final MirrorPartition id;
    private long uncomparedBytes;
    private boolean dropping;

    BufferDrops(LeaderContext mirror, MirrorPartition id) {
        this.mirror = mirror;
        this.id = id;
    }

    /** Returns whether a comparison is due. */
    boolean onConfirmed(Write write) {
        uncomparedBytes += write.sizeInBytes();
        boolean due = mirror.isBuffer()
                && (uncomparedBytes >= COMPARED_BYTES_MIN || mirror.buffer().isWaiting(id));
        uncomparedBytes = due ? 0 : uncomparedBytes;
        return due;
    }

    /** Whether to drop the records below this offset: they are half of the log, or all that can be pushed of it. */
    boolean areDue(long comparedOffset) {
        LeaderLog log = mirror.isBuffer() && !dropping ? mirror.pushes().log(id).orElse(null) : null;
        if (log == null || comparedOffset <= log.view().startOffset()) {
            return false;
        }
        return mirror.buffer().wantsDrop(id, log.view().sizeInBytes())
                && (comparedOffset >= log.pushableOffset()
                        || comparedOffset - log.view().startOffset()
                                >= log.view().endOffset() - comparedOffset);
    }

    /** The log start offset is durable, so it tells a successor what was compared, unless the source's deletions explain it. */
    long droppedOffset(LeaderLog log) {
        boolean dropped = mirror.isBuffer()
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
