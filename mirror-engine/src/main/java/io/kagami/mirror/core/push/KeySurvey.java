package io.kagami.mirror.core.push;

import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the {@link KeyPlacement} of a recreated topic. Producers spread their keys over the partitions that the new topic has, so a record can be far
 * from the value that it replaces. The survey takes the first keys of the new topic, and then what the old logs show about them and about the
 * producers' hash. Its memory does not depend on the size of either topic. Not thread-safe.
 */
public final class KeySurvey {
    /** Of the new topic. One with more needs a hash that explains the whole old topic. */
    public static final int KEYS_MAX = 20_000;

    /** Of the old topic. They show the hash of one that has had fewer partitions. */
    public static final int NEWEST_KEYS = 128;

    /** Another partitioner agrees with a hash on that many keys once in so many topics. */
    private static final double ODDS = 1 << 16;

    /**
     * A key in a range of one partition of the new topic.
     *
     * @param hashed its partition in the old topic by each {@link KeyHash}
     */
    public record NewKey(long digest, long firstMs, long lastMs, Map<KeyHash, Integer> hashed) {}

    /** @param hashes those that put the key into the partition in which it was found */
    public record OldKey(long digest, long timeMs, Set<KeyHash> hashes) {}

    /**
     * A range of one partition of the old topic.
     *
     * @param hashes those that explain all its keys
     * @param found by digest, the time of the last record of each wanted key
     */
    public record OldKeys(Set<KeyHash> hashes, List<OldKey> newest, Map<Long, Long> found) {}

    /** @param placement null if there is an obstacle */
    public record Outcome(KeyPlacement placement, Obstacle obstacle) {}

    public enum Obstacle {
        UNKNOWN_KEY("the old topic lacks one of the keys, and no known hash explains its partitions"),
        TOO_MANY_KEYS("there are more than " + KEYS_MAX + " keys, and no known hash explains the whole old topic"),
        UNORDERED("the records of one key are spread over the new topic's partitions, so their order would change");

        private final String reason;

        Obstacle(String reason) {
            this.reason = reason;
        }

        public String reason() {
            return reason;
        }
    }

    private static final class Key {
        final Map<KeyHash, Integer> hashed;
        final Set<Integer> newPartitions = new TreeSet<>();

        /** The time of its last record in each partition of the old topic. */
        final Map<Integer, Long> oldPartitions = new TreeMap<>();

        private long lastMs = Long.MIN_VALUE;

        Key(Map<KeyHash, Integer> hashed) {
            this.hashed = hashed;
        }
    }

    private final int newPartitions;
    private final int oldPartitions;
    private final Map<Long, Key> keys = new LinkedHashMap<>();
    private final Set<KeyHash> explaining = EnumSet.allOf(KeyHash.class);
    private final Map<Long, OldKey> newest = new HashMap<>();
    private boolean full;
    private boolean unordered;

    public KeySurvey(int newPartitions, int oldPartitions) {
        this.newPartitions = newPartitions;
        this.oldPartitions = oldPartitions;
    }

    /** Takes the ranges in the order in which they are appended: by partition, and then by offset. */
    public void addNew(int partition, List<NewKey> range) {
        for (NewKey found : range) {
            if (keys.size() == KEYS_MAX && !keys.containsKey(found.digest())) {
                full = true;
                continue;
            }
            Key key = keys.computeIfAbsent(found.digest(), digest -> new Key(found.hashed()));
            unordered |= key.newPartitions.add(partition) && found.firstMs() < key.lastMs;
            key.lastMs = Math.max(key.lastMs, found.lastMs());
        }
    }

    /** Whether the new topic has more keys than it takes. */
    public boolean isFull() {
        return full;
    }

    /** The digests to look for in the old topic. */
    public List<Long> wanted() {
        return List.copyOf(keys.keySet());
    }

    public void addOld(int partition, OldKeys range) {
        explaining.retainAll(range.hashes());
        range.found().forEach((digest, timeMs) -> keys.get(digest).oldPartitions.put(partition, timeMs));
        range.newest()
                .forEach(key ->
                        newest.merge(key.digest(), key, (one, other) -> one.timeMs() > other.timeMs() ? one : other));
        newestFirst().stream().skip(NEWEST_KEYS).forEach(key -> newest.remove(key.digest()));
    }

    private List<OldKey> newestFirst() {
        return newest.values().stream()
                .sorted(Comparator.comparingLong(OldKey::timeMs).reversed().thenComparingLong(OldKey::digest))
                .toList();
    }

    /** The hash that explains the longest run of the newest keys, unless chance could do that. */
    private Optional<KeyHash> producersHash() {
        List<OldKey> all = newestFirst();
        Map<KeyHash, Long> runs = new TreeMap<>();
        for (KeyHash hash : KeyHash.values()) {
            runs.put(
                    hash,
                    all.stream().takeWhile(key -> key.hashes().contains(hash)).count());
        }
        return runs.keySet().stream()
                .filter(hash -> Math.pow(oldPartitions, runs.get(hash)) >= ODDS)
                .max(Comparator.<KeyHash, Long>comparing(runs::get).thenComparing(explaining::contains));
    }

    public Outcome decide() {
        Optional<KeyHash> hash = producersHash();
        if (keys.isEmpty()) {
            return new Outcome(KeyPlacement.NONE, null);
        } else if (newPartitions == oldPartitions && keys.values().stream().allMatch(key -> isInPlace(key, hash))) {
            return new Outcome(KeyPlacement.STAY, null);
        } else if (unordered) {
            return new Outcome(null, Obstacle.UNORDERED);
        } else if (hash.filter(explaining::contains).isPresent()) {
            return new Outcome(new KeyPlacement(Map.of(), hash.get(), false), null);
        }
        return full ? new Outcome(null, Obstacle.TOO_MANY_KEYS) : listEach(hash);
    }

    /**
     * With the old partition count, any partitioner chooses what it did before. But the new topic may have begun with fewer, so each key must be
     * where the old topic suggests, if it suggests anything.
     */
    private static boolean isInPlace(Key key, Optional<KeyHash> hash) {
        return key.newPartitions.stream()
                .allMatch(partition -> key.oldPartitions.containsKey(partition)
                        || hash.map(found -> key.hashed.get(found).equals(partition))
                                .orElse(key.oldPartitions.size() != 1));
    }

    private Outcome listEach(Optional<KeyHash> hash) {
        Map<Long, Integer> listed = new HashMap<>();
        keys.forEach((digest, key) -> key.oldPartitions.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .or(() -> hash.map(key.hashed::get))
                .ifPresent(partition -> listed.put(digest, partition)));
        return listed.size() < keys.size()
                ? new Outcome(null, Obstacle.UNKNOWN_KEY)
                : new Outcome(new KeyPlacement(listed, null, false), null);
    }
}
