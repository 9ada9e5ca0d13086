package io.kagami.mirror.core.offsets;

import io.kagami.mirror.core.packed.Codec;

/** The source's committed offset of one group and partition when it was last read, and what the sync did with it. */
public record SyncedOffset(long sourceOffset, State state) {
    /** Leaves room for the state in {@link #encode}. A client can commit more, but no log gets this long. */
    private static final long OFFSET_MAX = Long.MAX_VALUE >> 2;

    public static final Codec<SyncedOffset> PACKED =
            new Codec<>((out, value) -> out.number(value.encode()), in -> decode(in.number()));

    /** The codes are stored. */
    public enum State {
        SYNCED(0),
        /** The destination did not have the records yet, and got a lower offset. */
        CLAMPED(1),
        /** The offset changed on the source, and the destination has yet to take it. */
        PENDING(2),
        /** The source no longer has the offset. */
        GONE(3);

        private final int code;

        State(int code) {
            this.code = code;
        }
    }

    public SyncedOffset {
        sourceOffset = Math.min(sourceOffset, OFFSET_MAX);
    }

    public SyncedOffset with(State next) {
        return new SyncedOffset(sourceOffset, next);
    }

    /** The offset itself if it is SYNCED; otherwise a negative number, the complement of {@code offset * 4 + state}. */
    public long encode() {
        return state == State.SYNCED ? sourceOffset : ~((sourceOffset << 2) | state.code);
    }

    public static SyncedOffset decode(long stored) {
        return stored >= 0
                ? new SyncedOffset(stored, State.SYNCED)
                : new SyncedOffset(~stored >> 2, State.values()[(int) (~stored & 3)]);
    }
}
