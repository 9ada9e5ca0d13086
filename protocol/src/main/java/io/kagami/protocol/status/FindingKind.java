package io.kagami.protocol.status;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;

/**
 * The subjects of the findings of a plan, a check, a verification or a scrub. Their names are published. A finding carries the name, so that the
 * kinds of a later release pass through nodes and the CLI unchanged.
 */
public enum FindingKind {
    /** The ACLs that the sync would create or has created. */
    ACLS,
    /** The backup to a bucket. */
    BACKUP,
    /** A broker's heap, coordinator state and other limits. */
    CAPACITY,
    /** The TLS certificates of the listeners, the mirror and its source. */
    CERTIFICATE,
    /** Records that compaction has removed on one cluster. */
    COMPACTION,
    /** Topic configs that differ from the source's. */
    CONFIG,
    /** The cut for a consistent failover. */
    CUT,
    /** Damaged offsets or files. */
    DAMAGE,
    /** A topic that the source has deleted, and perhaps created again. */
    DELETED,
    /** Free disk space on the destination. */
    DISK,
    /** A destination topic that would become read-only. */
    EXISTING_TOPIC,
    /** A verified topic that has failed over. */
    FAILED_OVER,
    /** A pattern in the mirror's configs. */
    FILTER,
    /** Groups of a type that the destination cannot run. */
    GROUPS,
    /** The sync of committed offsets. */
    GROUP_OFFSETS,
    /** A disk call that has not returned. */
    HUNG_DISK,
    /** Records that are not mirrored yet. */
    LAG,
    /** Entries in the loss ledger. */
    LEDGER,
    /** The logins and rights of applications. */
    LOGINS,
    /** Offsets below the log start offset of one cluster. */
    LOG_START,
    /** A mirror config that is ignored or recommended. */
    MIRROR_CONFIG,
    /** An ACL that the mirror's principal lacks on the source. */
    MISSING_ACL,
    /** A destination topic with the same or a colliding name. */
    NAME_CLASH,
    /** A node that could not be checked, cannot serve its share groups, or would delete more than its cluster. */
    NODE,
    /** A source topic or partition that is selected but not mirrored. */
    NOT_MIRRORED,
    /** A selection that matches nothing. */
    NO_MATCH,
    /** Partition counts that differ. */
    PARTITIONS,
    /** The state and lag of a pushed topic. */
    PUSH,
    /** The voters of the metadata quorum. */
    QUORUM,
    /** Client quotas that differ from the source's. */
    QUOTAS,
    /** Records that differ, or could not be compared. */
    RECORDS,
    /** A start that would be refused. */
    REFUSED,
    /** Replication factors and in-sync replicas. */
    REPLICAS,
    /** A scrub pass that is incomplete or overdue. */
    SCRUB,
    /** The connection to the source. */
    SOURCE,
    /** Offsets that the start position leaves out. */
    START_POSITION,
    /** A partition that is not mirroring, or whose failover needs force. */
    STATE,
    /** A stopped topic, whose source may have grown. */
    STOPPED,
    /** The last sync of group offsets, configs or ACLs. */
    SYNC,
    /** The advertised address of a source broker. */
    UNREACHABLE_BROKER,
    /** A mirror that feeds the source, in a chain. */
    UPSTREAM;

    /** A finding that concerns no single topic. */
    public MirrorFinding of(Severity severity, Notice notice) {
        return of(severity, null, notice);
    }

    public MirrorFinding of(Severity severity, String topic, Notice notice) {
        return new MirrorFinding(severity, name(), topic, notice.text(), notice);
    }
}
