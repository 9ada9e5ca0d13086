package io.kagami.broker.bucket.read;

import io.kagami.log.AbortedTxn;
import io.kagami.log.LogPrefix;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Keeps decoded pages, directories and lookup results. Their keys name immutable objects, so no value is ever outdated. Thread-safe. */
final class IndexCache {
    private static final int ENTRY_BYTES = 512;
    private static final int CHUNK_BYTES = 128;
    private static final int ABORT_BYTES = 48;

    /** Whole pages have their own half, because each would displace what dozens of readers need for every fetch. */
    private static final int LARGE_BYTES = 16 << 10;

    private final class Half {
        final Map<Object, Object> values = new LinkedHashMap<>(16, 0.75f, true);
        long bytes;

        void put(Object key, Object value) {
            Object replaced = values.put(key, value);
            bytes += weightOf(value) - (replaced == null ? 0 : weightOf(replaced));
            for (Iterator<Object> eldest = values.values().iterator(); bytes > halfBytes; ) {
                bytes -= weightOf(eldest.next());
                eldest.remove();
            }
        }
    }

    private final long halfBytes;
    private final Half small = new Half();
    private final Half large = new Half();

    IndexCache(long bytesMax) {
        this.halfBytes = bytesMax / 2;
    }

    /** Each kind of key has one type of value. */
    @SuppressWarnings("unchecked")
    synchronized <T> Optional<T> get(Object key) {
        return Optional.ofNullable((T) small.values.get(key)).or(() -> Optional.ofNullable((T) large.values.get(key)));
    }

    synchronized void put(Object key, Object value) {
        (weightOf(value) < LARGE_BYTES ? small : large).put(key, value);
    }

    /** No value displaces all others, because their readers may not have returned yet. */
    private long weightOf(Object value) {
        long size = 0;
        if (value instanceof List<?> list && !list.isEmpty()) {
            size = (long) list.size() * (list.get(0) instanceof AbortedTxn ? ABORT_BYTES : CHUNK_BYTES);
        } else if (value instanceof Optional<?> result && result.orElse(null) instanceof LogPrefix prefix) {
            size = prefix.producers().capacity();
        }
        return Math.min(halfBytes / 2, ENTRY_BYTES + size);
    }
}
