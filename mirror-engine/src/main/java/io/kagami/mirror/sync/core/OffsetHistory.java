package io.kagami.mirror.sync.core;

import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.Fields;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;

/**
 * The values that one committed offset had on the source in the kept rounds.
 *
 * @param entries not empty; their rounds ascend, and so do their offsets, which only a share group can repeat
 */
public record OffsetHistory(List<Entry> entries) {
    /** @param round the first whose end offsets were read after the value */
    public record Entry(long round, GroupPosition value) {}

    public static final Codec<OffsetHistory> PACKED = new Codec<>(
            (out, history) -> history.entries.forEach(
                    entry -> GroupPosition.PACKED.write(out.number(entry.round()), entry.value())),
            OffsetHistory::read);

    private static OffsetHistory read(Fields in) {
        List<Entry> entries = new ArrayList<>(2);
        while (in.hasMore()) {
            entries.add(new Entry(in.number(), GroupPosition.PACKED.read(in)));
        }
        return new OffsetHistory(entries);
    }

    public static OffsetHistory of(long round, GroupPosition value) {
        return new OffsetHistory(List.of(new Entry(round, value)));
    }

    public long latestOffset() {
        return entries.get(entries.size() - 1).value().offset();
    }

    /** The metadata counts only for a share group, whose acknowledgements it has. */
    public boolean endsWith(GroupPosition value) {
        return latestOffset() == value.offset()
                && (!value.isShare()
                        || value.metadata()
                                .equals(entries.get(entries.size() - 1).value().metadata()));
    }

    /** Empty if the offset was first read after that round. */
    public Optional<GroupPosition> at(long round) {
        return entries.stream()
                .filter(entry -> entry.round() <= round)
                .reduce((earlier, later) -> later)
                .map(Entry::value);
    }

    /** The value in that round, or else the oldest that is known. */
    public GroupPosition nearest(long round) {
        return at(round).orElse(entries.get(0).value());
    }

    /** Without the values of later rounds, except for the oldest that is known. */
    public OffsetHistory upTo(long round) {
        long count = entries.stream().filter(entry -> entry.round() <= round).count();
        return new OffsetHistory(List.copyOf(entries.subList(0, (int) Math.max(1, count))));
    }

    /**
     * A lower value is a reset on the source. It replaces the higher ones of earlier rounds, because the group must process those records again.
     *
     * @param kept the earlier rounds whose values are still needed
     */
    public OffsetHistory with(long round, GroupPosition value, NavigableSet<Long> kept) {
        List<Entry> all = new ArrayList<>();
        long from = round;
        for (Entry entry : entries) {
            if (entry.value().offset() < value.offset()
                    || (entry.value().offset() == value.offset() && value.isShare())) {
                all.add(entry);
            } else {
                from = Math.min(from, entry.round());
            }
        }
        all.add(new Entry(from, value));
        List<Entry> needed = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            boolean nearest = i == 0 && kept.lower(all.get(0).round()) != null;
            if (nearest
                    || i == all.size() - 1
                    || !kept.subSet(all.get(i).round(), all.get(i + 1).round()).isEmpty()) {
                needed.add(all.get(i));
            }
        }
        return new OffsetHistory(List.copyOf(needed));
    }
}
