package io.kagami.cli.ledger;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Table;
import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.StatusCode;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Ledger entries and receipts as tables. Members that are missing show as unknown. */
public final class LedgerRows {
    private LedgerRows() {}

    public static Table entries(Collection<Map<String, Object>> entries) {
        Table table = new Table(
                "TIME",
                "MIRROR",
                "TOPIC",
                "PARTITION",
                "KIND",
                "FIRST",
                "LAST",
                "BYTES",
                "ACTION",
                "SALVAGED",
                "BROKER");
        for (Map<String, Object> entry : entries) {
            Map<?, ?> salvaged = entry.get("salvaged") instanceof Map<?, ?> file ? file : null;
            table.row(
                    time(entry.get("timeMs")),
                    name(entry.get("mirror")),
                    name(entry.get("topic")),
                    "".equals(entry.get("topic")) ? "-" : text(entry.get("partition")),
                    text(entry.get("kind")),
                    number(entry.get("firstOffset")),
                    last(entry),
                    number(entry.get("bytes")),
                    text(entry.get("action")) + (entry.containsKey(Ledger.ACKNOWLEDGED) ? " (acknowledged)" : ""),
                    salvaged == null ? "-" : text(salvaged.get("path")),
                    salvaged == null ? "-" : text(salvaged.get("broker")));
        }
        return table;
    }

    /** An entry about the cluster has no mirror and no topic. */
    private static String name(Object value) {
        return "".equals(value) ? "-" : text(value);
    }

    /** Some entries name a place, not a range. */
    private static String last(Map<String, Object> entry) {
        boolean none = entry.get("firstOffset") instanceof Number first
                && entry.get("lastOffset") instanceof Number last
                && last.longValue() < first.longValue();
        return none ? "-" : number(entry.get("lastOffset"));
    }

    /** One line for each partition. */
    public static Table receipts(Collection<Map<String, Object>> receipts) {
        Table table = new Table(
                "STOPPED",
                "MIRROR",
                "TOPIC",
                "PARTITION",
                "MIRRORED-TO",
                "END-OFFSET",
                "SOURCE-END",
                "RECORDS-BEHIND",
                "BYTES-BEHIND",
                "SECONDS-BEHIND",
                "ABORTED",
                "REMARK");
        for (Map<String, Object> receipt : receipts) {
            for (Map<?, ?> partition : objects(receipt.get("partitions"))) {
                table.row(
                        time(receipt.get("stoppedAtMs")),
                        text(receipt.get("mirror")),
                        text(receipt.get("topic")),
                        text(partition.get("partition")),
                        number(partition.get("lastMirroredOffset")),
                        number(partition.get("endOffset")),
                        number(partition.get("sourceEndOffset")),
                        atLeast(partition, "recordsBehind"),
                        atLeast(partition, "bytesBehind"),
                        seconds(partition.get("msBehind")),
                        objects(partition.get("aborted")).size(),
                        remark(partition));
            }
        }
        return table;
    }

    /** As {@link #receipts}, but narrow enough for a terminal. */
    static Table offsets(Collection<Map<String, Object>> receipts) {
        Table table = new Table("PARTITION", "MIRRORED-TO", "END-OFFSET", "SOURCE-END", "BEHIND", "ABORTED");
        for (Map<String, Object> receipt : receipts) {
            for (Map<?, ?> partition : objects(receipt.get("partitions"))) {
                table.row(
                        text(receipt.get("topic")) + "-" + text(partition.get("partition")),
                        number(partition.get("lastMirroredOffset")),
                        number(partition.get("endOffset")),
                        number(partition.get("sourceEndOffset")),
                        atLeast(partition, "recordsBehind"),
                        objects(partition.get("aborted")).size());
            }
        }
        return table;
    }

    /** @param cut the key of that name in a receipt */
    static String cut(Map<?, ?> cut) {
        return StatusCode.CUT_REACHED
                        .of(LossText.durationRoundedUp((Long) cut.get("ageMs")))
                        .text()
                + (Boolean.TRUE.equals(cut.get("counted"))
                        ? "; " + StatusCode.CUT_COUNTED.of().text()
                        : "");
    }

    /** The age of the consistent cut, or else of the group offsets. Empty if the mirror synced no groups, or an earlier release wrote the receipt. */
    public static Optional<String> offsetsAge(Map<String, Object> receipt) {
        if (receipt.get("cut") instanceof Map<?, ?> cut) {
            return Optional.of(text(receipt.get("topic")) + ": " + cut(cut));
        }
        return Optional.ofNullable((Long) receipt.get("offsetsAgeMs"))
                .map(ageMs -> text(receipt.get("topic"))
                        + (ageMs < 0
                                ? ": the age of the group offsets is unknown"
                                : ": group offsets were up to " + seconds(ageMs) + " s old"));
    }

    /** Of a source that was gone nobody knows what it got in the end. */
    private static String atLeast(Map<?, ?> partition, String figure) {
        String known = number(partition.get(figure));
        return silent(partition) && !known.equals(Numbers.UNKNOWN) ? known + "+" : known;
    }

    private static boolean silent(Map<?, ?> partition) {
        return Boolean.TRUE.equals(partition.get("sourceSilent"));
    }

    private static String remark(Map<?, ?> partition) {
        List<String> remarks = new ArrayList<>();
        if (silent(partition)) {
            remarks.add("source unreachable: SOURCE-END was measured " + seconds(partition.get("sourceEndAgeMs"))
                    + " s before failover; any later records are missing and not counted");
        }
        if (partition.get("leftOut") instanceof Map<?, ?> range && range.get("endOffset") instanceof Long end) {
            remarks.add("the start position left out offsets " + number(range.get("startOffset")) + " to " + (end - 1));
        }
        if (partition.get("remark") != null) {
            remarks.add(text(partition.get("remark")));
        }
        return remarks.isEmpty() ? "-" : String.join("; ", remarks);
    }

    static List<Map<?, ?>> objects(Object list) {
        List<Map<?, ?>> objects = new ArrayList<>();
        if (list instanceof List<?> values) {
            for (Object value : values) {
                if (value instanceof Map<?, ?> map) {
                    objects.add(map);
                }
            }
        }
        return objects;
    }

    static String time(Object ms) {
        return ms instanceof Long value && value >= 0
                ? Instant.ofEpochMilli(value).truncatedTo(ChronoUnit.SECONDS).toString()
                : Numbers.UNKNOWN;
    }

    private static String number(Object value) {
        return value instanceof Long number ? Numbers.plain(number) : Numbers.UNKNOWN;
    }

    private static String seconds(Object ms) {
        return ms instanceof Long value && value >= 0
                ? String.format(java.util.Locale.ROOT, "%.1f", value / 1000.0)
                : Numbers.UNKNOWN;
    }

    private static String text(Object value) {
        return value == null ? Numbers.UNKNOWN : value.toString();
    }
}
