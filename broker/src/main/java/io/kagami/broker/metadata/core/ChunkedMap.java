package io.kagami.broker.metadata.core;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ToLongBiFunction;

/**
 * An immutable hash trie whose leaves are small maps, the chunks. {@link #with} and {@link #without} copy one chunk and the path to it, and
 * share the rest with the original. No order. No null keys or values.
 */
@SuppressWarnings("ReferenceEquality") // identity shows what two versions share
final class ChunkedMap<K, V> extends AbstractMap<K, V> {
    private static final int BITS = 4;
    private static final int BRANCHES = 1 << BITS;
    private static final int DEPTH_MAX = Integer.SIZE / BITS;
    /** A larger chunk is split, unless its keys have the same hash. */
    private static final int CHUNK_MAX = 12;

    private static final ChunkedMap<Object, Object> EMPTY = new ChunkedMap<>(Map.of(), null, 0);

    /** Exactly one of {@code chunk} and {@code branches} is null. */
    private final Map<K, V> chunk;

    private final List<ChunkedMap<K, V>> branches;
    private final int size;
    /** The result of {@link #weight} plus one, or 0 before the first call. */
    private volatile long cachedWeight;

    private ChunkedMap(Map<K, V> chunk, List<ChunkedMap<K, V>> branches, int size) {
        this.chunk = chunk;
        this.branches = branches;
        this.size = size;
    }

    @SuppressWarnings("unchecked")
    static <K, V> ChunkedMap<K, V> empty() {
        return (ChunkedMap<K, V>) EMPTY;
    }

    static <K, V> ChunkedMap<K, V> from(Map<K, V> entries) {
        return node(new HashMap<>(entries), 0);
    }

    /** Takes ownership of the entries. */
    private static <K, V> ChunkedMap<K, V> node(Map<K, V> entries, int depth) {
        if (entries.size() <= CHUNK_MAX || depth == DEPTH_MAX) {
            return entries.isEmpty() ? empty() : new ChunkedMap<>(entries, null, entries.size());
        }
        List<ChunkedMap<K, V>> branches = new ArrayList<>(Collections.nCopies(BRANCHES, empty()));
        entries.forEach((key, value) -> {
            int branch = branchOf(key.hashCode(), depth);
            branches.set(branch, branches.get(branch).changed(key, value, depth + 1));
        });
        return new ChunkedMap<>(null, branches, entries.size());
    }

    private static int branchOf(int hash, int depth) {
        return ((hash * 0x9E3779B9) << (depth * BITS)) >>> (Integer.SIZE - BITS);
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public V get(Object key) {
        return key == null ? null : find(key, 0);
    }

    private V find(Object key, int ownDepth) {
        int hash = key.hashCode();
        ChunkedMap<K, V> node = this;
        for (int depth = ownDepth; node.chunk == null; depth++) {
            node = node.branches.get(branchOf(hash, depth));
        }
        return node.chunk.get(key);
    }

    @Override
    public boolean containsKey(Object key) {
        return get(key) != null;
    }

    /** Sums over the entries. Nodes cache their sums, so only changed chunks are visited, and all versions of a map must get the same function. */
    long weight(ToLongBiFunction<K, V> weigher) {
        if (cachedWeight == 0) {
            long sum = 0;
            if (chunk == null) {
                for (ChunkedMap<K, V> branch : branches) {
                    sum += branch.weight(weigher);
                }
            } else {
                for (Entry<K, V> entry : chunk.entrySet()) {
                    sum += weigher.applyAsLong(entry.getKey(), entry.getValue());
                }
            }
            cachedWeight = sum + 1;
        }
        return cachedWeight - 1;
    }

    ChunkedMap<K, V> with(K key, V value) {
        return changed(key, Objects.requireNonNull(value), 0);
    }

    ChunkedMap<K, V> without(K key) {
        return changed(key, null, 0);
    }

    /** A null value removes the key. Returns this node if nothing changes. */
    private ChunkedMap<K, V> changed(K key, V value, int depth) {
        if (chunk != null) {
            if (chunk.get(key) == value) {
                return this;
            }
            Map<K, V> copy = size == 0 ? new HashMap<>(2) : new HashMap<>(chunk);
            if (value == null) {
                copy.remove(key);
            } else {
                copy.put(key, value);
            }
            return node(copy, depth);
        }
        int branch = branchOf(key.hashCode(), depth);
        ChunkedMap<K, V> before = branches.get(branch);
        ChunkedMap<K, V> after = before.changed(key, value, depth + 1);
        if (after == before) {
            return this;
        }
        List<ChunkedMap<K, V>> copy = new ArrayList<>(branches);
        copy.set(branch, after);
        int newSize = size - before.size + after.size;
        return newSize == 0 ? empty() : new ChunkedMap<>(null, copy, newSize);
    }

    /** Passes on the old and the new value of each key whose values differ, with null for a missing one. Nodes that both maps share are skipped. */
    static <K, V> void forEachChange(Map<K, V> before, Map<K, V> after, BiConsumer<V, V> action) {
        compare(
                before instanceof ChunkedMap<K, V> old ? old : from(before),
                after instanceof ChunkedMap<K, V> now ? now : from(after),
                0,
                action);
    }

    private static <K, V> void compare(
            ChunkedMap<K, V> before, ChunkedMap<K, V> after, int depth, BiConsumer<V, V> action) {
        if (before == after) {
            return;
        }
        if (before.chunk == null && after.chunk == null) {
            for (int i = 0; i < BRANCHES; i++) {
                compare(before.branches.get(i), after.branches.get(i), depth + 1, action);
            }
            return;
        }
        int kept = 0;
        for (Entry<K, V> entry : before.entries()) {
            V now = after.find(entry.getKey(), depth);
            kept += now == null ? 0 : 1;
            if (!Objects.equals(entry.getValue(), now)) {
                action.accept(entry.getValue(), now);
            }
        }
        if (kept < after.size) {
            for (Entry<K, V> entry : after.entries()) {
                if (before.find(entry.getKey(), depth) == null) {
                    action.accept(null, entry.getValue());
                }
            }
        }
    }

    private Set<Entry<K, V>> entries() {
        return chunk == null ? entrySet() : chunk.entrySet();
    }

    @Override
    public Set<Entry<K, V>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public int size() {
                return size;
            }

            @Override
            public Iterator<Entry<K, V>> iterator() {
                return new Entries<>(ChunkedMap.this);
            }
        };
    }

    private static final class Entries<K, V> implements Iterator<Entry<K, V>> {
        private final Deque<ChunkedMap<K, V>> unvisited = new ArrayDeque<>();
        private Iterator<Entry<K, V>> inChunk = Collections.emptyIterator();

        Entries(ChunkedMap<K, V> root) {
            unvisited.push(root);
        }

        @Override
        public boolean hasNext() {
            while (!inChunk.hasNext() && !unvisited.isEmpty()) {
                ChunkedMap<K, V> node = unvisited.pop();
                if (node.chunk == null) {
                    node.branches.forEach(unvisited::push);
                } else if (node.size > 0) {
                    inChunk = node.chunk.entrySet().iterator();
                }
            }
            return inChunk.hasNext();
        }

        @Override
        public Entry<K, V> next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            Entry<K, V> entry = inChunk.next();
            return Map.entry(entry.getKey(), entry.getValue());
        }
    }
}
