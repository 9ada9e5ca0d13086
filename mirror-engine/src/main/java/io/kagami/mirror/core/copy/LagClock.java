package io.kagami.mirror.core.copy;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * The time base of a mirror's {@link LagSample}s, and the times that they share. It continues from one coordinator to the next, whatever their wall clocks show.
 *
 * @param nowMs when this value was written
 * @param wallMs by node, what its wall clock showed then
 * @param idleAtMs when the caught-up partitions were last measured, or -1
 * @param offsetsAtMs when the last round of the group sync began, or -1
 */
public record LagClock(long nowMs, Map<Integer, Long> wallMs, long idleAtMs, long offsetsAtMs) {
    /** It starts far above 0, so that no earlier time is negative. */
    public static final LagClock INITIAL = new LagClock(1L << 42, Map.of(), -1, -1);

    /** Samples that are this close to the newest share the oldest of their times. */
    private static final long SPREAD_MS = 10_000;

    /** The present time for a node that takes over. A wall clock that was set back counts as having advanced by as much. */
    public long resume(int node, long nodeWallMs) {
        Collection<Long> then = wallMs.containsKey(node) ? List.of(wallMs.get(node)) : wallMs.values();
        return nowMs
                + then.stream()
                        .mapToLong(atMs -> Math.abs(nodeWallMs - atMs))
                        .max()
                        .orElse(0);
    }

    public LagClock at(long atMs, Map<Integer, Long> clocks) {
        return new LagClock(atMs, clocks, idleAtMs, offsetsAtMs);
    }

    /** Moves the shared times up to those of the newest samples. They never decrease. */
    public LagClock advance(Collection<LagSample> samples) {
        return new LagClock(
                nowMs,
                wallMs,
                shared(samples, LagSample::idleAtMs, idleAtMs),
                shared(samples, LagSample::offsetsAtMs, offsetsAtMs));
    }

    private static long shared(Collection<LagSample> samples, ToLongFunction<LagSample> time, long beforeMs) {
        long fromMs = Math.max(beforeMs, samples.stream().mapToLong(time).max().orElse(-1) - SPREAD_MS);
        return samples.stream()
                .mapToLong(time)
                .filter(atMs -> atMs >= fromMs)
                .min()
                .orElse(beforeMs);
    }
}
