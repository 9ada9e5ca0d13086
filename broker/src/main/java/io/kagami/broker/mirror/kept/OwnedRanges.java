package io.kagami.broker.mirror.kept;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.Optional;

/** Decides what a handover or an undo still needs of its range. Records that have not returned to their topic stay as an ordinary range. Pure. */
final class OwnedRanges {
    /** A running copy-back shortens its range by at least this part, because each change is a metadata record. */
    private static final int STEP_DIVISOR = 16;

    private OwnedRanges() {}

    /** Whether the stop of an undo may still need the records to refill the log. */
    static boolean isRewriting(TopicImage topic, long stopId) {
        return topic.stopping() && topic.role().lastStop().isUndo() && topic.desiredIndex() == stopId;
    }

    static boolean isPushing(TopicImage topic, long pushId) {
        return topic.role().isPushed() && topic.push().id() == pushId;
    }

    /**
     * Empty if the range ends.
     *
     * @param highWatermark of the origin on its leader, read after the image
     * @param still whether that has stopped moving
     */
    static Optional<KeptRange> next(
            KeptRange range, ClusterImage image, int leader, long highWatermark, boolean still) {
        long owner = range.purpose().owner();
        Optional<TopicImage> topic = image.topic(range.origin().topicId());
        if (range.cause() == Cause.UNDOING) {
            return topic.filter(found -> isRewriting(found, owner)).map(found -> range);
        } else if (topic.isEmpty()) {
            return released(range, 0);
        } else if (isPushing(topic.get(), owner)) {
            return Optional.of(range);
        }
        Mirroring mirroring = topic.get().partition(range.origin().partition()).mirroring();
        CopyBack copy = mirroring.copyBack();
        if (!mirroring.settled(leader)) {
            // Before its truncation, the log still has the high watermark of the original.
            return Optional.of(range);
        } else if (copy == null || copy.pushId() != owner) {
            return released(range, highWatermark);
        } else if (!copy.isPending()) {
            return released(range, copy.restoredOffset());
        }
        long returned = copy.dispensableBelow(highWatermark);
        boolean worthwhile = returned - range.fromOffset() > (range.toOffset() - range.fromOffset()) / STEP_DIVISOR;
        return still || worthwhile ? range.from(returned) : Optional.of(range);
    }

    private static Optional<KeptRange> released(KeptRange range, long returnedOffset) {
        return range.from(Math.max(returnedOffset, range.fromOffset()))
                .map(rest -> rest.with(KeptRange.Purpose.of(Cause.HANDOVER)));
    }
}
