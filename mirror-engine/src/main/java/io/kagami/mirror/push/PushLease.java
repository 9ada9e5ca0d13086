package io.kagami.mirror.push;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PushProgress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Lets this node write only while its metadata is recent. A leader that was deposed unnoticed therefore stops well before its successor has
 * waited {@link PushProgress#FENCE_MS}. Used on the mirror's loop only.
 */
final class PushLease {
    private static final long VALID_MS = PushProgress.FENCE_MS / 2;
    private static final long RENEWAL_MS = VALID_MS / 3;

    private final MirrorContext mirror;
    private final Set<PushWriter> waiting = new LinkedHashSet<>();
    private long expiresAtMs = Long.MIN_VALUE;
    private boolean renewing;

    PushLease(MirrorContext mirror) {
        this.mirror = mirror;
    }

    /** If it returns false, the writer is pumped when the lease is renewed, and stopped if that fails. */
    boolean isHeldFor(PushWriter writer) {
        long nowMs = mirror.executor().elapsedMs();
        if (nowMs + VALID_MS - RENEWAL_MS >= expiresAtMs && !renewing) {
            renewing = true;
            mirror.onLoop(
                    mirror.leadership().catchUp(),
                    current -> {
                        expiresAtMs = nowMs + VALID_MS;
                        renewing = false;
                        drain().forEach(PushWriter::pump);
                    },
                    failure -> mirror.executor().after(PushLeader.TICK_MS, () -> {
                        renewing = false;
                        drain().forEach(each -> each.stop(failure));
                    }));
        }
        if (nowMs >= expiresAtMs) {
            waiting.add(writer);
        }
        return nowMs < expiresAtMs;
    }

    private List<PushWriter> drain() {
        List<PushWriter> all = List.copyOf(waiting);
        waiting.clear();
        return all;
    }
}
