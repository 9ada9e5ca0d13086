package io.kagami.mirror.core.packed;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * A map that keeps its keys and values as bytes, in the order of the keys' bytes. An entry takes little more than its value and the part of its key that
 * differs from its neighbour's. Each read makes new objects, so the values must be immutable.
 *
 * <p>Single calls are thread-safe. An iteration tolerates changes, and may or may not show those that happen meanwhile.
 */
public class PackedMap<K, V> extends AbstractMap<K, V> {
    final Blocks blocks = new Blocks();
    private final Codec<K> keys;
    private final Codec<V> values;

    public PackedMap(Codec<K> keys, Codec<V> values) {
        this.keys = keys;
        this.values = values;
    }

    /** Returns the earlier value, or null. */
    Fields store(K key, byte[] value) {
        return blocks.put(keys.bytes(key), value, 0, () -> {});
    }

    void afterRemoval(K key) {}

    @SuppressWarnings("unchecked") // A key of another type fails in its codec, as the contract of Map allows.
    private K asKey(Object key) {
        return (K) key;
    }

    private V value(Fields fields) {
        return fields == null ? null : values.read(fields);
    }

    @Override
    public synchronized V get(Object key) {
        return value(blocks.get(keys.bytes(asKey(key))));
    }

    @Override
    public synchronized boolean containsKey(Object key) {
        return blocks.get(keys.bytes(asKey(key))) != null;
    }

    @Override
    public synchronized V put(K key, V value) {
        return value(store(key, values.bytes(value)));
    }

    @Override
    public synchronized V remove(Object key) {
        Fields earlier = blocks.remove(keys.bytes(asKey(key)));
        if (earlier != null) {
            afterRemoval(asKey(key));
        }
        return value(earlier);
    }

    @Override
    public synchronized void clear() {
        blocks.clear();
    }

    @Override
    public synchronized int size() {
        return blocks.size();
    }

    /** The heap that the entries take. */
    public synchronized long bytes() {
        return blocks.bytes();
    }

    /** The part of {@link #bytes} that the values take. */
    public synchronized long valueBytes() {
        return blocks.valueBytes();
    }

    /** The entries whose keys begin with these fields. */
    public Stream<Map.Entry<K, V>> startingWith(Consumer<Fields> first) {
        return stream(new Entries(List.<Supplier<byte[]>>of(() -> prefix(first)).iterator()));
    }

    public synchronized boolean anyStartsWith(Consumer<Fields> first) {
        return blocks.hasPrefix(prefix(first));
    }

    static byte[] prefix(Consumer<Fields> first) {
        Fields out = new Fields(32);
        first.accept(out);
        return out.toBytes();
    }

    static <E> Stream<E> stream(Iterator<E> items) {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(items, Spliterator.ORDERED), false);
    }

    @Override
    public Set<Map.Entry<K, V>> entrySet() {
        return new View<>(entry -> entry);
    }

    @Override
    public Set<K> keySet() {
        return new View<>(Map.Entry::getKey) {
            @Override
            public boolean contains(Object key) {
                return containsKey(key);
            }

            @Override
            public boolean remove(Object key) {
                boolean present = containsKey(key);
                PackedMap.this.remove(key);
                return present;
            }
        };
    }

    private class View<E> extends AbstractSet<E> {
        private final Function<Map.Entry<K, V>, E> element;

        View(Function<Map.Entry<K, V>, E> element) {
            this.element = element;
        }

        @Override
        public int size() {
            return PackedMap.this.size();
        }

        @Override
        public Iterator<E> iterator() {
            Entries entries =
                    new Entries(List.<Supplier<byte[]>>of(() -> new byte[0]).iterator());
            return new Iterator<>() {
                private Map.Entry<K, V> last;

                @Override
                public boolean hasNext() {
                    return entries.hasNext();
                }

                @Override
                public E next() {
                    last = entries.next();
                    return element.apply(last);
                }

                @Override
                public void remove() {
                    PackedMap.this.remove(last.getKey());
                }
            };
        }

        /** The size may change during a stream. */
        @Override
        public Spliterator<E> spliterator() {
            return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.ORDERED | Spliterator.DISTINCT);
        }
    }

    /** Unpacks one block at a time. */
    final class Entries implements Iterator<Map.Entry<K, V>> {
        private final Iterator<Supplier<byte[]>> prefixes;
        private final Deque<Map.Entry<K, V>> unpacked = new ArrayDeque<>();
        private byte[] prefix;
        private byte[] from;

        /** @param prefixes each is asked when its turn comes */
        Entries(Iterator<Supplier<byte[]>> prefixes) {
            this.prefixes = prefixes;
        }

        @Override
        public boolean hasNext() {
            while (unpacked.isEmpty() && (from != null || prefixes.hasNext())) {
                synchronized (PackedMap.this) {
                    if (from == null) {
                        prefix = prefixes.next().get();
                        from = prefix;
                    }
                    from = blocks.visit(from, prefix, this::unpack);
                }
            }
            return !unpacked.isEmpty();
        }

        private void unpack(byte[] key, Fields value) {
            unpacked.add(new SimpleImmutableEntry<>(keys.read(new Fields(key, 0, key.length)), values.read(value)));
        }

        @Override
        public Map.Entry<K, V> next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return unpacked.remove();
        }
    }
}
