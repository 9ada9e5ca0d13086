package io.kagami.cli.mirrors.action;

import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.platform.Tasks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** A request that changes nothing, and that a command can do without. */
final class TimedRead {
    private TimedRead() {}

    /** @throws Refused if the request fails, exceeds the limit or is interrupted */
    static <T> T run(Wire wire, Duration limit, Function<Wire, T> request) {
        try {
            return CompletableFuture.supplyAsync(() -> request.apply(wire), Tasks.blocking("timed-read"))
                    .get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Refused refused
                    ? refused
                    : new Refused(e.getCause().toString(), e);
        } catch (TimeoutException e) {
            throw new Refused("The cluster has not responded within " + limit.toSeconds() + " s.", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Refused("Interrupted.", e);
        }
    }
}
