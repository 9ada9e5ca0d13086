package io.kagami.mirror;

import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.Causes;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves local log start offsets after the source's. Used on the mirror's loop only. */
final class LogStartFollower {
    private static final Logger LOG = LoggerFactory.getLogger(LogStartFollower.class);

    private final MirrorContext mirror;

    LogStartFollower(MirrorContext mirror) {
        this.mirror = mirror;
    }

    /** The local log start follows the source's, also on idle topics and into the middle of a batch. */
    void follow(MirrorPart part) {
        Optional<Position> local = mirror.local().position(part.id);
        if (local.isEmpty() || part.advancing || part.appendsInFlight > 0) {
            return;
        }
        Position at = local.get();
        if (part.sourceStart > part.reached(at.endOffset())) {
            return; // a gap: whether anything is cut for it is up to retention.gap.policy
        }
        long target = Math.min(part.sourceStart, at.endOffset());
        if (target <= at.startOffset()) {
            return;
        }
        part.advancing = true;
        mirror.local().advanceStart(part.id, target).whenComplete((moved, failure) -> mirror.turns()
                .post(() -> {
                    part.advancing = false;
                    if (failure != null) {
                        LOG.atWarn()
                                .addKeyValue("mirror", mirror.name())
                                .addKeyValue("partition", part)
                                .addKeyValue("offset", target)
                                .setCause(Causes.of(failure))
                                .log("The log start could not follow the source's");
                    }
                }));
    }
}
