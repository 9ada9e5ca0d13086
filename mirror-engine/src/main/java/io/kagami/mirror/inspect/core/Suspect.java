package io.kagami.mirror.inspect.core;

import io.kagami.protocol.MirrorMessages.MissingRecord;
import java.util.Arrays;

/**
 * A record or a transaction on a replica that {@link VisibilityCheck} follows from one chunk to the next. The client carries it as a
 * {@link MissingRecord} with the complement of the broker id, so that the requests keep their layout.
 *
 * @param offset of the record, or of the transaction's first batch
 * @param hash of the record's key or the transaction's producer id; see {@link #hashOf}
 */
public record Suspect(int broker, Kind kind, long offset, int hash) {
    private static final int KIND_BITS = 3;

    public enum Kind {
        /** A visible record that the source no longer has. */
        RECORD(0),
        /** A transaction that the replica shows. */
        COMMITTED(1),
        /** A transaction that the replica hides. */
        ABORTED(2),
        /** A transaction whose outcome the replica does not know yet. */
        OPEN(3),
        /** As {@link #OPEN}, but the source has compacted its first batch, so it has ended there. */
        ORPHANED(4);

        private final int code;

        Kind(int code) {
            this.code = code;
        }
    }

    static int hashOf(int hashCode) {
        return hashCode << KIND_BITS >>> KIND_BITS;
    }

    public MissingRecord encode() {
        return new MissingRecord(~broker, offset, hash << KIND_BITS | kind.code);
    }

    /** Requires {@link MissingRecord#isSuspect()}. An unknown kind becomes one that is never reported. */
    public static Suspect decode(MissingRecord record) {
        int code = record.keyHash() & ((1 << KIND_BITS) - 1);
        return new Suspect(
                ~record.broker(),
                Arrays.stream(Kind.values())
                        .filter(kind -> kind.code == code)
                        .findAny()
                        .orElse(Kind.OPEN),
                record.offset(),
                record.keyHash() >>> KIND_BITS);
    }
}
