package io.kagami.mirror.core;

import io.kagami.protocol.MirrorMessages.MissingRecord;

/**
 * A record or a transaction on a replica that {@link VisibilityCheck} follows from one chunk to the next. The client carries it as a
 * {@link MissingRecord} with the complement of the broker id, so that the requests keep their layout.
 *
 * @param offset of the record, or of the transaction's first batch
 * @param hash of the record's key or the transaction's producer id; see {@link #hashOf}
 */
public record Suspect(int broker, Kind kind, long offset, int hash) {
    private static final int KIND_BITS = 3;

    /** The order is part of the encoding. */
    public enum Kind {
        /** A visible record that the source no longer has. */
        RECORD,
        /** A transaction that the replica shows. */
        COMMITTED,
        /** A transaction that the replica hides. */
        ABORTED,
        /** A transaction whose outcome the replica does not know yet. */
        OPEN,
        /** As {@link #OPEN}, but the source has compacted its first batch, so it has ended there. */
        ORPHANED
    }

    static int hashOf(int hashCode) {
        return hashCode << KIND_BITS >>> KIND_BITS;
    }

    public MissingRecord encode() {
        return new MissingRecord(~broker, offset, hash << KIND_BITS | kind.ordinal());
    }

    /** Requires {@link MissingRecord#isSuspect()}. An unknown kind becomes one that is never reported. */
    public static Suspect decode(MissingRecord record) {
        int kind = record.keyHash() & ((1 << KIND_BITS) - 1);
        return new Suspect(
                ~record.broker(),
                kind < Kind.values().length ? Kind.values()[kind] : Kind.OPEN,
                record.offset(),
                record.keyHash() >>> KIND_BITS);
    }
}
