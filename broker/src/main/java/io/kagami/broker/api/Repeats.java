package io.kagami.broker.api;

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

    private final Map<Object, Integer> counts = new HashMap<>();

    public static List<String> limit(List<String> names) {
        return new Repeats().limit(names, name -> name);
    }

    /** The counts carry over from one call to the next. */
    public <T> List<T> limit(List<T> entries, Function<T, Object> key) {
        return entries.stream()
                .filter(entry -> counts.merge(key.apply(entry), 1, Integer::sum) <= RESPONSES_MAX)
                .toList();
    }
}
