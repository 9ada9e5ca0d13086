package io.kagami.mirror.operation;

import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.blocking.Refused;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@link Steps} one at a time, with their pauses, retries, deadlines and cancellation. Used on the mirror's loop only. */
public final class Runner<S> {
    private static final Logger LOG = LoggerFactory.getLogger(Runner.class);

    /** The interval of {@link Steps#interrupt}, and thus the precision of deadlines. */
    static final long TICK_MS = 200;

    private final MirrorExecutor loop;
    private final BooleanSupplier cancelled;
    private final Steps<S> steps;
    private final CompletableFuture<S> result = new CompletableFuture<>();
    private S state;

    /** Counts the decisions, so that the result of an interrupted step is dropped. */
    private long decisions;

    /** @param cancelled once it is true, no further step begins, and the run fails with a {@link CancellationException} */
    public Runner(MirrorExecutor loop, BooleanSupplier cancelled, Steps<S> steps, S first) {
        this.loop = loop;
        this.cancelled = cancelled;
        this.steps = steps;
        this.state = first;
    }

    /** For steps that check themselves whether their operation has ended, because the run must not end while one of them is under way. */
    public Runner(MirrorExecutor loop, Steps<S> steps, S first) {
        this(loop, () -> false, steps, first);
    }

    /** The last decision. */
    public S state() {
        return state;
    }

    /** Completes with the final state. */
    public CompletableFuture<S> start() {
        enter(state);
        tick();
        return result;
    }

    private boolean isRunning() {
        if (cancelled.getAsBoolean()) {
            result.completeExceptionally(new CancellationException("the operation has ended"));
        }
        return !result.isDone();
    }

    private void tick() {
        if (isRunning() && !steps.isFinal(state)) {
            steps.interrupt(state).ifPresent(this::enter);
            loop.after(TICK_MS, this::tick);
        }
    }

    private void enter(S next) {
        state = next;
        long decision = ++decisions;
        if (steps.isFinal(next)) {
            result.complete(next);
            return;
        }
        BooleanSupplier current = () -> decision == decisions && isRunning();
        long pauseMs = steps.pauseMs(next);
        if (pauseMs == 0) {
            loop.post(() -> step(current));
        } else {
            loop.after(pauseMs, () -> step(current));
        }
    }

    private void step(BooleanSupplier current) {
        if (!current.getAsBoolean()) {
            return;
        }
        Flow.attempt(() -> steps.run(state, current))
                .handle((next, failure) -> {
                    if (current.getAsBoolean()) {
                        enter(failure == null ? next : afterFailure(failure));
                    }
                    return null;
                })
                .exceptionally(this::fail);
    }

    private S afterFailure(Throwable failure) {
        return steps.onFailure(state, Causes.of(failure))
                .orElseThrow(() -> new CompletionException(Causes.of(failure)));
    }

    private Object fail(Throwable failure) {
        if (!(Causes.of(failure) instanceof Refused)) {
            LOG.error("A step of a mirror command has failed unexpectedly", Causes.of(failure));
        }
        return result.completeExceptionally(Causes.of(failure));
    }
}
