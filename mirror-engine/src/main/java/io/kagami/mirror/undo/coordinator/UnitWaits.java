package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.undo.coordinator.core.UnitState;
import io.kagami.mirror.undo.coordinator.core.UnitState.Obstacle;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Shows and stores what an {@link UndoUnit} waits for, and ends a wait without progress. Each wait has the operation's timeout, which includes the time that
 * an earlier coordinator has waited. Used on the mirror's loop only.
 */
final class UnitWaits {
    private static final long STORE_INTERVAL_MS = 5_000;

    /** The watch for writes takes its time even if there are none, and again on each new coordinator. */
    private static final long WAIT_MS_MIN = ApplicationWatch.QUIET_MS + 5_000;

    private final StoredUnits units;
    private final MirrorExecutor clock;
    private final Operation operation;
    private final UndoProgress progress;
    private final String unit;
    private final long timeoutMs;

    /** The wait of an earlier coordinator, until this one has begun one. */
    private StoredUnits.Wait inherited;

    private long storedAtMs;

    /** @param unit its first topic */
    UnitWaits(UndoContext context, Operation operation, UndoProgress progress, String unit) {
        this.units = context.units();
        this.clock = context.mirror().executor();
        this.operation = operation;
        this.progress = progress;
        this.unit = unit;
        this.timeoutMs = Math.max(operation.request().timeoutMs(), WAIT_MS_MIN);
        this.inherited = units.waitOf(operation.request().id(), unit);
    }

    UnitState after(UnitState state, Optional<Obstacle> found) {
        return after(state, found, state::next);
    }

    /** @throws Refused with the last reason, once the timeout has passed */
    UnitState after(UnitState state, Optional<Obstacle> found, Supplier<UnitState> passed) {
        if (found.isPresent()) {
            return repeat(state, found.get());
        }
        state.waiting().ifPresent(ended -> store(StoredUnits.Wait.NONE));
        progress.show(null);
        return passed.get();
    }

    private UnitState repeat(UnitState state, Obstacle obstacle) {
        long nowMs = clock.elapsedMs();
        boolean begins = state.waiting().isEmpty();
        UnitState next = state.afterObstacle(obstacle, begins ? takeInheritedMs() : 0, nowMs);
        long waitedMs = nowMs - next.waits().get(state.step()).sinceMs();
        if (begins || (waitedMs == 0 && nowMs - storedAtMs >= STORE_INTERVAL_MS)) {
            storedAtMs = nowMs;
            store(new StoredUnits.Wait(progress.phase().name(), clock.nowMs() - waitedMs));
        }
        if (operation.hasEnded() || waitedMs > timeoutMs) {
            throw new Refused(Errors.REQUEST_TIMED_OUT.code(), "the timeout has passed: " + obstacle.reason());
        }
        progress.show(obstacle.reason());
        return next;
    }

    private long takeInheritedMs() {
        StoredUnits.Wait earlier = inherited;
        inherited = StoredUnits.Wait.NONE;
        return earlier.step().equals(progress.phase().name())
                ? Math.clamp(clock.nowMs() - earlier.sinceMs(), 0, timeoutMs - WAIT_MS_MIN)
                : 0;
    }

    private void store(StoredUnits.Wait waiting) {
        units.put(operation.request().id(), unit, waiting);
    }
}
