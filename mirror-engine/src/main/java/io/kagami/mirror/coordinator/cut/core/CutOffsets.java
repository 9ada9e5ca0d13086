package io.kagami.mirror.coordinator.cut.core;

import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.group.GroupRules.There;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.LocalGroups.At;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** The committed offsets of the source's groups as of the cut. Each group's records in {@code __consumer_offsets} count as a log of their own. */
final class CutOffsets {
    record Key(String group, At at) {}

    /**
     * @param value null for a deletion
     * @param logOffset of the record. As in Kafka, the later record wins, whichever is committed first. It is -1 for an offset from OffsetFetch.
     */
    record Write(Key key, There value, long logOffset) {
        static Write of(OffsetRecord offset, long logOffset) {
            return new Write(new Key(offset.group(), offset.at()), offset.value(), logOffset);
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
    private Map<Key, Write> plain = new HashMap<>();
    private long size;

    /** @param stored whether the cut includes an offset */
    CutOffsets(Predicate<Key> stored) {
        this.stored = stored;
    }

    void onFetched(String group, Map<At, There> offsets) {
        onDescribed(group);
        offsets.forEach((at, value) -> apply(new Write(new Key(group, at), value, -1)));
    }

    void onDescribed(String group) {
        fetched.add(group);
        unfetched.remove(group);
    }

    /** The transactional groups that may have offsets of which the cut does not know. */
    Set<String> unfetched() {
        return unfetched;
    }

    void onPlain(Write write) {
        if (stored.test(write.key())) {
            plain.put(write.key(), write);
        }
    }

    /** The plain commits since the last call. */
    Map<Key, Write> takePlain() {
        Map<Key, Write> taken = plain;
        plain = new HashMap<>();
        return taken;
    }

    /** The piece has its COMMIT marker. */
    void onCommitted(TrackedPiece piece) {
        size += piece.offsets().size();
        for (Write write : piece.offsets()) {
            String group = write.key().group();
            markers.computeIfAbsent(group, any -> new TreeSet<>()).add(piece.markerOffset());
            if (stored.test(write.key()) && transactional.add(rowOf(write))) {
                changed.add(rowOf(write));
                if (!fetched.contains(group)) {
                    unfetched.add(group);
                }
            }
        }
    }

    /** The first COMMIT marker of the group that is not kept. Requires that there is one. */
    long end(String group) {
        return markers.get(group).first();
    }

    void keep(TrackedPiece piece) {
        size -= piece.offsets().size();
        for (Write write : piece.offsets()) {
            markers.computeIfPresent(write.key().group(), (group, left) -> {
                left.remove(piece.markerOffset());
                return left.isEmpty() ? null : left;
            });
            apply(write);
        }
    }

    private static Row rowOf(Write write) {
        return new Row(write.key().group(), write.key().at().topic());
    }

    void apply(Write write) {
        if (!stored.test(write.key())) {
            return;
        }
        Row row = rowOf(write);
        Map<Integer, Write> offsets = rows.computeIfAbsent(row, any -> new HashMap<>());
        int partition = write.key().at().partition();
        size -= offsets.size();
        if (!offsets.containsKey(partition) || offsets.get(partition).logOffset() < write.logOffset()) {
            offsets.compute(partition, (any, earlier) -> write.value() == null ? null : write);
            changed.add(row);
        }
        size += offsets.size();
        if (offsets.isEmpty()) {
            rows.remove(row);
            transactional.remove(row);
        }
    }

    /** Whether any offset that was committed in a transaction matches. */
    boolean anyTransactional(Predicate<Write> test) {
        return transactional.stream()
                .flatMap(row -> rows.getOrDefault(row, Map.of()).values().stream())
                .anyMatch(test);
    }

    /** The rows that have changed since the last call, or all. A deleted row has no offsets, and is not transactional. */
    List<GroupOffsets> take(boolean all) {
        if (all) {
            changed.addAll(rows.keySet());
            changed.addAll(transactional);
        }
        List<GroupOffsets> taken = new ArrayList<>();
        for (Row row : changed) {
            Map<Integer, There> offsets = new TreeMap<>();
            rows.getOrDefault(row, Map.of()).forEach((partition, write) -> offsets.put(partition, write.value()));
            taken.add(new GroupOffsets(row.group(), row.topic(), transactional.contains(row), offsets));
        }
        changed.clear();
        return taken;
    }

    /** The entries in memory. */
    long size() {
        return size + plain.size() + fetched.size();
    }
}
