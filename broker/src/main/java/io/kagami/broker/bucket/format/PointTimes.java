package io.kagami.broker.bucket.format;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The points at or before a time. They end at the first later point, because a clock that was set back gives earlier times to later states. Times in
 * the future prove nothing, and neither do those of a clock that was ahead for a while.
 *
 * @param earlier oldest first
 * @param ignoresPoints whether points of a clock that was ahead were skipped
 */
public record PointTimes(List<PointKey> earlier, boolean ignoresPoints) {
    /** How far a choice goes back by itself, to avoid a point that is incomplete or damaged. */
    public static final long FALLBACK_MS = 120_000;

    private static final long CLOCK_SKEW_MS = 60_000;

    /** Any later time is in the future. The history must not be empty. */
    public static long latestMs(List<PointKey> history, long nowMs) {
        return Math.max(nowMs, history.get(history.size() - 1).timeMs()) + CLOCK_SKEW_MS;
    }

    public static PointTimes until(List<PointKey> history, long timeMs, long nowMs) {
        long latestMs = latestMs(history, nowMs);
        List<PointKey> past =
                history.stream().filter(key -> key.timeMs() <= latestMs).toList();
        Set<PointKey> ahead = aheadOfTime(past);
        List<PointKey> earlier = past.stream()
                .filter(key -> key.timeMs() <= timeMs || !ahead.contains(key))
                .takeWhile(key -> key.timeMs() <= timeMs)
                .toList();
        long chosenRound =
                earlier.isEmpty() ? -1 : earlier.get(earlier.size() - 1).round();
        return new PointTimes(
                earlier, ahead.stream().anyMatch(key -> key.timeMs() > timeMs && key.round() < chosenRound));
    }

    /**
     * The points between a jump of the clock and the step that has taken it back. If they outnumber the points from that step to the next such
     * jump, the step may be the error instead. Before the first point, the jump is taken for granted.
     */
    private static Set<PointKey> aheadOfTime(List<PointKey> points) {
        Set<PointKey> ahead = new HashSet<>();
        for (int end = 1; end < points.size(); end++) {
            long backMs = points.get(end - 1).timeMs() - points.get(end).timeMs();
            if (backMs > CLOCK_SKEW_MS) {
                int start = end - 1;
                while (start > 0
                        && points.get(start).timeMs() - points.get(start - 1).timeMs() < backMs) {
                    start--;
                }
                int next = end + 1;
                while (next < points.size()
                        && points.get(next).timeMs() - points.get(next - 1).timeMs() < backMs) {
                    next++;
                }
                if (end - start <= next - end) {
                    ahead.addAll(points.subList(start, end));
                }
            }
        }
        return ahead;
    }
}
