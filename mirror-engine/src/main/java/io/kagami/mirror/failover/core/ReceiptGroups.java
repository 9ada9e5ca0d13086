package io.kagami.mirror.failover.core;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.Receipt.GroupReceipt;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The group offsets that fit in a receipt, with shortened group IDs.
 *
 * @param rows by partition and group
 * @param omitted the number of rows that did not fit
 * @param bytes an upper bound of the rows' size as JSON
 */
public record ReceiptGroups(List<GroupReceipt> rows, int omitted, int bytes) {
    public static final int BYTES_MAX = 4 << 20;

    /** The most that a row's JSON takes without the group ID. */
    private static final int ROW_BYTES = 136;

    private static final Comparator<GroupReceipt> BY_PARTITION =
            Comparator.comparingInt(GroupReceipt::partition).thenComparing(GroupReceipt::group);

    private static final Comparator<GroupReceipt> BY_IMPORTANCE = Comparator.comparingInt(ReceiptGroups::rank)
            .thenComparing(GroupReceipt::group)
            .thenComparingInt(GroupReceipt::partition);

    private record Name(String text, int bytes) {
        static Name of(String group) {
            String text = Printable.shorten(group);
            return new Name(text, JsonText.write(text).length());
        }
    }

    /** Keeps unexpected differences first, then the other differences, then the offsets that equal the source's. */
    public static ReceiptGroups of(List<GroupReceipt> all) {
        Map<String, Name> names = new HashMap<>();
        List<GroupReceipt> rows = new ArrayList<>();
        int bytes = 0;
        for (GroupReceipt row : all.stream().sorted(BY_IMPORTANCE).toList()) {
            Name name = names.computeIfAbsent(row.group(), Name::of);
            if (bytes + ROW_BYTES + name.bytes() > BYTES_MAX) {
                break;
            }
            bytes += ROW_BYTES + name.bytes();
            rows.add(new GroupReceipt(name.text(), row.partition(), row.offset(), row.ageMs(), row.difference()));
        }
        rows.sort(BY_PARTITION);
        return new ReceiptGroups(List.copyOf(rows), all.size() - rows.size(), bytes);
    }

    private static int rank(GroupReceipt row) {
        if (row.difference() == null) {
            return 2;
        }
        return row.difference().isExpected() ? 1 : 0;
    }
}
