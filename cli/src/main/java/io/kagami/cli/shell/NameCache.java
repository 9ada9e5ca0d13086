package io.kagami.cli.shell;

import io.kagami.cli.shell.Completions.Resource;
import io.kagami.protocol.client.blocking.Refused;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Looks names up for completion and waits only briefly. A slow lookup continues in the background, so that the next Tab can use its result. */
public final class NameCache {
    private final Function<Resource, List<String>> lookup;
    private final Duration wait;
    private final Map<Resource, FutureTask<List<String>>> lookups = new EnumMap<>(Resource.class);

    public NameCache(Function<Resource, List<String>> lookup, Duration wait) {
        this.lookup = lookup;
        this.wait = wait;
    }

    /** @throws Refused if the lookup has failed or is still running */
    public List<String> get(Resource resource) {
        String failure = "Cannot complete " + resource.name().toLowerCase(Locale.ROOT) + ": ";
        try {
            return lookups.computeIfAbsent(resource, this::start).get(wait.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            lookups.remove(resource);
            throw new Refused(failure + e.getCause().getMessage(), e);
        } catch (TimeoutException e) {
            throw new Refused(failure + "the cluster has not responded yet. Press Tab to try again.", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    /** Forgets the names and cancels the lookups that are still running. */
    public void clear() {
        lookups.values().forEach(running -> running.cancel(true));
        lookups.clear();
    }

    private FutureTask<List<String>> start(Resource resource) {
        FutureTask<List<String>> task = new FutureTask<>(() -> lookup.apply(resource));
        Thread thread = new Thread(task, "completion");
        thread.setDaemon(true);
        thread.start();
        return task;
    }
}
