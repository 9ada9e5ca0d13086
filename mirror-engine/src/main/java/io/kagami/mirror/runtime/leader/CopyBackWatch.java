package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.source.SourceCluster;

/**
 * Fails a partition whose source has lost handed-over records before they were copied back. Fetch responses cannot show that, because the shorter log
 * still continues the destination's. It runs for one action of the partition. Used on the mirror's loop only.
 */
record CopyBackWatch(LeaderContext mirror, SourceCluster source, PartitionLifecycle part, long action) {
    private static final long POLL_MS = 2_000;

    void poll() {
        CopyBack copy = mirror.pushes().retained().pending(part.id()).orElse(null);
        if (copy == null
                || !isCurrent()
                || mirror.local()
                        .position(part.id())
                        .filter(log -> log.endOffset() >= copy.endOffset())
                        .isPresent()) {
            return;
        }
        mirror.whenDone(
                source.offsets()
                        .epochEnd(
                                part.id().topic(),
                                part.id().partition(),
                                copy.pushed().leaderEpoch()),
                response -> {
                    long end = response.epochEnd() == null
                            ? -1
                            : response.epochEnd().endOffset();
                    if (end >= 0 && end < copy.endOffset() && isCurrent()) {
                        part.failed(copy.lostFrom(end));
                    } else {
                        mirror.executor().after(POLL_MS, this::poll);
                    }
                });
    }

    private boolean isCurrent() {
        return part.action() == action && part.phase() == Phase.MIRRORING;
    }
}
