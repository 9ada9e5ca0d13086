package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.copy.CopyBack;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * What mirroring adds to the metadata of one partition.
 *
 * @param readOnly from the start of a mirror until its leader has finished the stop
 * @param pointDue the leader must first name its log end as a truncation for the other replicas; until then nothing is appended or fetched
 * @param releasedAtMs wall-clock time at which the last stop made the partition writable, or -1
 * @param pending by replica. Such a replica neither fetches nor appends until it has truncated its log and reported that.
 * @param copyBack null unless the topic was handed over, and has not caught up since
 */
public record Mirroring(
        boolean readOnly, boolean pointDue, long releasedAtMs, Map<Integer, Pending> pending, CopyBack copyBack) {
    public static final Mirroring NONE = new Mirroring(false, false, -1, Map.of(), null);

    /** @param index of the last metadata record that contributed to the truncation */
    public record Pending(Truncation truncation, long index) {}

    public Mirroring {
        pending = Map.copyOf(pending);
    }

    /** Whether the replica's log may grow. */
    public boolean settled(int replica) {
        return !pointDue && !pending.containsKey(replica);
    }

    /** Whether the log may lack handed-over records, which a stop must restore. */
    public boolean copiesBack() {
        return copyBack != null && copyBack.isPending();
    }

    Mirroring with(CopyBack changed) {
        return Objects.equals(changed, copyBack)
                ? this
                : new Mirroring(readOnly, pointDue, releasedAtMs, pending, changed);
    }

    Mirroring started(boolean replicated) {
        return new Mirroring(true, replicated, releasedAtMs, pending, copyBack);
    }

    Mirroring released(long atMs) {
        // Only the deletion of its mirror releases a partition without a stop. The retained records then become salvage
        // files.
        return new Mirroring(false, false, atMs, pending, copiesBack() ? copyBack.restored(-1, 0) : copyBack);
    }

    Mirroring withPointDue(boolean due) {
        return due == pointDue ? this : new Mirroring(readOnly, due, releasedAtMs, pending, copyBack);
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
        return new Mirroring(readOnly, pointDue, releasedAtMs, next, copyBack);
    }

    Mirroring without(List<Integer> replicas) {
        Map<Integer, Pending> next = new HashMap<>(pending);
        next.keySet().removeAll(replicas);
        return new Mirroring(readOnly, pointDue, releasedAtMs, next, copyBack);
    }
}
