package io.kagami.mirror.core.push;

import java.util.Collections;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * Where the keyed records of a recreated topic go in the old one. A record's <em>home</em> is the number of its partition on the source, modulo the
 * old topic's partition count. Records without a key stay there.
 *
 * @param listed the partitions of single keys, by their digests
 * @param hash places all other keys, or null
 * @param stays whether all other keys stay at home
 */
public record KeyPlacement(Map<Long, Integer> listed, KeyHash hash, boolean stays) {
    public static final KeyPlacement STAY = new KeyPlacement(Map.of(), null, true);

    /** For a tail without keys. */
    public static final KeyPlacement NONE = new KeyPlacement(Map.of(), null, false);

    public KeyPlacement {
        listed = Collections.unmodifiableMap(new TreeMap<>(listed));
    }

    /** Whether it also places the keys that the source gets later. */
    public boolean isFinal() {
        return hash != null || stays;
    }

    /** Whether a record may leave its home. */
    public boolean moves() {
        return hash != null || !listed.isEmpty();
    }

    /**
     * Empty for a key that it does not know.
     *
     * @param hashed gives the key's partition by a hash
     */
    public OptionalInt partitionOf(long digest, int home, ToIntFunction<KeyHash> hashed) {
        if (listed.containsKey(digest)) {
            return OptionalInt.of(listed.get(digest));
        } else if (hash != null) {
            return OptionalInt.of(hashed.applyAsInt(hash));
        }
        return stays ? OptionalInt.of(home) : OptionalInt.empty();
    }

    /** The other partitions that can get records of this home. */
    public NavigableSet<Integer> awayFrom(int home, int partitions) {
        NavigableSet<Integer> others = new TreeSet<>(listed.values());
        IntStream.range(0, hash == null ? 0 : partitions).forEach(others::add);
        others.remove(home);
        return others;
    }

    /** Adds the placement of a tail that has grown. A listed key keeps its partition, because some of its records may be appended. */
    public KeyPlacement then(KeyPlacement later) {
        Map<Long, Integer> all = new TreeMap<>(later.listed);
        all.putAll(listed);
        return new KeyPlacement(all, later.hash, later.stays);
    }
}
