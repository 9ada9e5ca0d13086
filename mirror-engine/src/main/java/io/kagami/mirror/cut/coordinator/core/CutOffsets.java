package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.CutEntries;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.GroupRows;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.GroupPartition;
import io.kagami.mirror.core.packed.GroupTopic;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/** The committed offsets of the source's groups as of the cut. Each group's records in {@code __consumer_offsets} count as a log of their own. */
final class CutOffsets {

    /**
     * @param value null for a deletion
     * @param logOffset of the record. As in Kafka, the later record wins, whichever is committed first. It is -1 for an offset from OffsetFetch.
     */
    record Write(GroupPartition key, GroupPosition value, long logOffset) {
        static Write of(OffsetRecord offset, long logOffset) {
            return new Write(new GroupPartition(offset.group(), offset.at()), offset.value(), logOffset);
        }

        /** See {@link Entries}. */
        long size() {
            return CutEntries.of(key.group()) + (value == null ? 0 : CutEntries.of(value.metadata()) - 1);
        }
    }

    private final Predicate<GroupPartition> stored;
    private final Writes rows = new Writes();
    private final Set<GroupTopic> transactional = new HashSet<>();
    private final OffsetMap<GroupTopic, String, Boolean> changed = GroupTopic.newMap(Codec.MEMBER);
    /** By group, the COMMIT markers of its pieces that are not kept. */
    private final Map<String, TreeSet<Long>> markers = new HashMap<>();
    /** The groups whose earlier offsets OffsetFetch has returned. It omits a group that the principal may not describe. */
    private final Set<String> fetched = new HashSet<>();

    private final Set<String> unfetched = new TreeSet<>();
    /**
     * The offsets that OffsetFetch has withheld. A coordinator applies a commit some time after its marker, so the offset that it would have returned
     * could be older than the records that precede the tail.
     */
    private final Set<GroupPartition> pending = new HashSet<>();

    private final GroupAccess access = new GroupAccess();
    private Writes plain = new Writes();
    /** The {@link Entries} of the undecided pieces and the fetched groups. */
    private long size;

    /** @param stored whether the cut includes an offset */
    CutOffsets(Predicate<GroupPartition> stored) {
        this.stored = stored;
    }

    static long sizeOf(Collection<Write> writes) {
        long sum = 0;
        for (Write write : writes) {
            sum += write.size();
        }
        return sum;
    }

    void onFetched(String group, Map<PartitionName, GroupPosition> offsets, Set<PartitionName> withheld) {
        onVisible(group);
        offsets.forEach((at, value) -> apply(new Write(new GroupPartition(group, at), value, -1)));
        withheld.stream()
                .map(at -> new GroupPartition(group, at))
                .filter(stored)
                .forEach(pending::add);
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
        List<GroupPartition> settled = pending.stream()
                .filter(key -> key.group().equals(group) && !withheld.contains(key.at()))
                .toList();
        settled.forEach(key -> apply(new Write(key, offsets.get(key.at()), -1)));
        return settled.stream().map(GroupPartition::at).toList();
    }

    /** Offsets that may have been hidden before. They count as plain commits, where the tail has shown none. */
    void onFound(String group, Map<PartitionName, GroupPosition> offsets) {
        offsets.forEach((at, value) -> {
            if (plain.get(new GroupPartition(group, at)) == null) {
                onPlain(new Write(new GroupPartition(group, at), value, -1));
            }
        });
    }

    GroupAccess access() {
        return access;
    }

    void onHidden(Set<String> groups) {
        groups.forEach(group -> access.onChecked(group, false));
        remove(topic -> true, groups::contains);
    }

    void removeTopic(String topic) {
        remove(topic::equals, group -> true);
    }

    private void remove(Predicate<String> topics, Predicate<String> groups) {
        touch(topics, groups);
        forEach(topics, groups, write -> rows.remove(write.key()));
        transactional.removeIf(row -> topics.test(row.topic()) && groups.test(row.group()));
    }

    /** The cut has gained or lost partitions of these topics. */
    void onScopeChanged(Set<String> topics) {
        touch(topics::contains, group -> true);
    }

