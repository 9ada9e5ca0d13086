package io.kagami.broker.mirror.core;

import io.kagami.protocol.Printable;
import java.util.HexFormat;
import org.apache.kafka.common.Uuid;

/** Derives the IDs of the loss ledger. Acknowledgements store them, so the function must not change. */
public final class LedgerIds {
    private LedgerIds() {}

    /** The first 128 bits of the SHA-256. That of an entry's stored JSON is the entry's ID. */
    public static Uuid hash(String text) {
        String sha = Printable.digest(text);
        return new Uuid(HexFormat.fromHexDigitsToLong(sha, 0, 16), HexFormat.fromHexDigitsToLong(sha, 16, 32));
    }
}
