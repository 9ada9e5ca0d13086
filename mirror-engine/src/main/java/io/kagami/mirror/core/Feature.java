package io.kagami.mirror.core;

/** A capability that must not be used during a rolling upgrade until every node has it. Features are not stored; the nodes register their versions. */
public enum Feature {
    /** Mirrors run on several nodes. */
    REPLICATED_MIRRORS(3),
    /** The metadata records lost replicas and the stamps of log directories, and elections compare logs. */
    REPLICA_LOSS(5),
    /** A stored failure has its status code. */
    STATUS_CODES(5),
    /** Stored operations, system ACLs, and the commands restore, push, forward and apply. */
    OPERATIONS(5),
    /** The metadata checks role changes, and keeps the marks of an unfinished refill. */
    ROLE_RULES(6),
    /** The consistent cut, covered offsets and the offset gap. */
    FAILOVER_OPTIONS(6),
    /** Share groups, streams groups and their configs. */
    GROUP_PROTOCOLS(6),
    /** A producer can repeat a commit that was mirrored. */
    REPEATED_COMMITS(6),
    /** Synced offsets expire. */
    OFFSET_EXPIRY(6),
    /** The ledger has findings and an index. */
    LEDGER_INDEX(6),
    /** A handover retains its records until they are copied back. */
    COPY_BACK(6),
    /** The other records, rows, config keys and peer requests of format version 8. */
    FORMAT_8(6),
    /** The holds, ledger kinds and peer requests that protect records which the source has lost. */
    LAST_COPY(7),
    /** SCRAM users can be imported, and the metadata stores their sources. */
    USER_IMPORT(7),
    /** A stored cut says which topics are behind it, outside it or new. */
    CUT_STANDINGS(7),
    /** A stored cut has positions in the source's internal topics. */
    CUT_BOOKMARK(7),
    /** A receipt has the codes of its differences, and the offsets that its failover has truncated. */
    RECEIPT_CODES(7),
    /** A stored sync round has the source's partitions that the mirror has yet to create. */
    ABSENT_PARTITIONS(7),
    /** Mirrors sync client quotas, which are stored with their source. */
    QUOTA_SYNC(7),
    /** A mirror's configs store its failover, and requests can override them. */
    STORED_FAILOVER(7),
    /** A check requests the listeners of each broker and the users of the source, and a mirror config excludes principals. */
    LOGIN_CHECK(7),
    /** The metadata has the heads and rounds of the backup to a bucket. */
    BUCKET(7),
    /** A node may replicate lag checkpoints without a flush, so offset gaps allow for their loss. */
    PROVISIONAL_LAG(7),
    /** The tail of a stopped topic on its source is stored and can be salvaged. */
    SOURCE_TAIL(7),
    /** The source confirms a repeated commit of transaction version 1. */
    COMMIT_CHECK(8),
    /** A head can outrank a log that has lost records, which its leader then refills from the bucket. */
    BUCKET_REFILL(8),
    /** The names of the source topics that a mirror could not start are stored. */
    MISSING_TOPICS(8),
    /** A held topic stores the cleanup policy of its source. */
    SOURCE_POLICY(8),
    /** A topic lists the overrides that stand in for the broker defaults of excluded keys. */
    SUBSTITUTE_CONFIGS(8),
    /** A push by a pattern spares the unrelated topics of its target. */
    PUSH_ORIGINS(8),
    /** An undo, the appending of a tail, and the groups in a ledger entry. */
    UNDO(8),
    /** The list of kept records, an accept, the expiry, and the deletion of a mirrored topic. */
    KEPT_RECORDS(8),
    /** A topic can be pushed while it is mirrored. */
    RELAY(8),
    /** A push can write fillers, and stores the stages and proofs of their sweeps. */
    FILLERS(8),
    /** A mirror config maps the principals of the source's ACLs. */
    PRINCIPAL_MAP(8),
    /** All nodes flush every lag checkpoint, which ends {@link #PROVISIONAL_LAG}. */
    FLUSHED_LAG(8),
    /** A mirror's topics can have a prefix on the destination. */
    TOPIC_PREFIX(8),
    /** All that format version 11 adds to the stored forms and to the calls between nodes. */
    FORMAT_11(9);

    private final int metadataVersion;

    Feature(int metadataVersion) {
        this.metadataVersion = metadataVersion;
    }

    /** The first one that has the feature. Metadata versions 5 to 9 belong to format versions 7 to 11. */
    public int metadataVersion() {
        return metadataVersion;
    }
}
