package io.kagami.broker.core.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What mirroring adds to the metadata of one partition.
 *
 * @param readOnly from the start of a mirror until its leader has finished the stop
 * @param pointDue the leader must first name its log end as a truncation for the other replicas; until then nothing is appended or fetched
 * @param releasedAtMs wall-clock time at which the last stop made the partition writable, or -1
 * @param pending by replica. Such a replica neither fetches nor appends until it has truncated its log and reported that.
 */
public record Mirroring(boolean readOnly, boolean pointDue, long releasedAtMs, Map<Integer, Pending> pending) {
    public static final Mirroring NONE = new Mirroring(false, false, -1, Map.of());

    /** @param index of the last metadata record that contributed to the truncation */
    public record Pending(Truncation truncation, long index) {}

    public Mirroring {
        pending = Map.copyOf(pending);
    }

    /** Whether the replica's log may grow. */
    public boolean settled(int replica) {
        return !pointDue && !pending.containsKey(replica);
    }

    Mirroring started(boolean replicated) {
        return new Mirroring(true, replicated, releasedAtMs, pending);
    }

    Mirroring released(long atMs) {
        return new Mirroring(false, false, atMs, pending);
    }

    Mirroring withPointDue(boolean due) {
        return due == pointDue ? this : new Mirroring(readOnly, due, releasedAtMs, pending);
    }

    Mirroring truncate(List<Integer> replicas, Truncation truncation, long index) {
        Map<Integer, Pending> next = new HashMap<>(pending);
        for (int replica : replicas) {
            Pending earlier = pending.get(replica);
            next.put(
                    replica,
                    new Pending(
                            earlier == null ? truncation : earlier.truncation().then(truncation), index));
        }
        return new Mirroring(readOnly, pointDue, releasedAtMs, next);
    }

    Mirroring without(List<Integer> replicas) {
        Map<Integer, Pending> next = new HashMap<>(pending);
        next.keySet().removeAll(replicas);
        return new Mirroring(readOnly, pointDue, releasedAtMs, next);
    }
}
