package io.kagami.broker.mirror.core;

import static io.kagami.protocol.ledger.LedgerJson.ENTRY;
import static io.kagami.protocol.ledger.LedgerJson.RECEIPT;

import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import org.apache.kafka.common.Uuid;

/** The key of a record in {@code __mirror_ledger} is the identity of its entry or receipt. */
public final class LedgerKeys {
    private static final int KIND_PART = 3;

    private LedgerKeys() {}

    public static String identity(LedgerEntry entry) {
        return String.join(
                "/",
                ENTRY,
                entry.topicId().toString(),
                Integer.toString(entry.partition()),
                entry.kind().name(),
                entry.firstOffset() + (entry.kind() == LedgerEntry.Kind.DAMAGED ? "-" + entry.lastOffset() : ""),
                entry.mark() + (entry.object() == null ? "" : "/" + entry.object()));
    }

    /** What the entry of an identity is about. */
    public static LedgerEntry.Kind kind(String identity) {
        return LedgerEntry.Kind.valueOf(identity.split("/")[KIND_PART]);
    }

    public static String identity(Receipt receipt) {
        return receiptIdentity(receipt.topicId(), receipt.stopId());
    }

    public static String receiptIdentity(Uuid topicId, long stopId) {
        return String.join("/", RECEIPT, topicId.toString(), Long.toString(stopId));
    }

    /** Whether a key is of a receipt; else it is of an entry. */
    public static boolean isReceipt(String identity) {
        return identity.startsWith(RECEIPT + "/");
    }
}
