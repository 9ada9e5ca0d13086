package io.kagami.mirror.inspect;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.cut.coordinator.ConsistentCuts;
import io.kagami.protocol.status.CutStatus;

/** Publishes the state of the consistent cut to the meters, so that a scrape need not walk the topics. Used on the mirror's loop only. */
public final class CutWatch {
    /** A larger mirror waits a millisecond per topic. */
    private static final long PERIOD_MIN_MS = 250;

    private final MirrorContext mirror;
    private final ConsistentCuts cuts;
    private boolean scheduled;
    private boolean closed;

    public CutWatch(MirrorContext mirror, ConsistentCuts cuts) {
        this.mirror = mirror;
        this.cuts = cuts;
    }

    /** Must be called at the start, and after each change of the mirror's configuration. */
    public void configured() {
        if (!scheduled) {
            publish();
        }
    }

    private void publish() {
        if (closed) {
            return;
        }
        CutStatus status = cuts.status();
        mirror.meters().cut(status == null ? -1 : status.ageMs(), status != null && !status.isProven());
        scheduled = mirror.keepsCut();
        if (scheduled) {
            int topics = mirror.cluster().topicsOf(mirror.name()).size();
            mirror.executor().after(Math.max(PERIOD_MIN_MS, topics), this::publish);
        }
    }

    public void close() {
        closed = true;
    }
}
