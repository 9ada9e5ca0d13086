package io.kagami.sim.world;

/** What the simulation checks. */
public enum Invariant {
    /** No node ends by itself, and no task fails with a programming error. */
    NO_CRASH,
    /** With a healthy majority, writes, reads and commands finish. */
    PROGRESS,
    /** A network thread calls no disk, except to read pages that another thread has read or written in the last seconds. */
    NETWORK_THREADS,
    /** Every node has the same metadata at the same index, and it is well formed. */
    METADATA,
    /** Within the fault budget, an acknowledged or visible record stays. */
    DURABILITY,
    /** A Raft entry or a mirror state is flushed before it is acknowledged. */
    FLUSHED,
    /** A log's producer state describes no batch beyond its end. */
    PRODUCER_STATE,
    /** An offset has one record, on every replica and at all times, and a record has one offset. */
    CONSISTENCY,
    /** No record of an aborted or open transaction is visible. */
    ISOLATION,
    /** A deleted record does not return. */
    DELETION,
    /** After a scrub pass, the files of all replicas are intact and hold the records that a new consumer gets, and no range is pending or lost. */
    REPAIR,
    /** A node whose files were never corrupted reports no damage and repairs nothing. */
    NO_FALSE_DAMAGE,
    /** A committed group offset is neither lost nor invented. */
    GROUP_OFFSETS,
    /** A group on a forwarded topic starts only when it has no members on the source, and at the offset where it has stopped there. */
    GROUP_MOVES,
    /** A share group skips no record, locks none for two members under one leader, and gets none again whose acknowledgement the same cluster has confirmed. */
    SHARE_DELIVERY,
    /** A follower serves only committed records, none while a truncation is pending, and never resets a consumer's offset. */
    FOLLOWER_READS,
    /** A mirrored batch has the offsets and bytes that the source served, and follows the batch that it followed there. */
    IDENTICAL_BATCHES,
    /** Whatever a mirror did not copy is in the ledger. */
    NO_SILENT_GAP,
    /** No offset is in a mirrored log twice. */
    NO_DUPLICATE,
    /** Leader epochs never fall, and a partition's epoch is at least that of its batches. */
    LEADER_EPOCHS,
    /** Only the mirror appends until a partition is released, and never afterwards. */
    ONE_WRITER,
    /** A released partition has a stored position, no open transaction, and one reset of its producers. */
    CLEAN_STOP,
    /** Visible records are truncated only with permission, a ledger entry and a salvage file. */
    NO_UNASKED_TRUNCATION,
    /** A synced offset lies within the log, and falls only for a reason. */
    SYNCED_OFFSETS,
    /** A mirror with a prefix sends its source no write, and its topics get no group offset or command of another mirror. */
    SEPARATE_SOURCES,
    /** Quotas follow the source's, except for local ones and fences, and do not change while a topic is stopped. */
    SYNCED_QUOTAS,
    /** After an acknowledged import of users, every node holds exactly its credentials. */
    IMPORTED_USERS,
    /** Mirror states change as specified, and batches are appended only in MIRRORING. */
    MIRROR_STATES,
    /** A lag of 0 was true at its stated time. */
    HONEST_LAG,
    /** After a drain, the destination equals the source, or the command has named the difference. */
    COMPLETE_DRAIN,
    /** An operation ends once, with the result that its client was told. */
    OPERATIONS,
    /** After a restore, records, group offsets and configs equal the source's. */
    COMPLETE_RESTORE,
    /** A stop needs no source, and makes the partitions writable from every state. */
    FAILOVER,
    /** After a passed check, a failover succeeds and loses no more than the check has stated. */
    READINESS,
    /** After a passed check and no further change but the death of the source, a failover without options does what is stored, within the stated loss. */
    STORED_FAILOVER,
    /** A visible record has the same offset and content on the target of a push, or its partition has failed and is not handed over. */
    IDENTICAL_PUSH,
    /** A push fails only after a foreign write, a request that outlasts its wait, or a loss of acknowledged records. */
    NO_NEEDLESS_FAILURE,
    /** A handover leaves one writable side, which has every acknowledged record, group offset and config. */
    COMPLETE_HANDOVER,
    /** The configs and group offsets that others have set on the target outlast a push, unless a command has named them. */
    UNHARMED_TARGET,
    /** A follower can copy a pushed topic, and a sweep compacts nothing beyond the record behind its last filler. */
    SAME_TREATMENT,
    /** Until the pushed records are copied back, a failover restores them, and their loss on the target fails the partition. */
    RETAINED_HANDOVER,
    /**
     * A move tells applications to switch only when they have left the old cluster, and the new one has its records, group offsets and configs as of the
     * move's last change, except for what the command reports.
     */
    SAFE_SWITCH,
    /** The logs of a buffer exceed {@code mirror.buffer.bytes} only by the responses in flight and by open transactions. */
    BOUNDED_BUFFER,
    /** The batches of an idempotent producer are in the log once and in order. */
    EXACTLY_ONCE,
    /** The producers of a forwarded topic get only errors after which they can send the same batch again. */
    RETRIABLE_ERRORS,
    /** After a drain, no forwarded write lands on the source. After a failed one, forwarding is open. */
    CLEAN_SWITCH,
    /** A receipt's figures agree with what the source had and what the destination lacks. */
    HONEST_RECEIPT,
    /**
     * After a failover whose receipt has a cut, each transaction and its offsets are visible whole or not at all, and only with their input. What was
     * truncated is salvaged, and no {@code read_committed} consumer could read it unless the cut was old. A refused one stops nothing.
     */
    CONSISTENT_CUT,
    /** A dry run changes nothing, and if nothing else does, the command has the same result. */
    HONEST_DRY_RUN,
    /** Without {@code --force}, a failover keeps every source record that the destination has had. */
    GUARDED_FAILOVER,
    /** No command or config change keeps a forwarded topic from accepting writes. */
    OPEN_FORWARDING,
    /** After a stop, a new producer gets no ID that a mirrored batch may have. */
    FRESH_PRODUCER_IDS,
    /** A record that Kagami could serve stays readable, unless accepted configs or an ordinary purge have removed it, or the ledger names it. No consumer skips a damaged one without an error. */
    LAST_COPY,
    /**
     * After a step that a notice or a guide offers, a consumer on each cluster gets every record that it got before, and none twice, except for as many as
     * the preview has counted and those that the source's configs remove. No cluster gets another source's records, configs or group offsets.
     */
    SAFE_ADVICE,
    /** The copy of a deleted topic keeps its group offsets, and gets no offset, config or partition of a new topic with its name. */
    OLD_COPY,
    /** Retention and ordinary purges on the source leave no {@code UNREAD_DELETED} entry. */
    SILENT_PURGE,
    /** After {@code kagami mirrors salvage}, each record that the source has beyond the stop is in a salvage file. */
    SAVED_TAIL,
    /**
     * Kagami lists and keeps what a mistake has removed from the source, until an operator accepts that, or the source has responded for
     * {@code kept.retention.ms} since.
     */
    KEPT_UNTIL_ACCEPTED,
    /** After an undo, the source has each earlier record at its offset, each later one once, and the former configs and group offsets. */
    UNDONE,
    /** Every retained or pinned point opens with the records, offsets, configs and ACLs of its time, or names what is behind. */
    BUCKET_POINT,
    /** No object in the bucket changes, none disappears while a point needs it, and garbage eventually does. */
    BUCKET_OBJECTS,
    /** A frozen cluster keeps its records, and changes nothing on the source or in the bucket. */
    FROZEN,
    /** What an in-sync replica has evicted lies below its head's offloaded end, in intact chunks. */
    OFFLOADED_COPY,
    /** A read of evicted records returns what a local one would, or fails with a retriable error. */
    OFFLOADED_READS,
    /** Once the faults have ended, the remedies that the notices name lead to a mirrored or a writable topic. */
    NO_DEAD_END
}
