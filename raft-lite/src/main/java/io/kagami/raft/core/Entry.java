package io.kagami.raft.core;

import java.util.List;

/** One entry of the log; (index, term) names it for ever. The bytes are shared, never changed. */
public final class Entry {
    /** Who an entry is for. */
    public enum Kind {
        /** First entry of a leader's term; the machine never sees it. */
        NO_OP(0),
        /** Bytes for the replicated machine, as stores of version 1 hold them. */
        COMMAND(1),
        /** A {@link Proposal}. */
        PROPOSAL(2),
        /** A {@link MembershipChange}. */
        MEMBERSHIP(3);

        private final byte value;

        Kind(int value) {
            this.value = (byte) value;
        }

        /** As written to disk. */
        public byte value() {
            return value;
        }

        public static Kind of(byte value) {
            for (Kind kind : values()) {
                if (kind.value == value) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("no kind of entry has the value " + value);
        }
    }

    /** Encoded size of an entry without its data. */
    public static final int HEADER_BYTES = 21;

    private final long index;
    private final long term;
    private final Kind kind;
    private final byte[] data;

    /** The array is owned by the entry from now on. */
    public Entry(long index, long term, Kind kind, byte[] data) {
        this.index = index;
        this.term = term;
        this.kind = kind;
        this.data = data;
    }

    /** Reads consecutive entries and checks that each can be applied. */
    public static List<Entry> readAll(Decoder in) {
        List<Entry> entries = in.list(Entry::read);
        for (int i = 1; i < entries.size(); i++) {
            Entry before = entries.get(i - 1);
            Entry entry = entries.get(i);
            Decoder.require(entry.index == before.index + 1 && entry.term >= before.term, "entries are out of order");
        }
        return entries;
    }

    private static Entry read(Decoder in) {
        Entry entry = new Entry(in.natural(), in.term(), in.oneOf(Kind.values()), in.bytes());
        if (entry.kind == Kind.PROPOSAL) {
            Decoder.require(entry.data.length >= Proposal.HEADER_BYTES, "a proposal is too short");
        } else if (entry.kind == Kind.MEMBERSHIP) {
            MembershipChange.of(entry);
        }
        return entry;
    }

    public void write(Encoder out) {
        out.int64(index).int64(term).int8(kind.value).bytes(data);
    }

    /** From 1 on. */
    public long index() {
        return index;
    }

    public long term() {
        return term;
    }

    public Kind kind() {
        return kind;
    }

    /** Not a copy: read only. */
    public byte[] data() {
        return data;
    }

    public int sizeInBytes() {
        return data.length;
    }

    @Override
    public String toString() {
        return kind + " " + index + "@" + term + " (" + data.length + " bytes)";
    }
}
