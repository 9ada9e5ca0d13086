package io.kagami.broker.network.api;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Drops the entries of one request that name the same thing too often. Kafka responds to every repeat, with which a few bytes of a request could
 * multiply a large description. Not thread-safe.
 */
public final class Repeats {
    public static final int RESPONSES_MAX = 8;

    /** Of all keys together, or a request could get the whole state of the broker several times. */
    public static final int REPEATS_MAX = 100;

    /** By scope and then by key, because a client could choose colliding pairs for a single map. */
    private final Map<Object, Map<Object, Integer>> counts = new HashMap<>();

    private int repeats;

    public static List<String> limit(List<String> names) {
        return new Repeats().limit(names, name -> name);
    }

    /** The counts carry over from one call to the next. */
    public <T> List<T> limit(List<T> entries, Function<T, Object> key) {
        return limit("", entries, key);
    }

    /** @param scope what the keys belong to, such as the topic of partitions */
    public <T> List<T> limit(Object scope, List<T> entries, Function<T, Object> key) {
        Map<Object, Integer> seen = counts.computeIfAbsent(scope, each -> new HashMap<>());
        return entries.stream()
                .filter(entry -> admits(seen.merge(key.apply(entry), 1, Integer::sum)))
                .toList();
    }

    private boolean admits(int count) {
        return count == 1 || (count <= RESPONSES_MAX && ++repeats <= REPEATS_MAX);
    }
}
