package io.kagami.protocol.client.admin;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** Collects exactly one result for each requested key. A response is not trusted: it may omit, repeat or invent keys. */
final class Results<K, V> {
    private final Map<K, Result<V>> byKey = new LinkedHashMap<>();

    Results(Collection<K> requested) {
        Result<V> omitted = Result.omitted();
        requested.forEach(key -> byKey.put(key, omitted));
    }

    /** Ignores a key that was not requested, or already has its result. */
    void add(K key, short errorCode, String message, Supplier<V> value) {
        byKey.computeIfPresent(
                key, (same, result) -> result.isOmitted() ? Result.of(errorCode, message, value) : result);
    }

    Map<K, Result<V>> toMap() {
        return byKey;
    }

    /** The result of a request for one key. */
    static <R, V> Result<V> single(Collection<R> rows, Function<R, Result<V>> read) {
        return rows.stream().findFirst().map(read).orElseGet(Result::omitted);
    }
}
