package io.kagami.broker.status;

import io.kagami.mirror.status.TotalLag;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * A measure of lag over the partitions that are not stopped.
 *
 * @param value over the partitions where it is known, so a lower bound if {@code unknown > 0}
 * @param partitions how many are not stopped
 * @param unknown how many of those have no value
 */
record Lag(long value, int partitions, int unknown) {
    static final Lag UNKNOWN = new Lag(0, 1, 1);

    /** The sum of the offset lags. */
    static Lag records(List<MirrorPartitionDescription> partitions) {
        return of(partitions, MirrorPartitionDescription::lag, true);
    }

    static Lag records(TotalLag total) {
        return new Lag(total.records(), total.measured() + total.unknown(), total.unknown());
    }

    /** The longest time since a partition was last caught up. */
    static Lag millis(List<MirrorPartitionDescription> partitions) {
        return of(partitions, MirrorPartitionDescription::lagMs, false);
    }

    private static Lag of(
            List<MirrorPartitionDescription> partitions,
            ToLongFunction<MirrorPartitionDescription> measure,
            boolean sum) {
        long value = 0;
        int counted = 0;
        int unknown = 0;
        for (MirrorPartitionDescription partition : partitions) {
            if (!partition.state().equals(TopicStatus.STOPPED)) {
                long own = measure.applyAsLong(partition);
                counted++;
                if (own < 0) {
                    unknown++;
                } else {
                    value = sum ? value + Math.min(own, Long.MAX_VALUE - value) : Math.max(value, own);
                }
            }
        }
        return new Lag(value, counted, unknown);
    }

    /** False if there is nothing to measure, and for a lower bound of 0, which would read as "caught up". */
    boolean hasValue() {
        return partitions > 0 && (unknown == 0 || value > 0);
    }
}
