package io.kagami.mirror.core;

/**
 * The options of commands, and the marks that the metadata stores beside them. The names are stored and sent between nodes. Code that needs to know
 * what is stored for a topic asks its {@link io.kagami.mirror.core.role.TopicRole}.
 */
public enum Permit {
    /** Records that are here and not at the source may be cut. */
    TRUNCATE_LOCAL("truncate-local"),
    /** All local records may go, and the topic is copied anew, when nothing tells from where the logs are common. */
    FROM_SCRATCH("from-scratch"),
    /** Copy all again although the logs agree. */
    RECOPY("recopy"),
    /** Stop a partition of which it is not known how it stands to the source. */
    FORCE("force"),
    /** Stop only when all is copied and the source's end stands still. */
    DRAIN("drain"),
    /** Take over settings of the source that may remove records here. */
    ACCEPT_CONFIG("accept-config"),
    /** Marks the desired-state record of a recover request, which each partition applies once. It is not a command option. */
    RECOVER("recover"),
    /** Marks a topic from the start of a restore to its end, also through a pause or a recover. It is not a command option. */
    RESTORE("restore"),
    /** A push may salvage, delete and create a target topic that it cannot continue. */
    RECREATE("recreate"),
    /** End a push without a handover, or end forwarding. */
    OFF("off"),
    /** Marks the desired state that a handover has set. It is not a command option. */
    HANDOVER("handover"),
    /** Marks a topic from a handover until it has copied the pushed records back, also through a pause or a recover. It is not a command option. */
    COPY_BACK("copy-back"),
    /** Marks an unfinished recopy whose permit a later command has withdrawn. It permits nothing, and is not a command option. */
    RECOPYING("recopying"),
    /** A failover goes to the mirror's consistent cut. It is stored from format version 8. */
    CONSISTENT("consistent"),
    /** A failover leaves the groups at their latest synced offsets. It is stored from format version 8. */
    LATEST_OFFSETS("latest-offsets"),
    /** A failover skips the offsets that the source may have used. It is stored from format version 8. */
    OFFSET_GAP("offset-gap"),
    /** A failover goes to the covered offsets, whatever mode the mirror stores. This and the next three are stored from format version 9. */
    COVERED_OFFSETS("covered-offsets"),
    /** A failover skips no offsets, whatever gap the mirror stores. */
    NO_OFFSET_GAP("no-offset-gap"),
    /** Marks a failover whose mode comes from the mirror's configs. It is not a command option. */
    STORED_MODE("stored-mode"),
    /** Marks a failover whose offset gap comes from the mirror's configs. It is not a command option. */
    STORED_GAP("stored-gap"),
    /** Marks the stop, the push and the handover of an undo. It is not a command option. This and the next are stored from format version 10. */
    UNDO("undo"),
    /** Marks an undo that returns to a point of the backup. It is not a command option. */
    TO_POINT("to-point"),
    /** Marks an accept that {@code kept.retention.ms} has begun. It is not a command option, and is stored from format version 10. */
    EXPIRED("expired"),
    /** The gaps of a compacted topic may become markers on the target. This and the next are stored from format version 11. */
    ACCEPT_MARKERS("accept-markers"),
    /** The operator vouches that no consumer without a group reads the topics of an undo. */
    CONSUMERS_STOPPED("consumers-stopped"),
    /** An undo has credentials of its own for the source. It is stored from format version 11. */
    SOURCE_CONFIG("source-config"),
    /** A salvage appends the tail to the topic instead of writing files. This and the next two are never stored. */
    APPEND("append"),
    SKIP_TRANSACTIONS("skip-transactions"),
    APPEND_TRANSACTIONS("append-transactions"),
    /** Report what the command would do and change nothing. It is never stored. */
    DRY_RUN("dry-run");

    private final String option;

    Permit(String option) {
        this.option = option;
    }

    /** As spelled on the command line and on the wire. */
    public String option() {
        return option;
    }

    /** @throws IllegalArgumentException for an option that is none */
    public static Permit of(String option) {
        for (Permit permit : values()) {
            if (permit.option.equals(option)) {
                return permit;
            }
        }
        throw new IllegalArgumentException("\"" + option + "\" is not an option of mirror commands");
    }
}
