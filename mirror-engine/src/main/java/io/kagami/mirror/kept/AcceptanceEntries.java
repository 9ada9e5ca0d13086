package io.kagami.mirror.kept;

import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.kept.core.Rows;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.StatusCode;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The ledger's record of an accept. It is written before anything is removed, and a resumed operation does not repeat it. */
final class AcceptanceEntries {
    private AcceptanceEntries() {}

    /** @param items of one topic name */
    static CompletableFuture<?> write(LossLedger ledger, String mirror, List<Item> items, boolean expired, long nowMs) {
        String who = expired
                ? "kept.retention.ms has passed, so the mirror"
                : "an operator has accepted the change, so Kagami";
        return Tasks.all(Rows.of(items).stream()
                .map(row -> new LedgerEntry(
                        nowMs,
                        mirror,
                        row.topic(),
                        items.get(0).topicId(),
                        -1,
                        LedgerEntry.Kind.ACCEPTED,
                        -1,
                        -1,
                        HexFormat.fromHexDigitsToLong(Printable.digest(row.ids().toString()), 0, 12),
                        row.bytes(),
                        summary(row, who),
                        null,
                        null))
                .map(entry -> ledger.add(entry).toCompletableFuture())
                .toList());
    }

    /** @param uncounted the offsets that were kept, because the preview had not counted them */
    static TopicResult result(String topic, List<Item> items, long uncounted) {
        TopicResult accepted = TopicResults.plus(
                TopicResults.ok(topic),
                Rows.of(items).stream()
                        .map(row -> StatusCode.KEPT_ACCEPTED
                                .of("why", summary(row, "Kagami"))
                                .with("kind", row.cause()))
                        .toList());
        return uncounted == 0
                ? accepted
                : TopicResults.plus(
                        accepted,
                        List.of(StatusCode.KEPT_REMAINS
                                .of("kind", KeptItem.Cause.UNCOUNTED, "records", uncounted)
                                .with("bound", "at most")));
    }

    private static String summary(KeptItem row, String who) {
        return row.cause().text() + " (records: " + row.recordsText() + "); " + who + " "
                + row.cause().effect();
    }
}
