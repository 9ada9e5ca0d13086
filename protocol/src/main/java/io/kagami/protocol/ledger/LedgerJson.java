package io.kagami.protocol.ledger;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import io.kagami.protocol.ledger.Receipt.GroupReceipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.Consequence;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * The values of {@code __mirror_ledger}: one JSON object of version 1, whose {@code "type"} is entry or receipt. A broker reads only what it knows in full. A
 * client also gets the records of other releases, so for it a missing number is -1 and an unknown name is null.
 *
 * <p>The components of {@link Receipt} and {@link Salvaged} are the stored keys. The readers below spell them out, because they say what each release may lack.
 */
public final class LedgerJson {
    private static final long VERSION = 1;

    public static final String ENTRY = "entry";
    public static final String RECEIPT = "receipt";

    private record Stored(long version, String type, @Inline Record content) {}

    /** An entry's ID is a hash of its text, so the order of the keys must not change. */
    private record StoredEntry(
            long timeMs,
            String mirror,
            String topic,
            Uuid topicId,
            int partition,
            String kind,
            long firstOffset,
            long lastOffset,
            long mark,
            long bytes,
            String action,
            Salvaged salvaged,
            @IfSet String object,
            @IfSet List<StoredGroup> groups) {}

    private record StoredGroup(String group, long offset) {}

    private LedgerJson() {}

    public static String write(LedgerEntry entry) {
        return write(entry, entry.kind().name());
    }

    /** @param kind also that of an incident of the cluster, which no {@link LedgerEntry.Kind} names */
    public static String write(LedgerEntry entry, String kind) {
        return JsonText.write(new Stored(
                VERSION,
                ENTRY,
                new StoredEntry(
                        entry.timeMs(),
                        entry.mirror(),
                        entry.topic(),
                        entry.topicId(),
                        entry.partition(),
                        kind,
                        entry.firstOffset(),
                        entry.lastOffset(),
                        entry.mark(),
                        entry.bytes(),
                        entry.action(),
                        entry.salvaged(),
                        entry.object(),
                        entry.groups().entrySet().stream()
                                .map(group -> new StoredGroup(group.getKey(), group.getValue()))
                                .toList())));
    }

    public static String write(Receipt receipt) {
        return JsonText.write(new Stored(VERSION, RECEIPT, receipt));
    }

    /** @throws IllegalStateException when the text is no entry that this program knows */
    public static LedgerEntry readEntry(String text) {
        return read(text, ENTRY, LedgerJson::entry);
    }

    /** For a client. */
    public static LedgerEntry entry(Map<?, ?> json) {
        return entry(new Fields(json, true));
    }

