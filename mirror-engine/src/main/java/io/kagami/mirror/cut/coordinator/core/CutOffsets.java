package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.cut.core.GroupOffsets;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.sync.offsets.core.GroupPosition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** The committed offsets of the source's groups as of the cut. Each group's records in {@code __consumer_offsets} count as a log of their own. */
final class CutOffsets {
    record Key(String group, PartitionName at) {}

    /**
     * @param value null for a deletion
     * @param logOffset of the record. As in Kafka, the later record wins, whichever is committed first. It is -1 for an offset from OffsetFetch.
     */
    record Write(Key key, GroupPosition value, long logOffset) {
        static Write of(OffsetRecord offset, long logOffset) {
            return new Write(new Key(offset.group(), offset.at()), offset.value(), logOffset);
        }

        /** See {@link Entries}. */
        long size() {
            return Entries.of(key.group()) + (value == null ? 0 : Entries.of(value.metadata()) - 1);
        }
    }

    private record Row(String group, String topic) {}

    private final Predicate<Key> stored;
    private final Map<Row, Map<Integer, Write>> rows = new HashMap<>();
    private final Set<Row> transactional = new HashSet<>();
    private final Set<Row> changed = new HashSet<>();
    /** By group, the COMMIT markers of its pieces that are not kept. */
    private final Map<String, TreeSet<Long>> markers = new HashMap<>();
    /** The groups whose earlier offsets OffsetFetch has returned. It omits a group that the principal may not describe. */
    private final Set<String> fetched = new HashSet<>();

    private final Set<String> unfetched = new TreeSet<>();
    /**
     * The offsets that OffsetFetch has withheld. A coordinator applies a commit some time after its marker, so the offset that it would have returned
     * could be older than the records that precede the tail.
     */
    private final Set<Key> pending = new HashSet<>();

    private final GroupAccess access = new GroupAccess();
    private Map<Key, Write> plain = new HashMap<>();
    /** The {@link Entries} of the rows, the undecided pieces, the plain commits and the fetched groups. */
    private long size;

    private long changedSize;

    /** @param stored whether the cut includes an offset */
    CutOffsets(Predicate<Key> stored) {
        this.stored = stored;
    }

    static long sizeOf(Collection<Write> writes) {
        long sum = 0;
        for (Write write : writes) {
            sum += write.size();
        }
        return sum;
    }

    private static long sizeOf(Write write) {
        return write == null ? 0 : write.size();
    }

    void onFetched(String group, Map<PartitionName, GroupPosition> offsets, Set<PartitionName> withheld) {
        onVisible(group);
        offsets.forEach((at, value) -> apply(new Write(new Key(group, at), value, -1)));
        withheld.stream().map(at -> new Key(group, at)).filter(stored).forEach(pending::add);
    }

    /** It counts as fetched. See {@link BookmarkReplay}. */
    void onInherited(Write write, boolean inTransaction) {
        apply(write);
        if (inTransaction) {
            markTransactional(write);
        }
    }

    /** Takes only the offsets that were pending, and returns their partitions. They can be later than the cut. */
    List<PartitionName> onRefetched(
            String group, Map<PartitionName, GroupPosition> offsets, Set<PartitionName> withheld) {
        onVisible(group);
        List<Key> settled = pending.stream()
                .filter(key -> key.group().equals(group) && !withheld.contains(key.at()))
                .toList();
        settled.forEach(key -> apply(new Write(key, offsets.get(key.at()), -1)));
        return settled.stream().map(Key::at).toList();
    }

    /** Offsets that may have been hidden before. They count as plain commits, where the tail has shown none. */
    void onFound(String group, Map<PartitionName, GroupPosition> offsets) {
        offsets.forEach((at, value) -> {
            if (!plain.containsKey(new Key(group, at))) {
                onPlain(new Write(new Key(group, at), value, -1));
            }
        });
    }

    GroupAccess access() {
        return access;
    }

    void onHidden(Set<String> groups) {
        groups.forEach(group -> access.onChecked(group, false));
        remove(row -> groups.contains(row.group()));
    }

    void removeTopic(String topic) {
        remove(row -> row.topic().equals(topic));
    }

    private void remove(Predicate<Row> which) {
        touch(which);
        rows.keySet().stream()
                .filter(which)
                .toList()
                .forEach(row -> size -= sizeOf(rows.remove(row).values()));
        transactional.removeIf(which);
    }

    /** The cut has gained or lost partitions of these topics. */
    void onScopeChanged(Set<String> topics) {
        touch(row -> topics.contains(row.topic()));
    }

    private void touch(Predicate<Row> which) {
        Stream.concat(rows.keySet().stream(), transactional.stream())
                .filter(which)
                .forEach(this::onChanged);
    }

    void dropPending(String topic) {
        pending.removeIf(key -> key.at().topic().equals(topic));
    }

    /** Whether the cut knows all earlier offsets in these partitions. */
    boolean isComplete(Predicate<PartitionName> partitions) {
        return unfetched.isEmpty() && pending.stream().map(Key::at).noneMatch(partitions);
    }

    /** Whether an unfinished commit withholds an offset in the topic. */
    boolean isPending(String topic) {
        return pending.stream().anyMatch(key -> key.at().topic().equals(topic));
    }

    /** 0 if the group has none. */
    long offset(Key key) {
        Write kept = rows.getOrDefault(new Row(key.group(), key.at().topic()), Map.of())
                .get(key.at().partition());
        return kept == null ? 0 : kept.value().offset();
    }

