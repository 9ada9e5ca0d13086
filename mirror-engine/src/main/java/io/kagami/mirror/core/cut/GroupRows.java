package io.kagami.mirror.core.cut;

import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.Fields;
import io.kagami.mirror.core.packed.GroupTopic;
import io.kagami.mirror.core.packed.OffsetMap;
import java.util.AbstractCollection;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Packed {@link GroupOffsets}, at most one for each group and topic. */
public final class GroupRows extends AbstractCollection<GroupOffsets> {
    private record Value(boolean transactional, Map<Integer, GroupPosition> offsets) {}

    private static final Codec<Value> VALUE = new Codec<>(GroupRows::write, GroupRows::read);

    private final OffsetMap<GroupTopic, String, Value> rows = GroupTopic.newMap(VALUE);

    public static GroupRows of(Stream<GroupOffsets> all) {
        GroupRows rows = new GroupRows();
        all.forEach(rows::add);
        return rows;
    }

    private static void write(Fields out, Value value) {
        out.flag(value.transactional());
        value.offsets().forEach((partition, position) -> GroupPosition.PACKED.write(out.number(partition), position));
    }

    private static Value read(Fields in) {
        Value value = new Value(in.flag(), new TreeMap<>());
        while (in.hasMore()) {
            value.offsets().put((int) in.number(), GroupPosition.PACKED.read(in));
        }
        return value;
    }

    private static GroupOffsets row(GroupTopic key, Value value) {
        return new GroupOffsets(key.group(), key.topic(), value.transactional(), value.offsets());
    }

    /** Replaces the row of the same group and topic. */
    @Override
    public boolean add(GroupOffsets row) {
        rows.put(new GroupTopic(row.group(), row.topic()), new Value(row.transactional(), row.offsets()));
        return true;
    }

    /** Null if there is no such row. */
    public GroupOffsets get(GroupTopic key) {
        Value value = rows.get(key);
        return value == null ? null : row(key, value);
    }

    public Set<GroupTopic> keys() {
        return rows.keySet();
    }

    public void retainTopics(Set<String> topics) {
        rows.removeTopics(topic -> !topics.contains(topic));
    }

    @Override
    public Iterator<GroupOffsets> iterator() {
        return rows.entrySet().stream()
                .map(entry -> row(entry.getKey(), entry.getValue()))
                .iterator();
    }

    @Override
    public int size() {
        return rows.size();
    }
}
