package io.kagami.mirror.core;

/** The options that an operator can give to a command. */
public enum Permit implements Flag {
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
    /** A push may salvage, delete and create a target topic that it cannot continue. */
    RECREATE("recreate"),
    /** End a push without a handover, or end forwarding. */
    OFF("off"),
    /** A failover goes to the mirror's consistent cut. It is stored from format version 8. */
    CONSISTENT("consistent"),
    /** A failover leaves the groups at their latest synced offsets. It is stored from format version 8. */
    LATEST_OFFSETS("latest-offsets"),
    /** A failover skips the offsets that the source may have used. It is stored from format version 8. */
    OFFSET_GAP("offset-gap"),
    /** A failover goes to the covered offsets, whatever mode the mirror stores. This and the next are stored from format version 9. */
    COVERED_OFFSETS("covered-offsets"),
    /** A failover skips no offsets, whatever gap the mirror stores. */
    NO_OFFSET_GAP("no-offset-gap"),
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

    @Override
    public String storedName() {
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
