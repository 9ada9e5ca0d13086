package io.kagami.broker.group.core.classic;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;

/** The timers of a shard: at most one per kind, group and member, so their number is bounded by the members. */
public final class Deadlines {
    /** What a timer is for. */
    public enum Kind {
        /** The join phase of a group ends. */
        JOIN,
        /** Members of a group that never asked for their assignment are dropped. */
        SYNC,
        /** A member was not heard of. */
        SESSION,
        /** An id was handed out and nobody joined with it. */
        PENDING,
        /** A streams group has waited for further members before its first assignment. */
        INITIAL_DELAY,
        /** A member of a consumer group or a streams group was not heard of. */
        MEMBER,
        /** A member of a share group was not heard of. */
        SHARE_MEMBER,
        /** A member of a consumer group does not give up its partitions. */
        REVOKE,
        /** A member of a consumer group with the classic protocol does not come for its next assignment. */
        CLASSIC_JOIN,
        /** It has joined and does not ask for the assignment. */
        CLASSIC_SYNC,
        /** A consumer group has become a classic one, whose members must join. */
        REBALANCE,
        /** The assignment of a classic group may no longer agree with its admission. */
        ADMISSION
    }

    /** A timer's name; the member is empty for those of a group. */
    public record Key(String groupId, Kind kind, String memberId) {}

    private record Entry(long atMs, Key key) {}

    private final Map<Key, Long> times = new HashMap<>();
    private final TreeSet<Entry> order = new TreeSet<>(Comparator.comparingLong(Entry::atMs)
            .thenComparing(entry -> entry.key().groupId())
            .thenComparing(entry -> entry.key().kind())
            .thenComparing(entry -> entry.key().memberId()));

    public void set(Key key, long atMs) {
        cancel(key);
        times.put(key, atMs);
        order.add(new Entry(atMs, key));
    }

    public void setIfAbsent(Key key, long atMs) {
        if (!times.containsKey(key)) {
            set(key, atMs);
        }
    }

    public boolean has(Key key) {
        return times.containsKey(key);
    }

    public void cancel(Key key) {
        Long was = times.remove(key);
        if (was != null) {
            order.remove(new Entry(was, key));
        }
    }

    /** All are later by so much, in ms; earlier when it is negative. */
    public void move(long byMs) {
        Map<Key, Long> before = Map.copyOf(times);
        order.clear();
        times.clear();
        before.forEach((key, atMs) -> set(key, atMs + byMs));
    }

    public OptionalLong next() {
        return order.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(order.first().atMs());
    }

    /** Removes and returns the earliest timer that is due, or null. */
    public Key takeDue(long nowMs) {
        if (order.isEmpty() || order.first().atMs() > nowMs) {
            return null;
        }
        Key key = order.first().key();
        cancel(key);
        return key;
    }

    public int size() {
        return times.size();
    }
}
