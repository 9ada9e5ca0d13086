package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import java.util.Map;

/**
 * The source's high watermarks, from one round of requests.
 *
 * @param readAtMs when the round began, on the monotonic clock
 * @param logs may lack those for which barriers do not wait
 * @param states by partition of the transaction log; empty unless markers must be counted
 */
public record SourceEnds(long readAtMs, Map<PartitionName, End> logs, Map<Integer, Bracket> states) {
    public record End(int broker, long offset) {}

    /**
     * The ends of one partition of the transaction log before and after the other logs were read. The inner two were requested on the connection
     * that read the other logs of the same broker, so they enclose only those, but without a round trip.
     */
    public record Bracket(int broker, long before, long justBefore, long justAfter, long after) {
        long before(int otherBroker) {
            return otherBroker == broker ? justBefore : before;
        }

        long after(int otherBroker) {
            return otherBroker == broker ? justAfter : after;
        }
    }
}
