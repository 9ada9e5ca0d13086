package io.kagami.protocol.status;

/** Explains a status code without its values, for {@code kagami help} . */
public final class StatusHelp {
    private StatusHelp() {}

    /** The message, with values in braces and optional parts in square brackets. */
    public static String message(StatusCode code) {
        return bracketed(code.template());
    }

    /** The text of the remedy in the same notation; empty if the code has no remedy. */
    public static String remedy(StatusCode code) {
        if (code.remedy() == Remedy.CHECK_SOURCE) {
            return "It depends on the reason, and follows it in the message.";
        }
        return code.remedy() == null ? "" : bracketed(code.remedy().template());
    }

    /** What applications can get after a failover; empty if no record is affected. */
    public static String consequence(StatusCode code) {
        return switch (code.consequence()) {
            case LOSES -> "Records can be missing.";
            case SKIPS -> "A consumer can skip records, or work whose output is missing.";
            case TEARS -> "Transactions can be torn or repeated.";
            case REPEATS -> "A consumer can get records again.";
            case DIFFERS -> "";
        };
    }

    private static String bracketed(String template) {
        return template.replace('<', '[').replace('>', ']');
    }

    /** What an operator needs to know beyond the message and the remedy; empty for most codes. */
    public static String note(StatusCode code) {
        return switch (code) {
            case SOURCE_UNREACHABLE, BROKER_UNREACHABLE, BROKER_NOT_RESPONDING, STALL_SOURCE_UNREACHABLE ->
                "The mirror retries until the cause is gone. See docs/operate/troubleshoot.md#connection-faults.";
            case CERTIFICATE_EXPIRED, CERTIFICATE_EXPIRING, CERTIFICATE_NOT_YET_VALID ->
                "Open connections outlive a certificate, so the fault may show only after a restart or a failover."
                        + " The warning begins 14 days before the expiry. An invalid issuer in a chain, or an invalid key beside a valid one, is a warning, because clients may not need it."
                        + " So is an invalid CA if its trust store has a valid one, and the certificates in use do not depend on it.";
            case MIRROR_NOTE -> "It says something about a mirror on which no script needs to act.";
            case COMMAND_NOTE -> "It says what else a command does, or what to check afterwards.";
            case SYNC_NOTE ->
                "It says what the sync of configs, group offsets or ACLs has done, or why it does nothing.";
            case GROUP_SYNC_FAILED -> "The next sync of group offsets tries again.";
            case NOT_CHECKED -> "A plan, check or verification has left something out.";
            case NOTHING_SELECTED -> "The patterns, options or ACLs leave no topic or record to work on.";
            case WRONG_CLUSTER -> "A different cluster responds at the source's address.";
            case CUT_ABSENT, CUT_OLD ->
                "A check fails without a cut, or with one that is older than both --max-lag and 5 seconds."
                        + " Mirroring goes on, and a failover does without the cut unless a flag or failover.mode asks for it.";
            case CUT_DISCARDS_MUCH ->
                "The time runs from the first dropped commit to the last dropped commit or truncated plain record."
                        + " The outage does not count. A plain record with an implausible timestamp counts all the time"
                        + " from the cut to the source's last response.";
            case CUT_GROUPS_UNSET ->
                "Such a group had no offset at the cut, its ID belongs to a group of another type on this cluster,"
                        + " or its coordinator is full. Set its offsets before it starts.";

            case LOGS_DIVERGE, EMPTY_LOG_DIVERGES ->
                "The source has lost records that were already mirrored, as in an unclean leader election or a crash.";
            case LOCAL_RECORDS -> "Such records were usually written to the destination after a failover.";
            case NO_ALIGNMENT_POSITION, START_UNALIGNED ->
                "Neither cluster has a record of mirroring this topic from the other.";
            case TOPIC_DELETED -> "Kagami does not mirror deletions. A check warns, and other topics are not affected.";
            case RETENTION_GAP, RETENTION_GAP_HALTED, RETENTION_GAP_KEPT ->
                "The source's retention or a DeleteRecords request has overtaken the mirror.";
            case OFFSET_OUT_OF_RANGE ->
                "After an unclean election, the source's log can end below the topic's start position. See"
                        + " docs/mirror/set-up.md#copy-only-recent-records.";
            case EPOCH_JUMPED -> "Find out why the source reports such a high epoch before you accept it.";
            case READ_DENIED -> "The mirror retries until the ACL exists.";
            case CORRUPT_BATCH, FETCH_TOO_LARGE, PARTITION_ERROR ->
                "Retries end after mirror.failed.retry.max.attempts. Then fix the cause and run"
                        + " `kagami mirrors recover NAME --topics TOPICS`.";
            case SOURCE_OUTAGE -> "The source has an internal error, which can come from its tiered storage.";
            case LOG_OFFLINE, NOT_MIRRORING, STALL_LOG_OFFLINE ->
                "A disk is faulty, and the server log names the file. See docs/operate/repair.md.";
            case DISK_FULL, NO_SPACE, DRAIN_DISK_FULL ->
                "A disk has reached its free-space floor. Mirroring resumes when there is room."
                        + " See docs/operate/repair.md.";
            case UNCLASSIFIED ->
                "The failure was stored before all nodes had format version 7. Fix its cause and run"
                        + " `kagami mirrors recover NAME --topics TOPICS`.";

            case STALL_ALIGNMENT -> "Read the partition's errorMessage in `kagami mirrors describe NAME --json`.";
            case STALL_NOT_FETCHING -> "Check the partition's leader on the source, and the mirror's ACLs there.";
            case QUOTAS_FROZEN ->
                "A quota that stops writers on the source must not follow them. The sync resumes once no topic of that source is draining, forwarded, stopped, pushed or being copied back.";
            case QUOTA_FENCES ->
                "The sync withholds a byte rate below 1,024, a request_percentage below 1, and a hundredth or less of the current value.";
            case QUOTAS_PER_BROKER ->
                "The percentage holds for a client that uses all brokers. A client can also save up only one second of its quota, where Kafka allows about ten. The sync keeps a value that you set.";
            case STALL_THROTTLED, SOURCE_QUOTA ->
                "Check the source's quota for the client ID kagami-mirror-NAME, and the configs throttle.rate and"
                        + " mirror.replication.throttled.rate. A quota must allow a whole batch within its window.";
            case STALL_LINK_BUSY ->
                "Check the bandwidth to the source. The config priority.topics lets topics go first.";
            case STALL_NO_DATA -> "Check the limits of sources in docs/mirror/set-up.md#sources.";

            case PREFIX_EFFECT ->
                "A prefix changes the names of topics, but not the IDs of groups. See docs/mirror/prefixes.md.";
            case CONFIG_HELD -> "The source has shortened its retention or changed its cleanup policy.";
            case CONFIGS_WERE_DENIED -> "Check that the mirror's principal has DESCRIBE_CONFIGS on the source's topic.";
            case GROUPS_SKIPPED, GROUPS_AHEAD ->
                "Consumers have used the destination. See docs/mirror/what-is-synced.md.";
            case PARTITIONS_NOT_COVERED, GROUPS_NOT_COVERED ->
                "Without a covered sync, as during the first copy, groups go back to the oldest sync that is kept."
                        + " See docs/mirror/what-is-synced.md#covered-offsets.";
            case GROUPS_DENIED, SYNC_GROUP_DENIED ->
                "This fails the drain of the group's topics, or of all topics if the group was never synced.";
            case SOURCE_TAIL, SOURCE_WRITTEN ->
                "The last count remains while the source is unreachable. Records that the source deletes no longer"
                        + " count, so the report can end although they were never saved.";
            case COMPACTION_GAP -> "The mirror may have missed tombstones that the source has since removed.";
            case SCRUB_INCOMPLETE -> "`kagami storage scrub --status` names a skipped log. Bring that log online.";
            case SIZE_UNKNOWN, SIZE_ESTIMATED, DISK_TOO_SMALL ->
                "Sizes need DESCRIBE on both clusters. They cover new topics only, and assume evenly spread replicas."
                        + " An estimate for tiered storage needs at least 1 MiB of local segments.";
            case RECORDS_DIFFER, COPY_DEFECT -> "See docs/mirror/verify.md#verify.";

            case TOPIC_ID_DIFFERS -> "A client may have auto-created the destination topic.";
            case START_NOT_COMPARED -> "Repeat the start when the partition's leader and the source respond.";
            case DRAIN_NOT_IDLE, DRAIN_PRODUCERS -> "Stop the producers that still use the source, and drain again.";
            case DRAIN_LAG -> "Drain again with a longer --timeout.";
            case DRAIN_OPEN_TRANSACTION -> "Let the transaction finish or time out, and drain again.";

            case FORWARD_UNAVAILABLE ->
                "A partition forwards only while it is MIRRORING, reaches the source and is at most 10 seconds behind."
                        + " Check the throttles and the source's quotas.";
            case FORWARD_SETTLING -> "This lasts 10 seconds. Wait, or drain with a longer --timeout.";
            case GROUPS_WAITING, OFFSETS_NOT_WRITTEN_BACK -> "See docs/mirror/migrate.md#groups-on-forwarded-topics.";
            case CHANGELOGS_INCOMPLETE ->
                "A changelog is incomplete if it lags, is paused, was stopped before the source's last record, or is"
                        + " neither mirrored nor in topics.exclude. While members wait, the internal topics must also"
                        + " be forwarded, or be stopped by the same command.";

            case PUSH_FOREIGN_WRITE, PUSH_DIFFERS ->
                "Keep consumers away from the target's topic until it is recreated.";
            case PUSH_HISTORY_MISSING, PUSH_TOMBSTONES_GONE -> "See docs/mirror/failback.md#deleted-records.";
            case PUSH_TARGET_TRUNCATED -> "An unclean leader election on the target can cause this.";
            case PUSH_UNVERIFIABLE ->
                "A leader failed during a write, or the push was ended before a write got its response.";
            case PUSH_DENIED -> "If partitions have failed, then run `kagami mirrors recover NAME --topics TOPICS`.";
            case PUSH_REJECTED -> "If somebody has changed the configs of the target's topic, undo that first.";
            case PUSH_UNREADABLE -> "If the replica is damaged, wait for its automatic repair first.";
            case PUSH_FENCING -> "This follows a lost response or a leader failure, and needs no action.";
            case HANDOVER_CANCELLED -> "The push continues. Fix the stated cause, and repeat the handover.";
            default -> "";
        };
    }
}
