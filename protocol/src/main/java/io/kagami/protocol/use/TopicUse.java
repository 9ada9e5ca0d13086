package io.kagami.protocol.use;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Tells from successive readings whether applications still use one topic. Kafka cannot say which producers are connected, so the proof is a silence: at
 * least the command's own quiet time, and twice as long as the pauses that the producers usually make. All times are those of one monotonic clock.
 */
public final class TopicUse {
    /** The history is read once the topic has been still for this long, so that a running producer causes no reads. */
    private static final long HISTORY_AFTER_MS = 1_000;

    /** Why the producers are not known to have stopped. */
    public enum Writes {
        NONE,
        /** No write has been seen, but the topic has not been watched for long enough. */
        UNPROVEN,
        /** A producer is between two of its writes. */
        PAUSED,
        /** The topic has just grown. */
        ACTIVE,
        OPEN_TRANSACTION
    }

    /**
     * @param quietMs for how long the topic must have had no write
     * @param remainingMs what is left of that time
     */
    public record Producers(Writes writes, long quietMs, long remainingMs) {
        public static final Producers NONE = new Producers(Writes.NONE, 0, 0);

        /** Rounded up. */
        public long quietSeconds() {
            return (quietMs + 999) / 1000;
        }

        public boolean haveStopped() {
            return writes == Writes.NONE;
        }

        /** Whether the readings show one, and do not merely fail to rule it out. */
        public boolean areSeen() {
            return writes != Writes.NONE && writes != Writes.UNPROVEN;
        }
    }

    /** A value that an application changes. */
    private static final class Activity {
        private final Rhythm rhythm = new Rhythm();
        private Object value;
        private boolean hasChanged;
        /** When the present value was first received, and when it was last requested. */
        private long sinceMs;

        private long askedMs;

        Activity(Object value, long askedMs, long nowMs) {
            this.value = value;
            this.sinceMs = nowMs;
            this.askedMs = askedMs;
        }

        /** Only the silence that the readings have confirmed is a pause, so an outage is none. */
        boolean read(Object now, long atMs, long nowMs) {
            boolean changes = !now.equals(value);
            if (changes) {
                rhythm.onPause(silentMs(), nowMs);
                value = now;
                hasChanged = true;
                sinceMs = nowMs;
            }
            askedMs = atMs;
            return changes;
        }

        long silentMs() {
            return Math.max(0, askedMs - sinceMs);
        }
    }

    private final long quietMs;
    /** Null before the first reading. */
    private Activity ends;

    private boolean openTransaction;
    /** Null unless the history has been read since the last write. */
    private WriteHistory.Silence expected;

    private long expectedUntilMs;
    /** Null before the first reading. */
    private Activity listings;

    private final Map<String, Activity> commits = new HashMap<>();
    private Set<String> members = Set.of();

    /** @param quietMs the least silence that the command accepts */
    public TopicUse(long quietMs) {
        this.quietMs = quietMs;
    }

    /**
     * @param offsets any value that changes with each write, and covers all partitions
     * @param askedMs when the request was sent
     */
    public void onEnds(Object offsets, boolean inTransaction, long askedMs, long nowMs) {
        openTransaction = inTransaction;
        if (ends == null) {
            ends = new Activity(offsets, askedMs, nowMs);
        } else if (ends.read(offsets, askedMs, nowMs)) {
            expected = null;
        }
    }

    /** A reading has failed, so the proof of the producers' silence begins again. */
    public void forgetEnds() {
        ends = null;
        expected = null;
    }

    /** Whether the caller must now read the history up to the last end offsets. */
    public boolean needsHistory() {
        return ends != null
                && expected == null
                && !openTransaction
                && ends.silentMs() >= Math.min(quietMs, HISTORY_AFTER_MS);
    }

    /** @param beganMs when its reading began */
    public void onHistory(WriteHistory history, long beganMs) {
        expected = history.silence();
        expectedUntilMs = beganMs + expected.remainingMs();
    }

    public Producers producers() {
        if (ends == null) {
            return new Producers(Writes.UNPROVEN, quietMs, quietMs);
        }
        long watchedMs = Math.max(quietMs, ends.rhythm.longestQuietMs());
        long remainingMs = Math.max(0, watchedMs - ends.silentMs());
        if (openTransaction) {
            return new Producers(Writes.OPEN_TRANSACTION, watchedMs, watchedMs);
        } else if (expected != null && expected.remainingMs() > 0 && expectedUntilMs - ends.askedMs > remainingMs) {
            return new Producers(Writes.PAUSED, expected.quietMs(), expectedUntilMs - ends.askedMs);
        } else if (remainingMs > 0 && ends.hasChanged) {
            return new Producers(ends.silentMs() < quietMs ? Writes.ACTIVE : Writes.PAUSED, watchedMs, remainingMs);
        }
        boolean proven = remainingMs == 0 && expected != null;
        return new Producers(proven ? Writes.NONE : Writes.UNPROVEN, watchedMs, remainingMs);
    }

    /**
     * @param withMembers the groups whose members read the topic
     * @param offsets by group, any value that changes with its offsets in the topic
     */
    public void onGroups(Set<String> withMembers, Map<String, ?> offsets, long askedMs, long nowMs) {
        members = Set.copyOf(withMembers);
        commits.keySet().retainAll(offsets.keySet());
        boolean first = listings == null;
        offsets.forEach((group, now) -> commits.computeIfAbsent(
                        group, any -> new Activity(first ? now : "", askedMs, nowMs))
                .read(now, askedMs, nowMs));
        listings = first ? new Activity("", askedMs, nowMs) : listings;
        listings.askedMs = askedMs;
    }

    /**
     * The groups that have members, and those that commit without any, as a consumer that uses {@code assign()} does.
     *
     * @param patient false if the operator vouches that silent members and slow consumers have stopped
     */
    public SortedSet<String> groups(boolean patient) {
        SortedSet<String> groups = new TreeSet<>(patient ? members : Set.of());
        commits.forEach((group, activity) -> {
            if (activity.hasChanged
                    && activity.silentMs() < Math.max(quietMs, patient ? activity.rhythm.repeatedQuietMs() : 0)) {
                groups.add(group);
            }
        });
        return groups;
    }

    /** Whether neither a producer nor a group is left. It needs readings of the groups. */
    public boolean isIdle(boolean patient) {
        return producers().haveStopped() && knowsGroups() && groups(patient).isEmpty();
    }

    /** Whether the groups have been read for long enough to show those that only commit. */
    public boolean knowsGroups() {
        return listings != null && listings.silentMs() >= quietMs;
    }
}