    private void onVisible(String group) {
        size += fetched.add(group) ? Entries.of(group) : 0;
        unfetched.remove(group);
        access.onChecked(group, true);
        access.forget(group);
    }

    /** The groups that may have offsets of which the cut does not know. */
    Set<String> unfetched() {
        Set<String> groups = new TreeSet<>(unfetched);
        pending.forEach(key -> groups.add(key.group()));
        return groups;
    }

    private boolean mayStore(Write write) {
        String group = write.key().group();
        return stored.test(write.key())
                && (write.logOffset() < 0
                        || write.value() == null
                        || fetched.contains(group)
                        || access.onCommit(group));
    }

    /** A plain commit's barrier is admitted. A fetched offset of a transactional group may be that of a commit that is never kept. */
    void onAdmitted(Write write) {
        if (mayStore(write) && (write.logOffset() >= 0 || !transactional.contains(rowOf(write)))) {
            apply(write);
        }
    }

    void onPlain(Write write) {
        if (mayStore(write)) {
            size += write.size() - sizeOf(plain.put(write.key(), write));
        }
    }

    /** The plain commits since the last call. */
    Map<Key, Write> takePlain() {
        Map<Key, Write> taken = plain;
        plain = new HashMap<>();
        size -= sizeOf(taken.values());
        return taken;
    }

    void onRecords(TrackedPiece piece, List<Write> writes) {
        piece.offsets().addAll(writes);
        size += sizeOf(writes);
    }

    void onAborted(TrackedPiece piece) {
        size -= sizeOf(piece.offsets());
    }

    /** The piece has its COMMIT marker. */
    void onCommitted(TrackedPiece piece) {
        for (Write write : piece.offsets()) {
            String group = write.key().group();
            markers.computeIfAbsent(group, any -> new TreeSet<>()).add(piece.markerOffset());
            markTransactional(write);
        }
    }

    private void markTransactional(Write write) {
        if (stored.test(write.key()) && transactional.add(rowOf(write))) {
            onChanged(rowOf(write));
            if (!fetched.contains(write.key().group())) {
                unfetched.add(write.key().group());
            }
        }
    }

    private void onChanged(Row row) {
        changedSize += changed.add(row) ? Entries.of(row.group()) : 0;
    }

    /** The first COMMIT marker of the group that is not kept. Requires that there is one. */
    long end(String group) {
        return markers.get(group).first();
    }

    void keep(TrackedPiece piece) {
        size -= sizeOf(piece.offsets());
        for (Write write : piece.offsets()) {
            markers.computeIfPresent(write.key().group(), (group, left) -> {
                left.remove(piece.markerOffset());
                return left.isEmpty() ? null : left;
            });
            // An earlier deletion may have removed the mark.
            markTransactional(write);
            apply(write);
        }
    }

    private static Row rowOf(Write write) {
        return new Row(write.key().group(), write.key().at().topic());
    }

    private void apply(Write write) {
        if (!stored.test(write.key())) {
            return;
        }
        Row row = rowOf(write);
        Map<Integer, Write> offsets = rows.computeIfAbsent(row, any -> new HashMap<>());
        int partition = write.key().at().partition();
        pending.remove(write.key());
        // The offsets of share groups have no place in the log, and arrive in order.
        boolean newShareOffset = write.value() != null
                && write.value().isShare()
                && offsets.containsKey(partition)
                && !write.value().equals(offsets.get(partition).value());
        if (!offsets.containsKey(partition)
                || offsets.get(partition).logOffset() < write.logOffset()
                || newShareOffset) {
            size -= sizeOf(offsets.get(partition));
            size += sizeOf(offsets.compute(partition, (any, earlier) -> write.value() == null ? null : write));
            onChanged(row);
        }
        if (offsets.isEmpty()) {
            rows.remove(row);
            transactional.remove(row);
            access.forget(row.group());
        }
    }

    /** Whether any offset that was committed in a transaction matches. */
    boolean anyTransactional(Predicate<Write> test) {
        return transactional.stream()
                .flatMap(row -> rows.getOrDefault(row, Map.of()).values().stream())
                .anyMatch(test);
    }

    /**
     * The rows that have changed since the last call, or all. A deleted row has no offsets, and is not transactional.
     *
     * @param partitions the number that the cut has of a topic
     */
    List<GroupOffsets> take(boolean all, ToIntFunction<String> partitions) {
        if (all) {
            touch(row -> true);
        }
        List<Row> due = List.copyOf(changed);
        changed.clear();
        changedSize = 0;
        List<GroupOffsets> taken = new ArrayList<>();
        for (Row row : due) {
            if (access.unchecked().contains(row.group())) {
                onChanged(row);
                continue;
            }
            int count = partitions.applyAsInt(row.topic());
            Map<Integer, GroupPosition> offsets = new TreeMap<>();
            rows.getOrDefault(row, Map.of()).forEach((partition, write) -> {
                if (partition < count) {
                    offsets.put(partition, write.value());
                }
            });
            taken.add(new GroupOffsets(row.group(), row.topic(), count > 0 && transactional.contains(row), offsets));
        }
        return taken;
    }

    /** The {@link Entries} in memory. While no cut is taken, the changed rows include all that have been deleted. */
    long size() {
        return Math.max(size, changedSize) + pending.size() + access.size();
    }
}
