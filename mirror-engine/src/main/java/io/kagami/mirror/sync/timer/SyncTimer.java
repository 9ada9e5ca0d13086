package io.kagami.mirror.sync.timer;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.config.EngineOptions;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.SyncNotes;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a sync periodically, one round at a time, and keeps its last outcome. A failed round affects nothing else. Used on the mirror's loop only. */
public final class SyncTimer {
    private static final Logger LOG = LoggerFactory.getLogger(SyncTimer.class);
    /** The delay of an early round. Early rounds are at least {@link #HURRY_EVERY_MS} apart. */
    private static final long HURRY_MS = 500;

    private static final long HURRY_EVERY_MS = 5000;
    /** A failed round is tried again after this, if the interval is longer. */
    private static final long AGAIN_MS = 5000;

    /** In a large mirror, early and repeated rounds are at least this far apart for each topic. */
    private static final long SPACING_MS_PER_TOPIC = 2;

    public static final String NOT_APPLICABLE = "NOT_APPLICABLE";

    private final MirrorContext mirror;
    private final String name;
    private final LongSupplier intervalMs;
    private final Supplier<CompletableFuture<Outcome>> round;
    private final List<CompletableFuture<Void>> waiting = new ArrayList<>();

    private MirrorExecutor.Cancel timer = () -> {};
    private long dueMs = Long.MAX_VALUE;
    private long startedMs = -1;
    private boolean running;
    private long spacingMs;

    /** Whether a caller of {@link #now} waits for the running round. */
    private boolean awaited;

    private boolean partial;
    /** {@link #soon} was called during the running round, which may have missed the change. */
    private boolean again;

    private boolean closed;
    private long successMs = -1;
    private Outcome last = new Outcome("PENDING", null, List.of());

    /**
     * The result of a round.
     *
     * @param error null on success
     */
    public record Outcome(String state, String error, List<Notice> notes) {
        public static Outcome of(String error, List<Notice> notes) {
            return new Outcome(error == null ? "OK" : "FAILED", error, notes);
        }
    }

    /** @param round reports a failure in its outcome */
    public SyncTimer(
            MirrorContext mirror, String name, LongSupplier intervalMs, Supplier<CompletableFuture<Outcome>> round) {
        this.mirror = mirror;
        this.name = name;
        this.intervalMs = intervalMs;
        this.round = round;
    }

    /** The longest interval of the group sync, whatever the mirror's size. */
    public static long groupsEveryMs(MirrorContext mirror) {
        return groupsEveryMs(mirror, Long.MAX_VALUE);
    }

    /** @param spacingMs see {@link EngineOptions#freshIntervalMs} */
    public static long groupsEveryMs(MirrorContext mirror, long spacingMs) {
        int own = mirror.config().syncs().groupsEveryMs();
        return own > 0 ? own : mirror.options().freshIntervalMs(spacingMs);
    }

    public void begin() {
        schedule(Math.min(intervalMs.getAsLong(), HURRY_MS));
    }

    /** Schedules an early round. */
    public void soon() {
        again = running;
        long early = Math.max(
                HURRY_MS,
                startedMs < 0
                        ? 0
                        : startedMs
                                + Math.max(HURRY_EVERY_MS, spacingMs)
                                - mirror.executor().elapsedMs());
        if (mirror.executor().elapsedMs() + early < dueMs) {
            schedule(early);
        }
    }

    /** Completes after a complete round, which starts now or after the running one. */
    public CompletableFuture<Void> now() {
        CompletableFuture<Void> synced = new CompletableFuture<>();
        waiting.add(synced);
        if (!running) {
            run();
        }
        return synced;
    }

    /**
     * Lets the running round cover only what is new, if it is an early one after a success. It then neither counts as a sync nor postpones the
     * next complete round.
     */
    public boolean tryPartial() {
        partial = !awaited && successMs >= 0 && last.error() == null && untilCompleteMs() > 0;
        return partial;
    }

    private long untilCompleteMs() {
        return Math.max(
                0, successMs + intervalMs.getAsLong() - mirror.executor().elapsedMs());
    }

    private void schedule(long delayMs) {
        if (closed) {
            return;
        }
        timer.cancel();
        dueMs = mirror.executor().elapsedMs() + delayMs;
        timer = mirror.executor().after(delayMs, () -> {
            dueMs = Long.MAX_VALUE;
            if (!running) {
                run();
            }
        });
    }

    private void run() {
        if (closed) {
            return;
        }
        if (mirror.isFrozen()) {
            // The take-over schedules the first round.
            waiting.forEach(caller -> mirror.executor().post(() -> caller.complete(null)));
            waiting.clear();
            return;
        }
        running = true;
        again = false;
        startedMs = mirror.executor().elapsedMs();
        spacingMs =
                SPACING_MS_PER_TOPIC * mirror.cluster().topicsOf(mirror.name()).size();
        awaited = !waiting.isEmpty();
        partial = false;
        List<CompletableFuture<Void>> callers = List.copyOf(waiting);
        waiting.clear();
        mirror.whenDone(round.get(), outcome -> {
            ended(outcome);
            callers.forEach(caller -> caller.complete(null));
        });
    }

    private void ended(Outcome outcome) {
        running = false;
        // Logged once per outage: the text varies between rounds, and describe has the current one.
        boolean news = outcome.error() != null && last.error() == null;
        last = outcome;
        if (outcome.error() != null) {
            mirror.meters().syncFailed(name);
        } else if (!partial) {
            successMs = mirror.executor().elapsedMs();
            // A sync that does not apply has copied nothing, and may not even have reached the source.
            mirror.meters().synced(name, outcome.state().equals(NOT_APPLICABLE) ? -1 : successMs);
        }
        if (news) {
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("sync", name)
                    .addKeyValue("reason", outcome.error())
                    .log("A mirror sync failed and will be retried; record mirroring continues");
        }
        if (!waiting.isEmpty()) {
            mirror.executor().post(() -> {
                if (!running) {
                    run();
                }
            });
        } else {
            long every = intervalMs.getAsLong();
            schedule(outcome.error() == null ? untilCompleteMs() : Math.min(every, Math.max(AGAIN_MS, spacingMs)));
            if (again) {
                soon();
            }
        }
    }

    public Outcome last() {
        return last;
    }

    public MirrorSync report(SyncNotes notes) {
        long agoMs = successMs < 0 ? -1 : Math.max(0, mirror.executor().elapsedMs() - successMs);
        return new MirrorSync(
                name, mirror.isFrozen() ? NOT_APPLICABLE : last.state(), last.error(), agoMs, notes.texts(), notes);
    }

    public void close() {
        closed = true;
        timer.cancel();
        waiting.clear();
    }
}
