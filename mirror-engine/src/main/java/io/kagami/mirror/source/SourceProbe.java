package io.kagami.mirror.source;

import io.kagami.mirror.loop.MirrorExecutor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Tests whether the source responds now. The state of the connection is not enough: a frozen source counts as reachable
 * until a request times out, and a paused mirror sends few requests. Used on the mirror's loop only.
 */
public final class SourceProbe {
    private static final long TIMEOUT_MS = 2_000;

    /** A response of this age makes another request unnecessary. */
    private static final long FRESH_MS = 100;

    private final MirrorExecutor loop;
    private final SourceCluster source;

    /** The result of the one request in flight, or null. It is false from the timeout until that request ends. */
    private CompletableFuture<Boolean> open;

    public SourceProbe(MirrorExecutor loop, SourceCluster source) {
        this.loop = loop;
        this.source = source;
    }

    public CompletionStage<Boolean> responds() {
        boolean connected = source.isReachable() && !source.isWrongCluster();
        if (connected && source.silentMs() < FRESH_MS) {
            return CompletableFuture.completedFuture(true);
        }
        if (open == null) {
            CompletableFuture<Boolean> result = new CompletableFuture<>();
            open = result;
            loop.after(TIMEOUT_MS, () -> result.complete(false));
            loop.whenDone(source.sharedMetadata(List.of()), metadata -> end(true), failure -> end(false));
        }
        return connected ? open : CompletableFuture.completedFuture(false);
    }

    private void end(boolean responded) {
        CompletableFuture<Boolean> result = open;
        open = null;
        result.complete(responded);
    }
}