    private static LedgerEntry entry(Fields in) {
        return new LedgerEntry(
                in.number("timeMs"),
                in.text("mirror"),
                in.text("topic"),
                in.named("topicId", Uuid::fromString),
                in.integer("partition"),
                in.named("kind", LedgerEntry.Kind::valueOf),
                in.number("firstOffset"),
                in.number("lastOffset"),
                in.number("mark"),
                in.number("bytes"),
                in.text("action"),
                in.has("salvaged")
                        ? in.object(
                                "salvaged",
                                s -> new Salvaged(
                                        s.integer("broker"), s.text("path"), s.text("sha256"), s.number("bytes")))
                        : null,
                in.has("object") ? in.text("object") : null,
                in.has("groups")
                        ? in.list("groups", group -> Map.entry(group.text("group"), group.number("offset"))).stream()
                                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue))
                        : Map.of());
    }

    /** @throws IllegalStateException when the text is no receipt that this program knows */
    public static Receipt readReceipt(String text) {
        return read(text, RECEIPT, LedgerJson::receipt);
    }

    /** For a client. */
    public static Receipt receipt(Map<?, ?> json) {
        return receipt(new Fields(json, true));
    }

    private static Receipt receipt(Fields in) {
        return new Receipt(
                in.text("mirror"),
                in.text("topic"),
                in.named("topicId", Uuid::fromString),
                in.number("stopId"),
                in.text("sourceClusterId"),
                in.number("stoppedAtMs"),
                in.flag("drained"),
                in.flag("forced"),
                in.list("partitions", LedgerJson::readPartition),
                in.list(
                        "groups",
                        g -> new GroupReceipt(
                                g.text("group"),
                                g.integer("partition"),
                                g.number("offset"),
                                g.number("ageMs"),
                                g.has("difference") ? g.named("difference", GroupDifference::valueOf) : null)),
                in.texts("differences"),
                in.has("groupsOmitted") ? in.integer("groupsOmitted") : 0,
                in.has("offsetsAgeMs") ? in.number("offsetsAgeMs") : null,
                in.flagIfPresent("handover"),
                in.has("cut")
                        ? in.object("cut", cut -> new Receipt.Cut(cut.number("ageMs"), cut.flag("counted")))
                        : null,
                in.flagIfPresent("cutMissed"),
                in.texts("maySkip"),
                in.has("differenceCodes")
                        ? in.list(
                                "differenceCodes",
                                each -> new Receipt.Difference(
                                        each.text("code"), Consequence.named(each.text("consequence"))))
                        : List.of());
    }

    private static PartitionReceipt readPartition(Fields in) {
        return new PartitionReceipt(
                in.integer("partition"),
                in.integer("lastMirroredEpoch"),
                in.number("lastMirroredOffset"),
                in.number("lastMirroredTimestampMs"),
                in.number("endOffset"),
                in.number("sourceEndOffset"),
                in.number("sourceEndAgeMs"),
                in.number("recordsBehind"),
                in.number("bytesBehind"),
                in.number("msBehind"),
                in.flagIfPresent("sourceSilent"),
                in.list(
                        "aborted",
                        t -> new AbortedTransaction(
                                t.number("producerId"), t.integer("producerEpoch"), t.number("firstOffset"))),
                in.text("remark"),
                in.has("leftOut")
                        ? in.object(
                                "leftOut", range -> LeftOut.of(range.number("startOffset"), range.number("endOffset")))
                        : LeftOut.NONE,
                in.has("offsetGap")
                        ? in.object(
                                "offsetGap",
                                gap -> new Receipt.Gap(
                                        gap.number("startOffset"), gap.number("endOffset"), gap.flag("estimated")))
                        : null,
                in.has("truncated")
                        ? in.object(
                                "truncated",
                                range -> new Receipt.Truncated(range.number("offsets"), range.flag("salvaged")))
                        : null);
    }

    private static <T> T read(String text, String type, Function<Fields, T> how) {
        try {
            Fields in = new Fields((Map<?, ?>) JsonText.read(text), false);
            if (in.number("version") != VERSION || !type.equals(in.text("type"))) {
                throw new IllegalStateException("a ledger record has version " + in.number("version") + " and type "
                        + in.text("type") + "; expected version " + VERSION + " and type " + type);
            }
            return how.apply(in);
        } catch (IllegalArgumentException | ClassCastException | NullPointerException e) {
            throw new IllegalStateException("a ledger record cannot be read: " + e.getMessage(), e);
        }
    }

    /** The members of an object; one that is missing is null. */
    private record Fields(Map<?, ?> map, boolean lenient) {
        boolean has(String name) {
            return map.get(name) != null;
        }

        String text(String name) {
            return (String) map.get(name);
        }

        long number(String name) {
            return lenient && !has(name) ? -1 : (Long) map.get(name);
        }

        int integer(String name) {
            return Math.toIntExact(number(name));
        }

        boolean flag(String name) {
            return (!lenient || has(name)) && (Boolean) map.get(name);
        }

        boolean flagIfPresent(String name) {
            return has(name) && flag(name);
        }

        <T> T named(String name, Function<String, T> parser) {
            try {
                return lenient && !has(name) ? null : parser.apply(text(name));
            } catch (IllegalArgumentException unknown) {
                if (lenient) {
                    return null;
                }
                throw unknown;
            }
        }

        /** Empty if the field is absent. */
        List<String> texts(String name) {
            return has(name)
                    ? ((List<?>) map.get(name)).stream().map(String.class::cast).toList()
                    : List.of();
        }

        <T> T object(String name, Function<Fields, T> how) {
            return how.apply(new Fields((Map<?, ?>) map.get(name), lenient));
        }

        <T> List<T> list(String name, Function<Fields, T> how) {
            return lenient && !has(name)
                    ? List.of()
                    : ((List<?>) map.get(name))
                            .stream()
                                    .map(each -> how.apply(new Fields((Map<?, ?>) each, lenient)))
                                    .toList();
        }
    }
}
