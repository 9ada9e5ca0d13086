package io.kagami.mirror.core.packed;

import io.kagami.protocol.LongNames;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * A {@link PackedMap} whose keys have a topic, a group and a partition. It keeps each topic and group once, so a key takes about three bytes. A
 * <em>row</em> has the entries of one group and topic. An iteration goes by topic and row.
 *
 * @param <T> what identifies a topic
 */
public final class OffsetMap<K, T, V> extends PackedMap<K, V> {
    /** Takes a key apart, and puts it together. The group may be null. */
    public record Shape<K, T>(
            Function<K, T> topic, Function<K, String> group, ToIntFunction<K> partition, Maker<K, T> maker) {}

    public interface Maker<K, T> {
        K key(String group, T topic, int partition);
    }

    private final Shape<K, T> shape;
    /** Each row uses its topic and its group once. */
    private final Numbering<T> topics;

    private final Numbering<String> groups;
    private int rowCount;
    private long rowCharacters;
    private long longCharacters;

    public OffsetMap(Shape<K, T> shape, Codec<V> values) {
        this(shape, new Numbering<>(), new Numbering<>(), values);
    }

    private OffsetMap(Shape<K, T> shape, Numbering<T> topics, Numbering<String> groups, Codec<V> values) {
        super(
                new Codec<>(
                        (out, key) -> out.ordinal(topics.number(shape.topic().apply(key)))
                                .ordinal(groups.number(shape.group().apply(key)))
                                .ordinal(shape.partition().applyAsInt(key)),
                        in -> {
                            T topic = topics.name(in.ordinal());
                            return shape.maker().key(groups.name(in.ordinal()), topic, in.ordinal());
                        }),
                values);
        this.shape = shape;
        this.topics = topics;
        this.groups = groups;
    }

    /** An unknown name has the number -1, with which no key begins. */
    private byte[] rowPrefix(T topic, String group) {
        return prefix(out -> out.ordinal(topics.number(topic)).ordinal(groups.number(group)));
    }

    @Override
    Fields store(K key, byte[] value) {
        int topic = topics.admit(shape.topic().apply(key));
        int group = groups.admit(shape.group().apply(key));
        Fields out = new Fields(16).ordinal(topic).ordinal(group);
        int rowBytes = out.position();
        Fields earlier =
                blocks.put(out.ordinal(shape.partition().applyAsInt(key)).toBytes(), value, rowBytes, () -> {
                    topics.use(topic);
                    groups.use(group);
                    count(key, 1);
                });
        longCharacters += earlier == null ? longWeight(key) : 0;
        return earlier;
    }

    @Override
    void afterRemoval(K key) {
        longCharacters -= longWeight(key);
        if (!hasRow(shape.topic().apply(key), shape.group().apply(key))) {
            topics.release(shape.topic().apply(key));
            groups.release(shape.group().apply(key));
            count(key, -1);
        }
    }

    private void count(K key, int rows) {
        String group = shape.group().apply(key);
        rowCount += rows;
        rowCharacters += group == null ? 0 : rows * (group.length() - LongNames.weight(group));
    }

    /** A negative partition holds a fact about the group, and no offset. */
    private long longWeight(K key) {
        return shape.partition().applyAsInt(key) < 0
                ? 0
                : LongNames.weight(shape.group().apply(key));
    }

    @Override
    public synchronized void clear() {
        super.clear();
        topics.clear();
        groups.clear();
        rowCount = 0;
        rowCharacters = 0;
        longCharacters = 0;
    }

    @Override
    public synchronized long bytes() {
        return super.bytes() + topics.bytes() + groups.bytes();
    }

    public synchronized int rowCount() {
        return rowCount;
    }

    /** The sum of the lengths of all rows' group IDs, without the long ones. */
    public synchronized long rowCharacters() {
        return rowCharacters;
    }

    /** The sum of the lengths of all offsets' long group IDs. */
    public synchronized long longCharacters() {
        return longCharacters;
    }

    public synchronized int groupCount() {
        return groups.size();
    }

    /** A copy. */
    public synchronized List<String> groups() {
        return groups.names();
    }

    /** A copy. */
    public synchronized List<T> topics() {
        return topics.names();
    }

    public synchronized boolean hasTopic(T topic) {
        return topics.number(topic) >= 0;
    }

    public synchronized boolean hasRow(T topic, String group) {
        return blocks.hasPrefix(rowPrefix(topic, group));
    }

    /** A copy, by partition. */
    public synchronized SortedMap<Integer, V> row(T topic, String group) {
        SortedMap<Integer, V> row = new TreeMap<>();
        new Entries(List.<Supplier<byte[]>>of(() -> rowPrefix(topic, group)).iterator())
                .forEachRemaining(entry -> row.put(shape.partition().applyAsInt(entry.getKey()), entry.getValue()));
        return row;
    }

    /** Unlike a flat-mapped stream, this one is also lazy as an iterator. */
    public Stream<Map.Entry<K, V>> ofTopics(Set<T> some) {
        Iterator<Supplier<byte[]>> prefixes = some.stream()
                .<Supplier<byte[]>>map(topic -> () -> prefix(out -> out.ordinal(topics.number(topic))))
                .iterator();
        // A topic's number can pass to another during the iteration.
        return stream(new Entries(prefixes))
                .filter(entry -> some.contains(shape.topic().apply(entry.getKey())));
    }

    public Stream<Map.Entry<K, V>> ofTopic(T topic) {
        return hasTopic(topic) ? ofTopics(Set.of(topic)) : Stream.empty();
    }

    /** Gives one key of each row, and a copy of the row. */
    public void forEachRow(BiConsumer<K, SortedMap<Integer, V>> action) {
        K first = null;
        SortedMap<Integer, V> row = null;
        for (Map.Entry<K, V> entry : entrySet()) {
            if (first == null || !inOneRow(first, entry.getKey())) {
                if (first != null) {
                    action.accept(first, row);
                }
                first = entry.getKey();
                row = new TreeMap<>();
            }
            row.put(shape.partition().applyAsInt(entry.getKey()), entry.getValue());
        }
        if (first != null) {
            action.accept(first, row);
        }
    }

    private boolean inOneRow(K one, K other) {
        return shape.topic().apply(one).equals(shape.topic().apply(other))
                && Objects.equals(shape.group().apply(one), shape.group().apply(other));
    }

    public void removeTopics(Predicate<T> which) {
        topics().stream().filter(which).forEach(this::removeTopic);
    }

    public void removeTopic(T topic) {
        ofTopic(topic).forEach(entry -> remove(entry.getKey()));
    }
}
