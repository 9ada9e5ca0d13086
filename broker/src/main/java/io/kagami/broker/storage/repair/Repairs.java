package io.kagami.broker.storage.repair;

import io.kagami.broker.partition.Replica;
import io.kagami.log.DamagedRange;
import io.kagami.log.clean.Pace;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/** The integrity of this broker's replicas. Whatever finds damage, its repair starts by itself. Thread-safe. */
public interface Repairs {
    /** The result of {@link #scrub} after the last segment. */
    long DONE = -1;

    /** @param obstacle why the last attempt did not repair a pending range; empty before the first attempt */
    record Damage(String topic, Uuid topicId, int partition, DamagedRange range, String obstacle) {}

    /** Counts since the start of the process. */
    record Totals(long rebuiltSegments, long repairedSegments, long lostRanges) {}

    /**
     * Verifies one segment and its derived files, on the calling thread.
     *
     * @param offset 0, or the result of an earlier call, also of an earlier process
     * @return the offset for the next call, or {@link #DONE}
     * @throws io.kagami.log.StorageFault if the log is offline or cannot be verified now
     */
    long scrub(Replica replica, long offset, Pace pace) throws Pace.Stopped;

    /** All known damage. A segment that is suspect, but not yet examined, is pending as a whole. Does not access a disk. */
    List<Damage> damage();

    /** Whether some damage has not had its first attempt at a repair yet. */
    boolean isBusy();

    Totals totals();

    /** Starts that repair with this broker's donors, and reports its damage too. */
    void include(OffloadRepair repair, OffloadRepair.Ledger losses);

    /**
     * @param ledger called for each lost range until its stage succeeds; other replicas may report the same range
     * @param unacknowledged the topics whose recorded losses still wait for an operator
     */
    void recordLossesIn(
            Function<Damage, CompletionStage<?>> ledger, Supplier<CompletionStage<Set<Uuid>>> unacknowledged);
}
