package io.kagami.protocol.status;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;

/**
 * The subjects of the findings of a plan, a check, a verification or a scrub. Their names are published. A finding carries the name, so that the
 * kinds of a later release pass through nodes and the CLI unchanged.
 */
public enum FindingKind {
    ACLS,
    CAPACITY,
    COMPACTION,
    CONFIG,
    DAMAGE,
    DELETED,
    DISK,
    EXISTING_TOPIC,
    FAILED_OVER,
    FILTER,
    GROUPS,
    GROUP_OFFSETS,
    HUNG_DISK,
    LAG,
    LEDGER,
    LOG_START,
    MIRROR_CONFIG,
    MISSING_ACL,
    NAME_CLASH,
    NODE,
    NOT_MIRRORED,
    NO_MATCH,
    PARTITIONS,
    PUSH,
    QUORUM,
    RECORDS,
    REFUSED,
    REPLICAS,
    SCRUB,
    SOURCE,
    START_POSITION,
    STATE,
    STOPPED,
    SYNC,
    UNREACHABLE_BROKER,
    UPSTREAM;

    /** A finding that concerns no single topic. */
    public MirrorFinding of(Severity severity, Notice notice) {
        return of(severity, null, notice);
    }

    public MirrorFinding of(Severity severity, String topic, Notice notice) {
        return new MirrorFinding(severity, name(), topic, notice.text(), notice);
    }
}
