package io.kagami.mirror.core.copy;

import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.Comparator;
import java.util.List;

/** What the ledger entries of saved records say about them. */
public final class FileRules {
    private FileRules() {}

    /** Several entries can name the same records. */
    public static Cause causeOf(List<Kind> kinds) {
        return kinds.stream()
                .map(FileRules::causeOf)
                .max(Comparator.naturalOrder())
                .orElse(Cause.UNRECORDED);
    }

    private static Cause causeOf(Kind kind) {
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
                : cause != Cause.DAMAGE && cause != Cause.UNRECORDED && cause != Cause.HANDOVER;
    }
}
