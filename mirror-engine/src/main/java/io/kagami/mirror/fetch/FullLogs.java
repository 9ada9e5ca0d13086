package io.kagami.mirror.fetch;

import io.kagami.mirror.MirrorContext;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Keeps partitions whose destination has no room from being fetched, until it has. They stay MIRRORING, so the wait uses up no retries. Used on
 * the mirror's loop only.
 */
final class FullLogs {
    private static final long CHECK_MS = 200;

    private final MirrorContext mirror;
    private final FetcherPool fetchers;
    private final Set<PartitionFetch> held = new LinkedHashSet<>();
    private boolean scheduled;
    private boolean closed;

    FullLogs(MirrorContext mirror, FetcherPool fetchers) {
        this.mirror = mirror;
        this.fetchers = fetchers;
    }

    boolean holds(PartitionFetch part) {
        return held.contains(part);
    }

    void hold(PartitionFetch part) {
        held.add(part);
        fetchers.detach(part);
        schedule();
    }

    private void schedule() {
        if (!scheduled && !closed && !held.isEmpty()) {
            scheduled = true;
            mirror.executor().after(CHECK_MS, this::check);
        }
    }

    private void check() {
        scheduled = false;
        for (PartitionFetch part : List.copyOf(held)) {
            if (!part.isWanted() || !mirror.cluster().lacksSpace(part.id())) {
                held.remove(part);
                fetchers.attach(part);
            }
        }
        schedule();
    }

    void close() {
        closed = true;
    }
}
