package io.kagami.log.core;

/** A reason to keep records that a {@link Removal} could otherwise take. Each hold has an offset from which a log stays as it is. */
public enum Hold {
    /** An election may truncate the records from the high watermark on, so they must not replace older ones. */
    UNCOMMITTED,
    /** An alignment may truncate the records that are not known to be common with the source. */
    ALIGNMENT,
    /** The mirror has not compared the topic's limits with the source's since it has copied these records. */
    CONFIGS,
    /** A failover to the consistent cut reads these records. */
    CUT_RECORDS,
    /** A failover to the consistent cut may drop these records, so they must not replace older ones. */
    BEYOND_CUT,
    /** The source still had these records at the time of the consistent cut. */
    CUT_START,
    /** The source may have deleted these records by mistake, and no operator has accepted that. */
    SOURCE_MISTAKE,
    /** A stopped topic has records that its source may have removed by mistake, and a client may only be part of a drill. */
    LAST_COPY,
    /** Neither new writes nor a changed broker default may make retention or compaction remove the held records of such a topic. */
    LAST_COPY_CLEANUP,
    /** A frozen cluster keeps the records of its recovery point. */
    FROZEN,
    /** The target of a push has not confirmed these records, and could miss a tombstone. */
    PUSH,
    /** The target of a relay has not confirmed these records. It yields when a disk is full. */
    RELAY,
    /** A round of the backup is uploading these records. */
    BACKUP_RECORDS,
    /** The point that a round of the backup is storing may lack these records, so they must not replace older ones. */
    BEYOND_BACKUP,
    /** The backup has not stored these tombstones and transaction markers in chunks. */
    BACKUP_TOMBSTONES,
    /** A follower has not fetched these tombstones and transaction markers. */
    FOLLOWERS
}
