package io.kagami.protocol.status;

import io.kagami.protocol.Layout;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.platform.Platform;
import java.util.HexFormat;

/**
 * The state of a start, stop, drain, restore, push, handover, undo or accept.
 *
 * @param done the topics that have completed the current state; at the end, those that have succeeded
 * @param idleMs since the last progress
 * @param result null until the operation has ended, and in a listing
 * @param waitingFor what a failover, a drain or a handover waits for, or null
 */
public record MirrorOperation(
        String id,
        Kind kind,
        long createdAtMs,
        State state,
        int done,
        int total,
        long idleMs,
        @Layout.Nullable MirrorResponse result,
        @Layout.Tag(0) Notice waitingFor) {
    /** A coordinator fails an operation that has made no progress for this long. */
    public static final long IDLE_MS_MAX = 120_000;

    public enum Kind {
        START,
        STOP,
        DRAIN,
        RESTORE,
        PUSH,
        HANDOVER,
        UNDO,
        ACCEPT,
        UNKNOWN
    }

    public enum State {
        /** Selects the topics, and checks that they can be changed. */
        CHECKING,
        /** Creates the topics, or makes existing ones read-only. */
        STARTING,
        /** Waits until all records are mirrored and the source is idle. */
        DRAINING,
        /** Compares the last batches, and syncs group offsets and configs. */
        SYNCING,
        /** Waits until the partitions are writable and the receipts are written. */
        STOPPING,
        /** Waits until the topics have caught up, and their configs and group offsets are reset. */
        RESTORING,
        /** Salvages, creates and configures the topics on the target of a push. */
        PREPARING,
        /** Compares the pushed records while the topics are still writable. */
        COMPARING,
        /** The topics are read-only: pushes and compares the rest, commits the group offsets and restores the configs. */
        HANDING_OVER,
        /** Runs the steps of an undo, which {@code waitingFor} names. */
        UNDOING,
        /** Removes the kept records. */
        ACCEPTING,
        SUCCEEDED,
        /** For at least one topic. */
        FAILED,
        UNKNOWN;

        public boolean isFinal() {
            return this == SUCCEEDED || this == FAILED;
        }

        /** The transitions within the term of one coordinator. Its successor begins with CHECKING again. */
        public boolean leadsTo(State next) {
            return !isFinal()
                    && (next == this
                            || switch (next) {
                                case STARTING, PREPARING, COMPARING, UNDOING, ACCEPTING -> this == CHECKING;
                                case HANDING_OVER -> this == CHECKING || this == COMPARING;
                                case DRAINING -> this == CHECKING || this == SYNCING;
                                case SYNCING -> this == DRAINING;
                                case STOPPING -> this == CHECKING || this == DRAINING || this == SYNCING;
                                case RESTORING -> this == STARTING;
                                case SUCCEEDED, FAILED -> true;
                                case CHECKING, UNKNOWN -> false;
                            });
        }
    }

    public static String newId() {
        return HexFormat.of().toHexDigits(Platform.current().newRandom().nextLong());
    }

    public MirrorOperation withResult(MirrorResponse other) {
        return new MirrorOperation(id, kind, createdAtMs, state, done, total, idleMs, other, waitingFor);
    }
}
