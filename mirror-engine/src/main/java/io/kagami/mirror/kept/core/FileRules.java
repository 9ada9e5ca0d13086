package io.kagami.mirror.kept.core;

import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.KeptItem.Cause;

/** What the ledger entry of a salvage file says about it. */
public final class FileRules {
    private FileRules() {}

    public static Cause causeOf(Kind kind) {
        return switch (kind) {
            case UNREAD_DELETED -> Cause.UNREAD_DELETED;
            case RETENTION_GAP -> Cause.BEFORE_GAP;
            case TRUNCATED, SOURCE_RECREATED -> Cause.SOURCE_TRUNCATED;
            case FAILBACK_CUT, BEYOND_CUT -> Cause.DISCARDED;
            case UNDONE -> Cause.UNDONE;
            case TAIL_SALVAGED, TAIL_BACKUP, TARGET_SALVAGED -> Cause.TAIL;
            case QUARANTINED, DAMAGED, COPY_SUSPECT, COPY_DIFFERS, REPLICA_DIFFERS -> Cause.DAMAGE;
            case COMPACTION_GAP, GROUP_REWOUND, CUT_CALLED_OFF, REPAIRED, ACCEPTED -> Cause.UNRECORDED;
        };
    }

    /** The entry of a tail is acknowledged once the tail has been appended. A file of unknown origin could have damaged records. */
    public static boolean mayExpire(Cause cause, boolean acknowledged) {
        return cause == Cause.TAIL
                ? acknowledged
                : cause != Cause.DAMAGE && cause != Cause.UNRECORDED && cause != Cause.FILE_LOST;
    }

    /** Whether an operator expects the file for an undo or after one, and must therefore learn of its loss. */
    public static boolean isOnlyCopy(Kind kind) {
        return kind == Kind.UNREAD_DELETED || kind == Kind.UNDONE;
    }
}
