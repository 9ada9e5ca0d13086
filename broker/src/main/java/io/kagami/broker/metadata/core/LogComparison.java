package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Chooses a leader by the reported logs, for a partition that has no eligible replica. It applies from metadata version 5.
 *
 * <p>The members of the last known ELR had all committed records until they crashed, so the best of their logs is the baseline. The last epoch
 * of any other log proves nothing, because it may end with records that a later leader never had (figure 8 of the Raft paper). Such a log wins
 * only if it contains the baseline and continues it. Without a last known ELR, the intact logs are the baseline for the lost ones.
 */
record LogComparison(
        List<Integer> replicas,
        List<Integer> lastKnownElr,
        List<Integer> lastRemoved,
        List<Integer> lost,
        Map<Integer, LogEnd> logEnds) {

    /** Of two logs with the same end, the one with the lower start has missed a deletion of records. */
    private static final Comparator<LogEnd> ORDER = LogEnd.ORDER.thenComparingLong(LogEnd::startOffset);

    static LogComparison of(PartitionImage partition) {
        return new LogComparison(
                partition.replicas(),
                partition.lastKnownElr(),
                partition.lastRemoved(),
                partition.lost(),
                partition.logEnds());
    }

    /**
     * The replicas whose logs must be compared. One crashed replica is never trusted alone: those that left the ISR before it may have more.
     *
     * @param returned whether a replica's broker is running or starting
     */
    List<Integer> required(IntPredicate returned) {
        if (lastKnownElr.isEmpty()) {
            return replicas;
        }
        IntPredicate predecessor =
                id -> lastKnownElr.size() == 1 && (lastRemoved.isEmpty() || lastRemoved.contains(id));
        return filter(
                replicas,
                id -> lastKnownElr.contains(id) || (!lost.contains(id) && (predecessor.test(id) || returned.test(id))));
    }

    /** The candidates with the best log, in the order of the replicas. A log that is not reported ranks below the reported ones of its kind. */
    List<Integer> best(List<Integer> candidates) {
        List<Integer> crashed = filter(candidates, lastKnownElr::contains);
        List<Integer> intact = filter(candidates, id -> !lost.contains(id));
        if (!crashed.isEmpty()) {
            return bestOrLonger(crashed, intact);
        }
        return bestOrLonger(intact.isEmpty() ? candidates : intact, candidates);
    }

    /** Whether the winner knows of committed records that all members of the last known ELR have lost. They may have lost later ones too. */
    boolean provesLoss(int winner) {
        LogEnd end = logEnds.get(winner);
        return end != null
                && !lastKnownElr.contains(winner)
                && highest(lastKnownElr)
                        .filter(baseline -> end.highWatermark() > baseline.offset())
                        .isPresent();
    }

    private List<Integer> bestOrLonger(List<Integer> trusted, List<Integer> others) {
        Optional<LogEnd> baseline = highest(trusted);
        if (baseline.isEmpty()) {
            return trusted;
        }
        List<Integer> longer =
                filter(others, id -> logEnds.containsKey(id) && logEnds.get(id).continues(baseline.get()));
        List<Integer> finalists = longer.isEmpty() ? trusted : longer;
        LogEnd best = highest(finalists).orElseThrow();
        return filter(finalists, id -> logEnds.containsKey(id) && ORDER.compare(logEnds.get(id), best) == 0);
    }

    private Optional<LogEnd> highest(List<Integer> ids) {
        return ids.stream().filter(logEnds::containsKey).map(logEnds::get).max(ORDER);
    }

    private static List<Integer> filter(List<Integer> ids, IntPredicate test) {
        return ids.stream().filter(test::test).toList();
    }
}
