package io.kagami.mirror.status;

import io.kagami.mirror.core.Phase;

/**
 * The sum of some partitions' offset lags.
 *
 * @param measured the partitions that count towards {@code records}
 * @param unknown the partitions that are not stopped and have no known lag
 */
public record TotalLag(long records, int measured, int unknown, int stopped) {
    public static final TotalLag NONE = new TotalLag(0, 0, 0, 0);

    public static TotalLag ofUnknown(int partitions) {
        return new TotalLag(0, 0, partitions, 0);
    }

    public static TotalLag of(PartitionStatus status) {
        if (status.reportedPhase() == Phase.STOPPED) {
            return new TotalLag(0, 0, 0, 1);
        }
        return status.fetch().lag() < 0
                ? ofUnknown(1)
                : new TotalLag(status.fetch().lag(), 1, 0, 0);
    }

    public TotalLag plus(TotalLag other) {
        return new TotalLag(
                records + Math.min(other.records, Long.MAX_VALUE - records),
                measured + other.measured,
                unknown + other.unknown,
                stopped + other.stopped);
    }

    /** What this report says about a node that leads so many partitions. A report of more includes some that have moved, and is discarded. */
    public TotalLag expecting(int partitions) {
        int missing = partitions - measured - unknown - stopped;
        return missing < 0 ? ofUnknown(partitions) : plus(ofUnknown(missing));
    }
}
