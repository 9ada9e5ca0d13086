package io.kagami.mirror.kept.core;

import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Expiry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Merges items into the rows that operators see, one for each topic and cause. */
public final class Rows {
    private Rows() {}

    /** @param expiresAtMs -1 if it does not expire */
    public static KeptItem of(Item item, Expiry expiry, long expiresAtMs) {
        Amount amount = item.amount();
        return new KeptItem(
                item.topic(),
                item.cause(),
                List.of(item.id()),
                amount.records(),
                amount.exact(),
                amount.bytes(),
                item.undoable(),
                expiry,
                expiresAtMs,
                item.detail(),
                item.obstacle());
    }

    /** For items whose expiry does not matter. */
    public static List<KeptItem> of(List<Item> items) {
        return merge(items.stream().map(item -> of(item, Expiry.NEVER, -1)).toList());
    }

    public static List<KeptItem> merge(List<KeptItem> parts) {
        Map<KeptItem, List<KeptItem>> rows =
                new TreeMap<>(Comparator.comparing(KeptItem::topic).thenComparing(KeptItem::cause));
        parts.forEach(
                part -> rows.computeIfAbsent(part, first -> new ArrayList<>()).add(part));
        return rows.values().stream().map(Rows::sum).toList();
    }

    private static KeptItem sum(List<KeptItem> parts) {
        KeptItem first = parts.get(0);
        Amount amount = parts.stream()
                .map(part -> new Amount(part.records(), part.exact(), part.bytes()))
                .reduce(Amount.NONE, Amount::plus);
        return new KeptItem(
                first.topic(),
                first.cause(),
                parts.stream().flatMap(part -> part.ids().stream()).toList(),
                amount.records(),
                amount.exact(),
                amount.bytes(),
                parts.stream().anyMatch(KeptItem::undoable),
                Collections.min(parts.stream().map(KeptItem::expiry).toList()),
                parts.stream()
                        .mapToLong(KeptItem::expiresAtMs)
                        .filter(atMs -> atMs >= 0)
                        .min()
                        .orElse(-1),
                first.detail(),
                parts.stream()
                        .map(KeptItem::obstacle)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null));
    }
}
