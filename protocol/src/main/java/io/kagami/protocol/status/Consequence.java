package io.kagami.protocol.status;

import java.util.stream.Stream;

/** What a finding, such as a difference from the source, can mean for applications after a failover. Receipts store the names. */
public enum Consequence {
    /** Records are missing. */
    LOSES,
    /** A consumer can pass over records, or over work whose output is missing. */
    SKIPS,
    /** Transactions can be torn or repeated, although no consumer skips work. */
    TEARS,
    /** A consumer gets records again. */
    REPEATS,
    /** Something else is not as on the source, such as a config. */
    DIFFERS;

    private static final String VALUE = "consequence";

    /** Whether the operator must see it before a failover. */
    public boolean isSevere() {
        return this == LOSES || this == SKIPS || this == TEARS;
    }

    /** Overrides the consequence of the notice's code. */
    public Notice mark(Notice notice) {
        return notice.with(VALUE, this);
    }

    public static Consequence of(Notice notice) {
        return notice.values().containsKey(VALUE)
                ? named(notice.values().get(VALUE))
                : StatusCode.named(notice.code()).map(Consequence::of).orElse(DIFFERS);
    }

    /** A name of a later release counts as {@link #DIFFERS}. */
    public static Consequence named(String name) {
        return Stream.of(values())
                .filter(each -> each.name().equals(name))
                .findAny()
                .orElse(DIFFERS);
    }

    /** A code that can have several consequences has the worst. */
    static Consequence of(StatusCode code) {
        return switch (code) {
            case COPY_DEFECT,
                    DAMAGE_PENDING,
                    DAMAGE_LOST,
                    OFFLOADED_OBJECT_LOST,
                    BACKUP_OF_LOST_CLUSTER,
                    CUT_LOSES,
                    FROZEN_FAILOVER,
                    CUT_DISCARDS_MUCH,
                    PUSH_RECREATES,
                    SOURCE_TOPIC_NOT_MIRRORED,
                    RECORDS_LEFT_OUT,
                    PARTITIONS_LEFT_OUT,
                    HANDOVER_NOT_RESTORED,
                    HANDOVER_NOT_IN_POINT,
                    CHANGELOGS_INCOMPLETE,
                    CHANGELOGS_UNKNOWN -> LOSES;
            case PARTITIONS_NOT_COVERED,
                    GROUPS_NOT_COVERED,
                    GROUPS_AHEAD,
                    GROUPS_LEFT_OUT,
                    GROUPS_SKIPPED,
                    GROUPS_DENIED,
                    GROUPS_REFUSED,
                    SHARE_GROUPS,
                    OFFSETS_UNKNOWN,
                    OFFSETS_NOT_CLAMPED,
                    CUT_MISSED,
                    CUT_GROUPS_UNSET,
                    CUT_GROUPS_BLOCKED,
                    CUT_OMITS_TOPICS,
                    CUT_TOPICS_BEHIND,
                    CUT_TOPICS_TORN,
                    CUT_WOULD_BE_SPENT,
                    OFFSET_GAP_MISSED,
                    OFFSET_GAP_EXCEEDED,
                    OFFSET_GAP_END_UNKNOWN,
                    HANDOVER_OFFSETS_DIFFER,
                    HANDOVER_OFFSETS_CHANGED,
                    HANDOVER_TARGET_GROUPS,
                    HANDOVER_SKIPS_GROUPS -> SKIPS;
            case CUT_AVAILABLE, CUT_ABSENT -> TEARS;
            case GROUPS_BEHIND,
                    OFFSETS_OUTDATED,
                    OFFSETS_NOT_SYNCED,
                    OFFSETS_GO_BACK,
                    SHARE_REPEATS,
                    SHARE_STATE_DENIED,
                    HANDOVER_REWINDS,
                    HANDOVER_ACTIVE_GROUPS -> REPEATS;
            default -> DIFFERS;
        };
    }
}
