package io.kagami.mirror;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Lets this node write to another cluster only while its metadata is recent, so that a leader that was deposed unnoticed stops within a known time.
 * Used on the mirror's loop only.
 *
 * @param <W> a writer
 */
public final class WriteLease<W> {
    private static final long RETRY_MS = 1_000;

    private final MirrorContext mirror;
    private final long validMs;
    private final Consumer<W> onRenewed;
    private final BiConsumer<W, Throwable> onFailed;
    private final Set<W> waiting = new LinkedHashSet<>();
    private long expiresAtMs = Long.MIN_VALUE;
    private boolean renewing;

    public WriteLease(MirrorContext mirror, long validMs, Consumer<W> onRenewed, BiConsumer<W, Throwable> onFailed) {
        this.mirror = mirror;
        this.validMs = validMs;
        this.onRenewed = onRenewed;
        this.onFailed = onFailed;
    }

    /** Renews the lease after a third of its time. If it returns false, the writer is called back with the outcome. */
    public boolean isHeldFor(W writer) {
        long nowMs = mirror.executor().elapsedMs();
        if (nowMs + validMs * 2 / 3 >= expiresAtMs && !renewing) {
            renewing = true;
            mirror.onLoop(
                    mirror.leadership().catchUp(),
                    current -> {
                        expiresAtMs = nowMs + validMs;
                        renewing = false;
                        drain().forEach(onRenewed);
                    },
                    failure -> mirror.executor().after(RETRY_MS, () -> {
                        renewing = false;
                        drain().forEach(each -> onFailed.accept(each, failure));
                    }));
        }
        if (nowMs >= expiresAtMs) {
            waiting.add(writer);
        }
        return nowMs < expiresAtMs;
    }

    private List<W> drain() {
        List<W> all = List.copyOf(waiting);
        waiting.clear();
        return all;
    }
}
