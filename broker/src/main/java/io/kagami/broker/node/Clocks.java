package io.kagami.broker.node;

import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The clocks of a broker. Somebody may set the wall clock at any moment, by hours: stamps follow at once, deadlines must not notice.
 *
 * @param wall for stamps, and what is compared with them
 * @param settled the wall clock for deleting what is old, see {@link SettledClock}
 * @param awakeNanos for deadlines, see {@link AwakeTime}; no relation to the wall clock
 */
public record Clocks(InstantSource wall, InstantSource settled, LongSupplier awakeNanos) {

    /** Milliseconds from an origin of their own. */
    public long awakeMs() {
        return TimeUnit.NANOSECONDS.toMillis(awakeNanos.getAsLong());
    }
}