    private void touch(Predicate<String> topics, Predicate<String> groups) {
        forEach(topics, groups, write -> onChanged(rowOf(write)));
        transactional.stream()
                .filter(row -> topics.test(row.topic()) && groups.test(row.group()))
                .forEach(this::onChanged);
    }

    private void forEach(Predicate<String> topics, Predicate<String> groups, Consumer<Write> action) {
        rows.topics().stream()
                .filter(topics)
                .flatMap(rows::ofTopic)
                .filter(write -> groups.test(write.key().group()))
                .forEach(action);
    }

    void dropPending(String topic) {
        pending.removeIf(key -> key.at().topic().equals(topic));
    }

    /** Whether the cut knows all earlier offsets in these partitions. */
    boolean isComplete(Predicate<PartitionName> partitions) {
        return unfetched.isEmpty() && pending.stream().map(GroupPartition::at).noneMatch(partitions);
    }

    /** Whether an unfinished commit withholds an offset in the topic. */
    boolean isPending(String topic) {
        return pending.stream().anyMatch(key -> key.at().topic().equals(topic));
    }

    /** 0 if the group has none. */
    long offset(GroupPartition key) {
        Write kept = rows.get(key);
        return kept == null ? 0 : kept.value().offset();
    }

    private void onVisible(String group) {
        size += fetched.add(group) ? CutEntries.of(group) : 0;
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
            plain.put(write);
        }
    }

    /** The plain commits since the last call. */
    Writes takePlain() {
        Writes taken = plain;
        plain = new Writes();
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

    private void onChanged(GroupTopic row) {
        changed.put(row, true);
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

    private static GroupTopic rowOf(Write write) {
        return new GroupTopic(write.key().group(), write.key().at().topic());
    }

    private void apply(Write write) {
        if (!stored.test(write.key())) {
            return;
        }
        GroupTopic row = rowOf(write);
        Write earlier = rows.get(write.key());
        pending.remove(write.key());
        // The offsets of share groups have no place in the log, and arrive in order.
        boolean newShareOffset = write.value() != null
                && write.value().isShare()
                && earlier != null
                && !write.value().equals(earlier.value());
        if (earlier == null || earlier.logOffset() < write.logOffset() || newShareOffset) {
            if (write.value() == null) {
                rows.remove(write.key());
            } else {
                rows.put(write);
            }
            onChanged(row);
        }
        if (write.value() == null && !rows.has(row)) {
            transactional.remove(row);
            access.forget(row.group());
        }
    }

    /** Whether any offset that was committed in a transaction matches. */
    boolean anyTransactional(Predicate<Write> test) {
        return transactional.stream().flatMap(rows::of).anyMatch(test);
    }

    /**
     * The rows that have changed since the last call, or all. A deleted row has no offsets, and is not transactional.
     *
     * @param partitions the number that the cut has of a topic
     */
    GroupRows take(boolean all, ToIntFunction<String> partitions) {
        if (all) {
            touch(topic -> true, group -> true);
        }
        GroupRows taken = new GroupRows();
        Set<GroupTopic> withheld = GroupTopic.newSet();
        for (GroupTopic row : changed.keySet()) {
            if (access.unchecked().contains(row.group())) {
                withheld.add(row);
                continue;
            }
            int count = partitions.applyAsInt(row.topic());
            Map<Integer, GroupPosition> offsets = new TreeMap<>();
            rows.of(row)
                    .filter(write -> write.key().at().partition() < count)
                    .forEach(write -> offsets.put(write.key().at().partition(), write.value()));
            taken.add(new GroupOffsets(row.group(), row.topic(), count > 0 && transactional.contains(row), offsets));
        }
        changed.clear();
        withheld.forEach(this::onChanged);
        return taken;
    }

    /**
     * The {@link Entries} in memory. While no cut is taken, the changed rows include all that have been deleted. The stored cut has two more copies of
     * the metadata; the mirror's coordinator counts the rest of those copies with the synced offsets.
     */
    long size() {
        long bytes = rows.bytes() + 2 * rows.metadataCharacters() + plain.bytes() + changed.bytes();
        return size + CutEntries.ofBytes(bytes) + transactional.size() + pending.size() + access.size();
    }
}
