package io.kagami.protocol.status;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The catalogue of causes, each with its {@link Template} and remedy. The names of codes and values are stored and published; only the wording may change. */
public enum StatusCode {
    // Source states
    CONNECTED("connected"),
    CONNECTING("connecting"),
    SOURCE_UNREACHABLE("the source has been unreachable since {since}: {reason}", Remedy.CHECK_SOURCE),
    WRONG_CLUSTER(
            "the source cluster id is {clusterId}, but this mirror is pinned to {pinnedId}", Remedy.CORRECT_ADDRESS),
    SOURCE_IS_DESTINATION(
            "the source is the destination cluster itself (ID {clusterId}), and a cluster cannot mirror itself",
            Remedy.REPLACE_MIRROR),

    // Frozen clusters
    CLUSTER_FROZEN(
            "this cluster is frozen at its recovery point of {point}, and does not follow the source",
            Remedy.USE_FROZEN),
    FROZEN_FAILOVER(
            "the topics lack all that the source has received since {point}. This cluster stays frozen, so it has no retention, compaction or backup",
            Remedy.TAKE_OVER),
    FROZEN_HANDOVER("this frozen cluster keeps its copy read-only, and mirrors the topic only after a take-over"),

    // Consistent failover
    CUT_DISABLED(
            "the mirror keeps no consistent cut, because neither failover.mode nor failover.consistent asks for one",
            Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_NEEDS_UPGRADE("a consistent cut needs the same release on every node", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_UNPROVEN("no consistent cut is proven<: {reason}>", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_DENIED("the source denies access to topic {name}", Remedy.ALLOW_INTERNAL_TOPICS),
    CUT_TOPIC_HIDDEN("the source hides the topic {name}, or has not created it yet"),
    CUT_RECORD_UNKNOWN("the record at offset {offset} of {partition} cannot be decoded: {reason}"),
    CUT_GROUPS_DENIED("the source denies DESCRIBE on these groups: {groups}", Remedy.ALLOW_OR_EXCLUDE_GROUPS),
    CUT_FORWARDED(
            "a cut could drop the acknowledged writes of forwarded topics: {names}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_SOURCE_IS_MIRROR("the source only mirrors these topics, and so lacks their commits: {names}"),
    CUT_TOO_LARGE(
            "the group offsets and the waiting transactions exceed the limit of a cut<: {reason}>", Remedy.REDUCE_CUT),
    CUT_RECORDS_MISSED("records of {partition} were deleted or compacted before they were read"),
    CUT_MISMATCH("the markers and the source's transaction log do not match for {producer}"),
    CUT_RESTARTED("a transaction was not kept although the mirror has caught up, so the proof has begun again"),
    CUT_FAILED("the cut cannot be read from the source or stored: {reason}"),
    CUT_WAITS_FOR_TOPICS("the cut waits until these partitions are mirrored: {partitions}"),
    CUT_WAITS_FOR_RECORDS("the cut waits for the records of {partitions}"),
    CUT_WAITS_FOR_TRANSACTIONS("the cut waits for open transactions in {partitions}", Remedy.FIND_HANGING),
    CUT_WAITS_FOR_PAUSE(
            "the cut cannot count the commits of these transactional IDs before they pause: {transactionalIds}",
            Remedy.UPGRADE_TRANSACTIONS),
    CUT_WAITS_FOR_COMMITS("the cut waits for the markers or the input of these transactional IDs: {transactionalIds}"),
    CUT_OMITS_TOPICS(
            "these topics are outside the cut, so they fail over as they are, with their latest group offsets: {names}"),
    CUT_INCOMPLETE("a failover can tear transactions until these topics have joined the cut: {names}<; {reason}>"),
    CUT_TOPICS_TORN(
            "transactions that used these topics can be torn, because the cut is reached without them: {names}"),
    CUT_TOPICS_BEHIND(
            "these topics can lack records that are older than the cut, so groups without transactions may skip work: {names}"),
    CUT_WOULD_BE_SPENT(
            "transactions use {names}, so this failover can tear them, and it costs these topics their consistent cut: {others}",
            Remedy.SPEND_CUT),
    CUT_IN_USE("an earlier consistent failover of these topics has not ended: {names}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_NEEDS_TOPICS(
            "a consistent failover must include all topics that transactions use, but lacks {names}",
            Remedy.INCLUDE_CUT_TOPICS),
    CUT_TOPICS_STOPPED("these topics of the cut were stopped without it: {names}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_TOPICS_REFILLING("these topics are being restored or copied again: {names}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_GROUPS_ACTIVE("these transactional groups have members on this cluster: {groups}", Remedy.STOP_MEMBERS),
    CUT_LOG_TRUNCATED("the log of {partition} has lost records that the cut includes", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_LOG_REPAIRED(
            "the log of {partition} was repaired from the source, which may have compacted its records",
            Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_LOG_CLEANED("retention or compaction has passed the cut in {partition}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_LOG_UNREADABLE(
            "the log of {partition} cannot be compared with the cut: {reason}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_NOT_REACHED(
            "no partition becomes writable before these have reached the cut: {partitions}", Remedy.ABANDON_CUT),
    CUT_ABANDONED("a forced failover without the cut ended the wait for the other partitions"),
    CUT_RECOMMENDED(
            "these topics have transactional producers, whose work a failover can tear or repeat: {names}",
            Remedy.KEEP_CUT),
    CUT_PRODUCERS_UNKNOWN("it is not known whether all topics are free of transactions: {reason}"),
    CUT_ABSENT(
            "exactly-once results are not guaranteed through a failover, because no consistent cut is proven<: {reason}>"),
    CUT_OLD("the consistent cut is {age} old, so a failover to it would drop more than the accepted lag<: {reason}>"),
    CUT_AVAILABLE(
            "the mirror has a consistent cut, which is {age} old; this failover can tear or repeat transactions, unlike one with --consistent"),
    CUT_FORECAST(
            "the cut is {age} old; {commits} committed transactions, counted per partition, would be dropped<, of which {lostCommits} have no known input>,"
                    + " and only those whose input was copied are computed again;"
                    + " {offsets} offsets ({bytes} bytes) with {plainRecords} plain records would be truncated< (salvage={salvage})>"),
    CUT_LOSES(
            "the cut loses {plainRecords} plain records and up to {commits} committed transactions, counted per partition;"
                    + " applications compute again only those whose input was copied, and {lostCommits} have no known input"),
    CUT_COUNTED(
            "for transaction version 1, the cut assumes that the source wrote no late duplicate marker and had no stale leader"),
    CUT_REACHED("the failover has reached the consistent cut, which was {age} old"),
    CUT_MISSED("the failover did not reach the consistent cut, so transactions can be torn or repeated<: {reason}>"),
    CUT_GROUPS_UNSET("these groups get no offset from the cut, so their auto.offset.reset applies: {groups}"),
    CUT_GROUPS_BLOCKED(
            "this cluster cannot take the offsets of these transactional groups: {groups}", Remedy.UNBLOCK_GROUPS),
    CUT_OFFSETS_FAILED("the group offsets of the cut cannot be set: {reason}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_WAIT_ENDED("the other partitions were released because these were unavailable for a minute: {partitions}"),

    // The stored failover
    FAILOVER_STORED("the failover follows the mirror's configs: {configs}"),
    CUT_DISCARDS_MUCH(
            "the cut would discard {span} of copied records: {plainRecords} plain records, and {commits} committed transactions, counted per partition."
                    + " A failover without the cut keeps them, but can tear or repeat transactions",
            Remedy.CHOOSE_FAILOVER),
    CUT_NOT_CHOSEN("the mirror keeps a cut, but only a failover with --consistent uses it", Remedy.STORE_MODE),
    OFFSET_GAP_RECOMMENDED(
            "these groups commit offsets without joining, as Flink does, so they may resume from offsets of their own that a failover uses again: {groups}",
            Remedy.STORE_OFFSET_GAP),

    // Offset gaps
    OFFSET_GAP_FORECAST("{offsets} offsets per topic would be skipped, at most {largest} in one partition;"
            + " a later push writes a marker for each, which takes about {seconds} s and {megabytes} MB on the target"),
    OFFSET_GAP_ESTIMATED(
            "the offset gap is an estimate, not a bound; a consumer whose stored offset is above it can skip or reread records"),
    OFFSET_GAP_BLOCKS_PUSH(
            "a push is refused above {limit} skipped offsets in a partition, so a failback needs an export"),
    OFFSET_GAP_END_UNKNOWN(
            "the source's end offset is not known for these partitions, so their offset gap counts from the mirrored end: {names}"),
    OFFSET_GAP_RATE_UNKNOWN(
            "the offset gap cannot be estimated, because the source's rate was never measured for these partitions: {names}",
            Remedy.GIVE_OFFSET_GAP),
    OFFSET_GAP_RATE_ASSUMED(
            "the source's rate was never measured for these partitions, so their offset gap assumes the mirror's highest: {names}"),
    OFFSET_GAP_WIDENED(
            "no running node has measured the source's end for these partitions, so their offset gap grows by 90 seconds of the peak rate: {names}"),
    OFFSET_GAP_TOO_LARGE(
            "the offset gap of these partitions would exceed {limit} offsets, or the largest offset: {names}",
            Remedy.GIVE_OFFSET_GAP),
    OFFSET_GAP_MISSED("the topic was stopped without an offset gap", Remedy.REPEAT_WITH_OFFSET_GAP),
    OFFSET_GAP_EXCEEDED("the source has used offsets above the offset gap in these partitions: {names}"),

    // Partition failures
    LOGS_DIVERGE(
            "the logs diverge: {evidence}; the destination log ends at {endOffset} in epoch {epoch}; aligning them"
                    + " would truncate {offsets} offsets, [{startOffset}, {endOffset}); nothing was truncated because {config} is false",
            Remedy.FOLLOW_SOURCE),
    EMPTY_LOG_DIVERGES(
            "the logs diverge: {evidence}; the destination log is empty at offset {endOffset}; aligning them would"
                    + " move it back by {offsets} offsets, [{startOffset}, {endOffset}); it was not moved because {config} is false",
            Remedy.REWIND_LOG),
    DIVERGENCE_NOT_LOCATED("the logs diverge at an unknown offset: {reason}"),
    DIVERGENCE_NOT_CONFIRMED("{evidence}, but no record differs"),
    TAIL_DIFFERS("the last destination records differ from the source's at the same offsets"),
    LOCAL_RECORDS(
            "{offsets} destination offsets, [{startOffset}, {endOffset}), are not on the source; nothing was truncated",
            Remedy.TRUNCATE_LOCAL),
    NO_ALIGNMENT_POSITION(
            "no alignment position: the {offsets} destination offsets, [{startOffset}, {endOffset}), have no known common history with the source; nothing was truncated",
            Remedy.FROM_SCRATCH),
    ALIGNMENT_FAILED("alignment: {reason}"),
    OFFSET_OUT_OF_RANGE("offset {offset} is out of range on the source, whose log start offset is {sourceStartOffset}"),
    TOPIC_DELETED("the topic was deleted on the source; the destination keeps its records", Remedy.STOP_TOPIC),
    TOPIC_RECREATED(
            "the topic was recreated on the source: its ID is {topicId}, was {previousId}; nothing was truncated",
            Remedy.REPLACE_TOPIC),
    SOURCE_OFFSET_DECREASED(
            "the topic was recreated on the source: its {bound} offset decreased from {previous} to {offset} in leader epoch {epoch}",
            Remedy.REPLACE_TOPIC),
    PARTITIONS_REMOVED("the topic has {source} partitions on the source and {destination} on the destination"),
    RETENTION_GAP_HALTED(gap("; retention.gap.policy is halt"), Remedy.ACCEPT_GAP),
    RETENTION_GAP_KEPT(
            gap(
                    "; continuing would delete {offsets} destination offsets, [{startOffset}, {endOffset}), which are kept because {reason}"),
            Remedy.DELETE_KEPT_RECORDS),
    REVERSE_MIRROR(
            "the reverse mirror is not stopped: the source mirrors topic {topic} from this cluster (mirror {mirror} on the source, path {path}); nothing was truncated",
            Remedy.STOP_REVERSE_MIRROR),
    MIRROR_LOOP(
            "mirroring topic {topic} would create a loop: its records on the source come from this cluster (path {path}); nothing was truncated",
            Remedy.BREAK_LOOP),
    EPOCH_DECREASED(
            "the source leader epoch decreased from {previous} to {epoch}, which can happen after a restore from backup; mirroring is halted",
            Remedy.COMPARE_AGAIN),
    EPOCH_JUMPED(
            "source leader epoch jumped to {epoch} while the destination's is {destination}; a jump of more than {limit} is treated as an error",
            Remedy.ACCEPT_EPOCH),
    EPOCH_TOO_HIGH("source leader epoch {epoch} exceeds the supported maximum of {limit}"),
    EPOCH_UNKNOWN("the source has no end offset for leader epoch {epoch} of the last destination batch"),
    EPOCH_OUT_OF_ORDER("the source sent leader epoch {epoch} at offset {offset} after epoch {previous}"),
    EPOCH_BUMP_FAILED("bumping the leader epoch failed: {reason}"),
    CORRUPT_BATCH("invalid data from the source: {reason}", Remedy.QUARANTINE),
    BATCH_TOO_LOW(
            "the source responded to a fetch from offset {offset} with batches that end at {endOffset}",
            Remedy.QUARANTINE),
    BATCH_TOO_HIGH(
            "the source sent a batch at offset {offset}, at or above its high watermark {highWatermark}",
            Remedy.QUARANTINE),
    BATCH_OVERLAPS(
            "the source responded to a fetch from offset {offset} with a batch that begins at {baseOffset} and overlaps mirrored records",
            Remedy.UNSUPPORTED_SOURCE),
    BATCH_END_UNKNOWN("{fault}; the batch cannot be quarantined because its end cannot be determined"),
    QUARANTINE_FAILED("{fault}; the batch could not be quarantined: {reason}"),
    READ_DENIED("the source denies READ on topic {topic}", Remedy.ALLOW_READ),
    FETCH_FAILED("the source responded to a fetch with {error}"),
    SOURCE_OUTAGE("the source responded to a fetch with {error}", Remedy.CHECK_SOURCE_LOG),
    FETCH_TOO_LARGE("the fetch response for this partition alone is too large: {reason}", Remedy.RAISE_FETCH_LIMIT),
    FETCH_UNSUPPORTED("source broker {broker} supports Fetch up to version {version}; at least {minimum} is required"),
    LOG_OFFLINE("the destination log is offline", Remedy.CHECK_LOG),
    APPEND_FAILED("the append to the destination log at offset {offset} failed: {reason}"),
    LOG_RESET_FAILED("the destination log cannot be reset to offset {offset}: {reason}"),
    TRUNCATION_FAILED("removing destination records failed: {reason}"),
    TRUNCATION_POSTPONED("nothing was truncated because {reason}"),
    LEDGER_WRITE_FAILED("{loss}; the ledger cannot be written: {reason}"),
    RECOPYING("the partition is being recopied at an operator's request"),
    FAILED_BEFORE_PAUSE("the partition had failed before it was paused"),
    STOP_STATE_LOST(
            "the stored state of this stop was lost, as after an unclean election in __mirror_state; the partition was already writable"),
    UNCLASSIFIED("{text}"),

    // Stalls
    STALL_FAILED(stall("the partition has failed or is being retried"), Remedy.DESCRIBE_FAILED),
    STALL_LOG_OFFLINE(stall("the destination log is offline"), Remedy.CHECK_LOG),
    STALL_LOG_BLOCKED(stall("writes to the destination log directory do not complete"), Remedy.CHECK_DISK),
    STALL_SOURCE_UNREACHABLE(stall("the source leader does not respond")),
    STALL_ALIGNMENT(stall("the log is not aligned with the source yet")),
    STALL_PRIORITY(stall("the partition is waiting for priority.topics to catch up")),
    STALL_NOT_FETCHING(stall("no source leader accepts fetch requests for the partition")),
    STALL_THROTTLED(stall("a source quota or a mirror throttle delays fetch requests")),
    STALL_LINK_BUSY(stall("the backlogs of other partitions fill the link to the source")),
    STALL_REPLICATION(stall("the followers have not replicated the fetched records"), Remedy.CHECK_ISR),
    STALL_NO_DATA(stall("the source returns no usable records for the partition")),
    STALL_NO_LEADER(stall("the destination partition has no leader"), Remedy.CHECK_READINESS),

    // Notes on a mirror or a partition
    LEADER_ONLY_FETCH(
            "the source names a preferred read replica, so Fetch version {version} is used to read from its leaders"),
    BROKER_UNREACHABLE("<source broker {broker} cannot be reached at its advertised address: >{reason}"),
    BROKER_NOT_RESPONDING("source broker {broker} has not responded since {since}: {reason}"),
    MISSING_ACL("missing ACL: allow the mirror's principal {operation} on {resourceType} {names}< at {source}>"),
    MIRROR_THROTTLE("throttled by throttle.rate or mirror.replication.throttled.rate"),
    SOURCE_QUOTA("throttled by a source quota"),
    DISK_FULL("{disks}"),
    NO_SPACE("takes no records, because a disk is full"),
    NOT_MIRRORING("not mirroring< {partitions}>: the destination log is offline", Remedy.CHECK_LOG),
    STATE_UNKNOWN("<the state of {partitions} is unknown: >{reason}"),
    STATE_NOT_LOADED("partition states cannot be loaded: {reason}"),
    STATE_NOT_STORED("the partition state {state} cannot be stored; retrying every second: {reason}"),
    WAITING("{reason}"),
    RETENTION_GAP(gap("")),
    COMPACTION_GAP(
            "the partition may contain deleted keys because it was not fetched for longer than delete.retention.ms",
            Remedy.RECOPY),
    DRAIN_WAITING("{seconds} s left, waiting for {count} of {total} topics: {topics}"),
    DRAIN_CONFIRMING("{seconds} s left, waiting for the source's confirmation"),
    SOURCE_WRITTEN(
            "the source has received {records} records since the drain, which are not mirrored: {topics}",
            Remedy.MOVE_PRODUCERS),
    SOURCE_TAIL(
            "the source has up to {records} records of stopped topics that the destination lacks: {topics}",
            Remedy.SALVAGE_TAIL),
    TAIL_SAVED("saved {records} records that only the source had"),
    TAIL_CONTINUES("more records remain to be saved; repeat the command"),
    TAIL_NOT_SAVED("the source's records cannot be saved now: {reason}", Remedy.REPEAT_SALVAGE),
    TAIL_TRANSACTION_OPEN(
            "a transaction is open on the source, so the records from its start on are not saved yet",
            Remedy.REPEAT_SALVAGE),
    TAIL_NEEDS_PARTITIONS(
            "the source has {partitions} partitions, and the destination has fewer; add them with `kagami topics alter ...`",
            Remedy.REPEAT_SALVAGE),
    TAIL_NOT_STOPPED("the topic is not stopped; only a failover or a drain leaves records to salvage"),
    TAIL_COPIED_BACK("the topic was pushed or mirrored back, so the source's newer records are no tail of this stop"),
    TAIL_RECOMPUTED(
            "after a consistent failover, applications compute their transactions again, also those that another application reads,"
                    + " so the commands skip them; use --transactions=append only for a producer that has no input to resume from"),
    TAIL_COMPACTED("the topic is compacted, so an appended record replaces any newer value of its key"),
    LEDGER_UNREADABLE("the loss ledger cannot be read, so its entries may be missing here: {reason}"),
    NOT_OFFLOADING("topics.offload matches {topics}, which cannot offload: {reason}"),
    OVERRIDE_REFUSED("topic {topic}: override {config}={value} was not synced: {reason}"),
    TOPICS_EXCLUDED(
            "paused because topics.exclude matches: {topics}; these topics stay read-only until they are stopped"),
    VENDOR_TOPICS("named like a vendor's internal topic", Remedy.EXCLUDE_TOPICS),
    TOPIC_NAMES_TAKEN("not mirrored because destination topics outside this mirror have the same names: {topics}"),
    SOURCE_TOPIC_NOT_MIRRORED("source topic {name} is not mirrored: {reason}<; the same applies to {others}>"),
    TOPICS_NOT_MIRRORED("not mirrored, or only partially: {topics}"),
    LISTING_FAILED("topics.include finds only exact names: {reason}"),
    NO_TOPIC_VISIBLE(
            "topics.include matches no topic at {source}; topics without a DESCRIBE or READ ACL for the mirror's principal are not listed"),

    // Config sync
    CONFIG_DIFFERS(config("{config} is {source} on the source and {destination} on the destination")),
    CONFIG_EXCLUDED(config(
            "{config} is {source} on the source and {destination} on the destination (topic.properties.exclude)")),
    CONFIG_REFUSED(config("{config}={source} on the source is not synced: {reason}")),
    CONFIG_HELD(
            config(
                    "held until it is undone (docs/mirror/undo.md), or `kagami mirrors recover {mirror} --topics {topic} --accept-config` deletes the held records: {change}")),
    CONFIG_NOT_APPLIED(config("held and not applied: {change}")),
    HELD_AFTER_STOP(config(
            "this cluster may have the only copy of records that the source has {removed}, so it suspends compaction and retention,"
                    + " and refuses DeleteRecords and configs that remove more;"
                    + " see docs/mirror/undo.md, or end that protection with the topic config {config}")),
    POLICY_SUSPENDED(
            config("the source may have changed cleanup.policy to {policy}, which nobody has accepted,"
                    + " so the end of the hold leaves the topic without a policy, and it grows"),
            Remedy.SET_CONFIGS),
    ACCEPT_REMOVES(
            "accepting the configs removes {records} of the present records per topic, possibly without a salvage file"),
    ACCEPT_REMOVES_AT_MOST(
            "accepting the configs removes up to {records} of the present records per topic, possibly without a salvage file"),
    ACCEPT_NOT_COUNTED("accepting the configs removes records that could not be counted: {reason}"),
    CONFIGS_DENIED(
            config("the source's topic configs cannot be read (TOPIC_AUTHORIZATION_FAILED)"),
            Remedy.ALLOW_DESCRIBE_CONFIGS),
    CONFIGS_WERE_DENIED(config("the source's topic configs cannot be read (TOPIC_AUTHORIZATION_FAILED)")),
    CONFIGS_NOT_READ(config("the source's topic configs were not read since the broker started")),
    PLACEHOLDERS(config("the destination has the placeholders {configs}")),
    PLACEHOLDERS_REMAIN(config("the destination has the placeholders {configs}"), Remedy.SET_CONFIGS),
    MORE_CONFIGS("{count} more configs; a failover with --dry-run lists them by topic"),

    // Group sync
    GROUPS_SYNCED(
            "{groups} source groups have offsets for these topics; {offsets} offsets were committed in the last sync"),
    GROUPS_SKIPPED("groups skipped because a member on the destination subscribes to the topic: {groups}"),
    GROUPS_AHEAD("groups ahead of the source: {groups}"),
    GROUPS_BEHIND("groups behind the source: {groups}"),
    GROUPS_CLAMPED("groups whose source offset was beyond the mirrored records: {groups}"),
    GROUPS_LEFT_OUT(
            "groups that would skip records, because their source offset is before the start position: {groups}"),
    GROUPS_GONE("groups gone from the source, whose offsets are kept: {groups}"),
    GROUPS_DESTINATION_ONLY("groups with no known offset on the source: {groups}"),
    GROUPS_DENIED("groups not synced because of a missing ACL: {groups}"),
    GROUPS_REFUSED("the destination had no room for the offsets of some groups, including {groups}"),
    GROUP_CONFIGS_DIFFER("group configs that are overridden or out of bounds on the destination: {groups}"),
    GROUP_CONFIGS_NOT_SYNCED("the configs of group {groups} are not synced: {reason}"),
    GROUP_CONFIGS_DENIED(
            "the configs of these groups cannot be read on the source and are not synced: {groups}",
            Remedy.ALLOW_GROUP_CONFIGS),
    QUOTAS_DIFFER("client quotas differ from the source's: {quotas}", Remedy.SYNC_QUOTAS),
    QUOTAS_KEPT("these quotas were set on the destination or synced from another source, and are kept: {quotas}"),
    QUOTAS_UNSUPPORTED("Kagami cannot enforce these quotas of the source: {quotas}"),
    QUOTA_FENCES(
            "these quotas seem meant to stop clients on the source, and are not synced: {quotas}", Remedy.SET_QUOTAS),
    QUOTAS_FROZEN(
            "quotas are not synced, because producers have started to migrate to the destination: {quotas}",
            Remedy.SET_QUOTAS),
    QUOTAS_PER_BROKER(
            "quotas apply per broker, and the source has {source} brokers but the destination {destination}, so equal quotas allow {percent}% of the total rate",
            Remedy.SET_QUOTAS),
    USER_IMPORT_COPIES_FENCES(
            "users are imported, so deleting them or changing their passwords on the source would also lock them out of the destination",
            Remedy.STOP_USER_IMPORT),
    USER_IMPORT_REVOKES(
            "this cluster serves applications, and the import changes or deletes these logins: {users}",
            Remedy.UNDO_USER_IMPORT),
    QUOTAS_DENIED("the source's quotas cannot be read, so they are neither compared nor synced", Remedy.ALLOW_QUOTAS),
    QUOTAS_UNKNOWN("quotas could not be compared or synced: {reason}"),
    SHARE_GROUPS(
            "these share groups may lack offsets until a sync finds their topics mirroring and all nodes upgraded: {groups}",
            Remedy.FINISH_GROUP_UPGRADE),
    STREAMS_GROUPS("streams groups are not served until all nodes are upgraded: {groups}", Remedy.FINISH_GROUP_UPGRADE),
    SHARE_REPEATS(
            "these share groups get up to {records} records that they have passed already: {groups}",
            Remedy.COPY_ACKNOWLEDGEMENTS),
    SHARE_STATE_DENIED(
            "the acknowledgements of share groups are not copied, because the mirror's principal lacks CLUSTER_ACTION on the other cluster",
            Remedy.ALLOW_CLUSTER_ACTION),
    DEAD_LETTER_QUEUES(
            "these share groups have a dead-letter queue, to which the destination does not write: {groups}",
            Remedy.WRITE_DEAD_LETTERS),
    OFFSETS_UNKNOWN("the destination's committed offsets are not known: {reason}"),
    OFFSETS_OUTDATED("group offsets may be out of date: their last sync failed"),
    OFFSETS_NOT_SYNCED(
            "group offsets may be out of date: they were not synced by the current coordinator since the topic was started"),
    OFFSETS_GO_BACK(
            "the groups of these topics go back to offsets whose output is mirrored, unless you add --latest-offsets: {names}"),
    PARTITIONS_NOT_COVERED("groups may skip work, because these partitions may lack their output: {partitions}"),
    GROUPS_NOT_COVERED("these groups may skip work, because their output is not known to be mirrored: {groups}"),
    OFFSETS_NOT_CLAMPED("group offsets may be out of range: {reason}"),

    // ACL sync
    ACLS_SYNCED("synced ACLs: {count}"),
    ACL_SYNC_OFF("acls.include and acls.exclude select no ACL"),
    NO_SOURCE_AUTHORIZER("the source has no authorizer"),
    NO_AUTHORIZER("the destination has no authorizer"),
    ACLS_NOT_ENFORCED(
            "{evidence}, but the destination has no authorizer, so every client has full access to it",
            Remedy.SET_AUTHORIZER),
    UNKNOWN_ACLS("ACLs skipped for an unknown resource type, pattern type, operation or permission: {count}"),
    MISSING_DENIES(
            "the source denies what the destination allows, because these DENYs are not synced: {acls}",
            Remedy.INCLUDE_ACLS),
    UNPROTECTED_RESOURCES(
            "everyone may use these resources, because none of their ACLs is synced and allow.everyone.if.no.acl.found is true: {resources}"),
    DENIED_SUPER_USERS("the source denies principals that are in the destination's super.users: {acls}"),
    FENCES_NOT_SYNCED(
            "these DENYs of the source do not apply to forwarded, stopped or pushed topics, or to any transactional ID of their writers, which have moved;"
                    + " to deny them on the destination too, add them there: {acls}"),
    STALE_ACLS(
            "ACLs deleted on the source are kept, because of the ACL filters, a topic that is forwarded, writable or no longer on the source,"
                    + " or a writer of such a topic, which keeps all its transactional IDs: {acls}"),
    EXTRA_ALLOWS("only the destination has these ALLOWs, and they grant more than the source's ACLs: {acls}"),
    EXTRA_DENIES("only the destination has {acls}"),
    WIDE_ALLOWS("synced ALLOWs also open topics that are not from this source: {acls}", Remedy.EXCLUDE_ACLS),
    CIDR_ALLOWS("these ALLOWs are skipped, because the source does not match CIDR ranges: {acls}"),
    OPEN_RESOURCES("resources without ACLs are open to everyone: {resources}", Remedy.CHECK_SOURCE_DEFAULT),
    SUPER_USERS("no ACL restricts the destination's super.users: {principals}", Remedy.CHECK_SUPER_USERS),
    TOPICS_LOCKED(
            "only super users can use these topics, because their ACLs were never synced: {topics}",
            Remedy.UNLOCK_TOPICS),
    MISSING_CREDENTIALS(
            "SCRAM credentials exist on the source only: {principals}< ({mechanism})>", Remedy.CREATE_CREDENTIALS),
    EXTRA_CREDENTIALS(
            "these SCRAM users can log in, although the source has deleted them or never had them: {principals}",
            Remedy.DELETE_CREDENTIALS),
    CREDENTIALS_OF_OTHER_CLUSTER(
            "the passwords of {principals} were imported from another cluster, {clusterId}", Remedy.CHOOSE_CREDENTIALS),
    LOGIN_NOT_OFFERED(
            "no listener< of node {nodes}> offers {methods}, which the source does<, for {principals}>",
            Remedy.OFFER_LOGIN),
    LOGIN_CERTIFICATE_INVALID(
            "a listener< of node {nodes}> has no valid certificate, which prevents logins< by {principals}>",
            Remedy.INSTALL_CERTIFICATE),
    LOGIN_IMPOSSIBLE(
            "no listener< of node {nodes}> can authenticate these principals of the source's ACLs: {principals}",
            Remedy.ADD_LOGIN),
    LOGIN_WITHOUT_RIGHTS(
            "the destination's ACLs allow nothing on the mirrored topics to {principals}", Remedy.GRANT_RIGHTS),
    LOGIN_RIGHTS_MISSING("the destination denies {principals} what the source allows: {rights}", Remedy.GRANT_RIGHTS),
    LOGIN_WITHOUT_PASSWORD(
            "these principals have no password on the destination, and are locked out unless they use a token, a certificate or another name: {principals}",
            Remedy.CREATE_CREDENTIALS),
    LOGIN_SETTING_DIFFERS(
            "listener {listener} has {key}={value}, but the source has {sourceValue}, so clients may be refused or get other names",
            Remedy.TRY_LOGIN),
    LOGIN_UNPROVEN("the logins of {principals} are unproven, because {reason}", Remedy.TRY_LOGIN),
    LOGINS_UNKNOWN("the logins are not fully checked, because {what} cannot be read: {reason}"),
    CLIENT_LOGIN_FAILED("{file} cannot log in< to listener {listener}>< on node {nodes}>: {reason}"),
    CLIENT_LISTENER_UNKNOWN(
            "{file} works on listener {listeners} only; name the application's listener with --listener"),
    CLIENT_RIGHTS_MISSING("{file} has these rights on the source only: {rights}", Remedy.GRANT_RIGHTS),
    CLIENT_RIGHTS_DENIED("{file} needs rights that the destination denies: {rights}", Remedy.GRANT_RIGHTS),
    CLIENT_RIGHTS_EXTRA("{file} has these rights on the destination only: {rights}"),
    CLIENT_NOT_COMPARED("{file} is tried on the destination, but its rights are not compared: {reason}"),
    CREDENTIALS_UNKNOWN("the source's SCRAM users cannot be listed: {reason}"),

    // Findings of a plan
    SOURCE_UNUSABLE("the source at {source} cannot be used: {reason}"),
    MIRROR_CONFIG("{warning}"),
    TOPIC_REFUSED("{reason}"),
    TOPIC_PREVIEW("{result}"),
    TOPIC_DENIED("allow the mirror's principal {operations} on the topic"),
    NOTHING_TO_MIRROR("no source topic would be mirrored"),
    READ_NOT_CHECKED(
            "READ ACLs were not checked: the source did not report the principal's operations, which needs Kafka 2.3"),
    CONFIGS_WOULD_NOT_SYNC("its configs would not be synced", Remedy.ALLOW_DESCRIBE_CONFIGS),
    CONFIGS_NOT_RETURNED("the source did not return its configs"),
    CONFIG_WOULD_BE_HELD("would be held until a recover with --accept-config, because it deletes records: {change}"),
    ACLS_WOULD_NOT_SYNC(
            "ACLs would not be synced, and only super users could use the topics", Remedy.ALLOW_DESCRIBE_CLUSTER),
    ACLS_NOT_LISTED("the source's ACLs cannot be listed: {reason}"),
    NO_TOPIC_LISTED(
            "the source lists no topic; if it has topics, the mirror's principal lacks READ and DESCRIBE_CONFIGS ACLs on them"),
    NO_GROUP_LISTED("the source lists no group", Remedy.ALLOW_DESCRIBE_GROUPS),
    FILTER_NOT_CHECKED("{config} could not be checked against the source"),
    PATTERN_UNMATCHED("{config}: {pattern} matches no {subject}<; did you mean {regex}?>"),
    PATTERN_QUOTED("{config}: {pattern} matches no {subject}; its quotes are part of the pattern"),
    PATTERN_GLOB("{config}: {pattern} looks like a glob, but is read as a regular expression; did you mean {regex}?"),
    SIZE_UNKNOWN("the size of the source topics is unknown: {reason}"),
    SIZE_ESTIMATED("the size in tiered storage is estimated from the local segments for topic {topics}"),
    FREE_SPACE_UNKNOWN("the destination's free disk space is unknown: {reason}"),
    DISK_TOO_SMALL("broker {broker} has {free} free and would receive {estimate}", Remedy.ADD_DISK_SPACE),

    // Findings of a check
    SOURCE_TIMED_OUT("the source did not respond within {seconds} s"),
    TOPICS_UNREADABLE("the source's topics cannot be read: {reason}"),
    NO_ACTIVE_TOPIC("no topic is being mirrored"),
    TOPIC_IS_NEW("it is new on the source, and is started at the next metadata refresh"),
    TOPIC_NAME_TAKEN("a destination topic outside this mirror has the same name<; it was {origin}>"),
    TOPIC_NOT_STARTED("mirroring could not be started: {reason}"),
    TOPICS_STOPPED("stopped, so newer records on the source are not mirrored", Remedy.RESTORE_OR_EXCLUDE),
    STOPPED_SOURCE_GROWS("stopped, but the source has received further records", Remedy.RESTORE_OR_EXCLUDE),
    STOPPED_LOSS_ON_SOURCE("stopped, and the source still has the records that the failover lost", Remedy.SALVAGE_TAIL),
    STOPPED_NOT_COMPARED(
            "stopped, and it is unknown whether the source has received further records", Remedy.RESTORE_OR_EXCLUDE),
    OWN_COPIES("skipped, because the source only mirrors these topics and the destination already has them"),
    COPY_FAILED_OVER(
            "the source has failed over its copy of this topic, so both clusters accept writes", Remedy.CHOOSE_WRITER),
    UPSTREAM_MIRROR(
            "the source is itself a copy: its upstream mirror {upstream} is {state}< with a lag of {lag} records>"),
    UPSTREAM_BEHIND(
            "the source is itself a copy and may lack records: its upstream mirror {upstream} is {state}< with a lag of {lag} records>",
            Remedy.CHECK_UPSTREAM),
    UPSTREAM_CHAIN("the lag does not cover the mirrors between the clusters {path}", Remedy.CHECK_UPSTREAM),
    UPSTREAM_UNKNOWN("the state of the source's own mirrors is unknown: {reason}", Remedy.CHECK_UPSTREAM),
    PARTITIONS_NOT_ADDED("increasing the partition count to {count} failed: {reason}"),
    PARTITION_COUNT("the source has {source} partitions, the destination {destination}"),
    PARTITION_STATE("{state}< ({details})>"),
    LAG_UNKNOWN("the lag is unknown, because the source has not confirmed its end offset<; {stall}>"),
    NOT_CAUGHT_UP("the mirror has not caught up yet<; {stall}>"),
    LAG_TOO_HIGH("the lag is above --max-lag<; {stall}>"),
    SYNC_FAILED("the last sync failed: {reason}"),
    SYNC_POSTPONED("the last sync left work for a later round: {reason}"),
    SYNC_NOT_MIRRORING("{topic}-{partition} was not mirroring"),
    SYNC_TOPIC_GONE("the offsets for topic {topic} are kept, because {reason}"),
    SYNC_TOPIC_UNCONFIRMED("the offsets for topic {topic} were not synced: {reason}"),
    SYNC_OFFSET_UNSTABLE(
            "the offset of group {group} for {topic}-{partition} waits for an open transaction on the source (UNSTABLE_OFFSET_COMMIT)"),
    SYNC_OFFSET_UNREADABLE(
            "the offset of group {group} for {topic}-{partition} cannot be read from the source: {reason}"),
    SYNC_READ_INCOMPLETE("not all groups were read: {reason}"),
    SYNC_GROUP_DENIED("{acl}, or add the group to groups.exclude"),
    SYNC_GROUP_ID_LIMIT(
            "group {group} is not synced, because the mirror has reached its limit on long group IDs; add it to groups.exclude"),
    SYNC_GROUP_TYPE("group {group} is a share group on only one of the clusters", Remedy.EXCLUDE_OR_DELETE_GROUP),
    SYNC_GROUP_UNREADABLE("group {group} cannot be read on the destination: {reason}"),
    SYNC_GROUP_CHANGED("group {group} changed on the destination during the sync"),
    SYNC_NOT_COMMITTED("the offsets of group {group} could not be committed on the destination: {reason}"),
    SYNC_NOT_STORED("the synced offsets could not be stored: {reason}"),
    SYNC_MORE_PROBLEMS("further problems are not shown"),
    SYNC_PENDING("the sync of {sync} has not completed yet"),
    LEDGER_ENTRIES("the loss ledger has {count} {kind}", Remedy.READ_LEDGER),
    COPY_DEFECT(
            "the copy differs or may differ from the source: the loss ledger has {kind} for partition {partitions}",
            Remedy.RECOPY_OR_ACKNOWLEDGE),
    QUORUM_UNAVAILABLE("{reason}"),
    QUORUM_AT_RISK("{reason}"),
    VOTER_REPLACING(
            "the metadata quorum {margin}: {nodes} cannot vote yet with a new metadata directory", Remedy.AWAIT_VOTER),
    VOTER_DOWN("the metadata quorum {margin}: there is no response from the voter on {nodes}", Remedy.START_VOTER),
    TOO_FEW_VOTERS(
            "the metadata quorum has too few voters ({count}), so the loss of one node can block a failover",
            Remedy.ADD_VOTERS),
    SHARE_STATE_STALLED(
            "delivery to share groups has stalled, because their coordinators do not store their state: {groups}",
            Remedy.CHECK_COORDINATORS),
    RETENTION_REDUCED(
            "this broker has {key}={value}, but the cluster still uses {key}={used}, which deletes less",
            Remedy.REVIEW_RETENTION),
    NODE_UNCHECKED("its limits and logs were not checked: {reason}", Remedy.CHECK_NODE),
    CERTIFICATE_EXPIRED(
            "the certificate {subject} in the {store} of {owner} expired at {time}", Remedy.RENEW_CERTIFICATE),
    CERTIFICATE_EXPIRING(
            "the certificate {subject} in the {store} of {owner} expires at {time}", Remedy.RENEW_CERTIFICATE),
    CERTIFICATE_NOT_YET_VALID(
            "the certificate {subject} in the {store} of {owner} is not valid before {time}",
            Remedy.CHECK_CERTIFICATE_CLOCK),
    CERTIFICATE_REJECTED("its certificate is rejected, so other nodes cannot open connections to it: {reason}"),
    CERTIFICATE_FILES_UNUSABLE(
            "the current certificate files of {owner} are not in use: {reason}", Remedy.CORRECT_CERTIFICATE_FILES),
    CERTIFICATE_LACKS_HOST(
            "the certificate of {owner} does not name the advertised host {host}, so clients that verify host names cannot connect",
            Remedy.NAME_ADVERTISED_HOST),
    CERTIFICATE_CA_CHANGED(
            "the renewed certificate of {owner} is from another root CA, which applications may not trust",
            Remedy.TRY_LOGIN),
    CERTIFICATE_AWAITS_NODES(
            "the new certificate files of {owner} are not in use yet, because these nodes have other CAs or do not respond: {addresses}",
            Remedy.COMPLETE_CA_CHANGE),
    SHARDS_NOT_LOADED(
            "the coordinator has not loaded these partitions, so their clients wait and their size is unknown"),
    FINDINGS_OMITTED("{count} more findings of this kind are not listed"),
    COORDINATOR_FULL(
            "groups and transactional IDs take {used} of {limit} bytes, so consumers and transactional producers may be refused",
            Remedy.FREE_COORDINATOR),
    COORDINATOR_NEAR_LIMIT(
            "groups and transactional IDs need {needed} of {limit} bytes once a consumer joins each group<, if node {lostNode} fails>",
            Remedy.FREE_COORDINATOR),
    SHARD_NEAR_LIMIT(
            "a coordinator partition has {used} of at most {limit} groups or transactional IDs", Remedy.FEWER_IDS),
    HEAP_OVERCOMMITTED("the configured limits allow {used} bytes in a heap of {limit} bytes", Remedy.FIT_HEAP),
    LOG_HEAP_NEAR_LIMIT(
            "replicas and segments take about {used} bytes of heap, and their share is {limit} bytes",
            Remedy.RAISE_HEAP),
    REPLICAS_NEAR_LIMIT(
            "the broker hosts {used} replicas, and refuses new topics and partitions above {limit}", Remedy.RAISE_HEAP),
    SEGMENTS_NEAR_LIMIT(
            "the logs have {used} segments, and roll late from {limit} on, which delays retention and compaction",
            Remedy.RAISE_HEAP),
    PRODUCERS_NEAR_LIMIT(
            "the logs hold {used} of at most {limit} producer entries, and the retry of an evicted producer can be stored twice",
            Remedy.FEWER_PRODUCERS),
    FILES_NEAR_LIMIT(
            "{used} file descriptors are open or reserved for logs, and connections are refused above {limit}",
            Remedy.RAISE_FILES),
    CONNECTIONS_NEAR_LIMIT("{used} of at most {limit} connections are open", Remedy.RAISE_CONNECTIONS),
    BELOW_MIN_ISR("the ISR is below min.insync.replicas, so a failover would wait", Remedy.RESTORE_REPLICAS),
    ISR_DISKS_FULL("the ISR is below min.insync.replicas, so a failover would wait", Remedy.FREE_DISKS),
    UNDER_REPLICATED("under-replicated"),
    NO_SPARE_REPLICA(
            "the replication factor is not above min.insync.replicas, so the loss of one node can block a failover",
            Remedy.ADD_REPLICAS),
    NO_SPARE_INTERNAL_REPLICA(
            "{topic} would be created with too few replicas to tolerate the loss of one node",
            Remedy.RAISE_REPLICATION),
    REPLICAS_UNAVAILABLE(
            "there is no leader, or too few in-sync replicas respond, so a failover would wait",
            Remedy.CHECK_READINESS),
    REPLICAS_FULL("too few replicas have room for records: {disks}"),
    DISK_HUNG(
            "the disk of {directory} on node {nodeId} hangs: the {operation} of {file} has not returned for {seconds} s",
            Remedy.CHECK_HUNG_DISK),
    DAMAGE_PENDING(
            "offsets {firstOffset} to {lastOffset} are damaged and not repaired yet< ({reason})>", Remedy.AWAIT_REPAIR),
    DAMAGE_LOST(
            "offsets {firstOffset} to {lastOffset} are affected by damage of which no intact copy was found, so consumers miss records",
            Remedy.ACKNOWLEDGE_LOSS),
    OFFLOADED_OBJECT_LOST(
            "the object with offsets {firstOffset} to {lastOffset} was lost and no verifiable copy was found, so consumers wait there unless it is back",
            Remedy.BRING_OBJECT_BACK),
    DAMAGE_REPAIRED("damage was found and repaired (segments: {count})"),
    RECOVERY_SALVAGED(
            "recovery truncated a log at a torn or damaged write, and saved the bytes after it in {file}",
            Remedy.REVIEW_RECOVERY_FILE),
    FILE_DAMAGED("the file {file} is damaged and cannot be rewritten", Remedy.FIX_DISK_AND_SCRUB),
    SCRUB_INCOMPLETE("the scrub could not verify {count} of the logs, first {reason}", Remedy.FIX_DISK_AND_SCRUB),
    SCRUB_OVERDUE("no scrub pass has been completed for {days} days", Remedy.RUN_SCRUB),
    SCRUB_UNREACHABLE("the result of its scrub is unknown: {reason}", Remedy.SCRUB_AGAIN),
    SCRUB_UNSUPPORTED("its release has no scrub", Remedy.UPGRADE_NODE),
    CHECK_UNFINISHED("the check did not finish on node {nodeId}"),

    // Rounds of the backup
    BACKUP_CURRENT("the last complete point in {url} is {seconds} s old, under the prefix {prefix}"),
    BACKUP_OLD(
            "the last complete point in {url} is {seconds} s old, so a recovery would lose everything since",
            Remedy.FIX_BACKUP),
    BACKUP_ABSENT("the cluster has stored no complete point in {url} yet", Remedy.FIX_BACKUP),
    BACKUP_FROZEN("the cluster is not backed up while it is frozen"),
    BACKUP_AWAITS_UPGRADE("the backup begins when all nodes run a release that has it"),
    BACKUP_URL_DIFFERS("its bucket.url is {own}, but the cluster's backup is in {url}", Remedy.ALIGN_BUCKET_URL),
    BUCKET_HAS_ONLY_COPY(
            "bucket.url cannot be changed or removed, because {url} may have the only copy of records of {topics}",
            Remedy.KEEP_BUCKET_URL),
    BUCKET_LACKS_OFFLOADED(
            "{url} has neither the points nor the offloaded records of {topics}, so the backup waits",
            Remedy.CONFIRM_EMPTIED),
    LEADER_AWAITS_BUCKET(
            "the leader must rebuild its log from the bucket, and serves no client until then: {reason}",
            Remedy.RESTORE_BUCKET),
    BUCKET_DOWNLOADING("it is still downloading {size} of {topics} from the bucket"),
    BUCKET_DOWNLOAD_NO_SPACE(
            "it lacks the disk space to download {size} of {topics}, and reads them from the bucket",
            Remedy.MAKE_ROOM_FOR_DOWNLOAD),
    BUCKET_DOWNLOAD_FAILED(
            "it cannot download {size} of {topics} from the bucket, and keeps trying: {reason}", Remedy.CHECK_BUCKET),
    BACKUP_NOT_SHARED("it does not find the objects that node {coordinator} sees in {url}", Remedy.SHARE_BUCKET),
    BACKUP_DIRECTORY_EMPTY("{url} has none of the points that the cluster has stored there", Remedy.MOUNT_BUCKET),
    BACKUP_STEP_FAILED("a step of the backup failed, and is retried: {reason}"),
    BACKUP_NO_LEADER("not backed up without a leader"),
    BACKUP_TOPIC_CHANGED("the topic, its leader or its log changed during the backup round, which is repeated"),
    BACKUP_BACKLOG("older records are still being uploaded"),
    OFFLOAD_BEHIND("mirroring waits until the disks have offloaded older records to the bucket", Remedy.CHECK_BUCKET),
    OFFLOADED_BEYOND_CUT(
            "a consistent failover needs the bucket, because some records after the cut are not on the disk"),
    BACKUP_UPLOAD_SLOW("the upload did not finish within the backup round", Remedy.CHECK_BUCKET),
    BACKUP_AWAITS_REPLICAS("not backed up until the replicas have confirmed the leader's log", Remedy.CHECK_ISR),
    BACKUP_LOG_UNREADABLE("the log cannot be read for the backup: {reason}", Remedy.CHECK_DISK),
    BACKUP_WITHOUT_SECRETS("the points lack the SCRAM users and secret broker configs, because {reason}"),
    BACKUP_KEY_DIFFERS(
            "its key file cannot open the secrets that node {coordinator} stores in the points", Remedy.SHARE_KEY_FILE),
    BACKUP_OBJECT_LOST(
            "the object {key} is missing or damaged, so the backup lacks offsets {firstOffset} to {lastOffset} of {log} until the leader has uploaded them again",
            Remedy.VERIFY_BACKUP),
    BACKUP_HISTORY_DAMAGED(
            "the bucket has lost objects such as {key}, so points from before {time} may be unrecoverable",
            Remedy.VERIFY_BACKUP),
    BACKUP_NOT_AUDITED("the objects in the bucket could not be checked: {reason}", Remedy.SCRUB_BUCKET),
    BACKUP_NOT_COLLECTED(
            "expired objects cannot be deleted, so the bucket grows: {reason}", Remedy.CHECK_BUCKET_RIGHTS),
    BACKUP_PIN_OLD("the pin {pin} has kept its point in the bucket for {days} days", Remedy.REMOVE_PIN),
    BACKUP_PIN_DAMAGED("the pin {pin} needs the object {key}, which is missing or damaged", Remedy.VERIFY_BACKUP),
    BACKUP_MOVED("the backup has begun anew, because bucket.url has changed from {url}", Remedy.REVIEW_OLD_BACKUP),
    BACKUP_EMPTIED(
            "the backup has begun anew, because its last point under the prefix {prefix} has disappeared",
            Remedy.PROTECT_BUCKET),
    BACKUP_QUORUM_RECOVERED(
            "the backup has begun anew, because the metadata quorum was recovered", Remedy.REVIEW_OLD_BACKUP),
    BACKUP_OF_LOST_CLUSTER(
            "this cluster has started with empty directories, but the bucket has the data of its cluster ID under the prefix {prefix}, up to {time}",
            Remedy.RECOVER_BACKUP),
    BACKUP_FORKED(
            "the backup has begun anew, because {point} comes from a copy of this cluster, or its disks were rolled back",
            Remedy.REVIEW_OLD_BACKUP),

    // Requests to the bucket
    BUCKET_DENIED("access to the bucket is denied: {reason}", Remedy.CHECK_BUCKET_RIGHTS),
    BUCKET_THROTTLED("the bucket throttles requests: {reason}", Remedy.REDUCE_BUCKET_LOAD),
    BUCKET_UNAVAILABLE("the bucket is unavailable: {reason}", Remedy.CHECK_BUCKET),
    BUCKET_MISCONFIGURED("the bucket cannot be used as it is configured: {reason}", Remedy.CORRECT_BUCKET),
    BUCKET_READS_FAIL("the readers of {partition} wait for records in the bucket: {reason}", Remedy.RESTORE_BUCKET),
    BUCKET_PIN_MISSING(
            "the pin {pin} is gone or keeps another point, so records that this cluster still reads from another's backup can be collected",
            Remedy.COPY_INHERITED),
    BUCKET_OBJECT_MISSING("the bucket lacks the object {key}"),
    BUCKET_OBJECT_DAMAGED("an object in the bucket is damaged: {reason}"),
    BUCKET_OBJECT_UNSUPPORTED("a later release has written the object {key}", Remedy.UPGRADE_NODE),

    // Findings of a verification
    NO_TOPIC_SELECTED("no topic of the mirror is selected"),
    NO_RECORD_SELECTED("no mirrored record lies in the selected offsets"),
    NO_SUCH_PARTITION("partition {partition} is not among the partitions that can be compared"),
    TOPIC_NOT_SERVED("the source does not serve the topic: {error}"),
    SOURCE_END_UNKNOWN("the source's end offset is unknown: {reason}"),
    ALIGNMENT_PENDING("the log is not aligned with the source yet"),
    STOP_OFFSET_UNKNOWN("the offset at which it failed over is unknown"),
    FAILED_OVER("failed over, so group offsets, configs and records after the failover were not compared"),
    RESTORED_NOT_COMPARED(
            "the failover has restored handed-over records, which were not compared, because the source has them in other batches"),
    ACLS_NOT_COMPARED("ACLs were not compared, because acls.include and acls.exclude select none"),
    GROUPS_FILTERED("only the groups that groups.include and groups.exclude select were compared"),
    RECORDS_DIFFER("partition {partition}< on broker {broker}> first differs at offset {offset}: {reason}"),
    RECORDS_NOT_COMPARED("partition {partition}< on broker {broker}> from offset {offset}: {reason}"),
    OFFSETS_NOT_MIRRORED("{count} source offsets were not mirrored when the verification began"),
    OFFSETS_BELOW_START("{count} source offsets are below the destination's log start offset"),
    OFFSETS_DELETED("{count} offsets were already deleted on the source or on a replica"),
    OFFSET_NOT_REACHED(
            "partition {partition} has not reached offset {offset}, where the source ended before the mirror started"),
    RECORDS_UNDECIDED(
            "{count} records exist on only one side, and records beyond the compared ones may have replaced them"),
    BATCHES_COMPACTED(
            "{count} batches are compacted differently, so only the records that both sides have were compared"),
    TOMBSTONES_MISSED(
            "partition {partition} may have missed tombstones from offset {offset} on, so keys that the source has deleted may still exist",
            Remedy.RECOPY),
    LOSSES_RECORDED("the loss ledger has entries for these partitions ({kinds})", Remedy.READ_LEDGER),
    LOSSES_UNKNOWN("recorded losses were not checked: {reason}"),

    // Results of commands
    TOPIC_MIRRORED(
            "the topic belongs to mirror {mirror}, and follows its source; change it there, or stop mirroring it first"),
    TOPIC_IN_OTHER_MIRROR("the topic belongs to mirror {mirror}"),
    TOPIC_NOT_IN_MIRROR("the topic does not belong to mirror {mirror}"),
    TOPIC_STOPPING("mirror {mirror} is still stopping the topic; retry when all its partitions are STOPPED"),
    TOPIC_STOPPED("the topic is stopped"),
    TOPIC_PAUSED("the topic is paused", Remedy.RESUME),
    STAYS_PAUSED("the topic stays paused because it matches \"{rule}\" in topics.exclude"),
    EXCLUDED_BY_RULE("the topic matches \"{rule}\" in topics.exclude"),
    ALREADY_MIRRORED("the topic is already mirrored", Remedy.RECOPY_TOPIC),
    TOPIC_ID_DIFFERS(
            "a destination topic with this name exists with ID {id}, but the source topic has ID {sourceId}<, and {reason}>",
            Remedy.DELETE_TOPIC),
    MIRRORING_FAILED("mirroring failed: partition {partitions}"),
    START_OF_FAILED("the topic is already mirrored and has failed: partition {partitions}", Remedy.RECOVER),
    START_WOULD_TRUNCATE("destination records would be truncated: {offsets}", Remedy.TRUNCATE_LOCAL),
    START_UNALIGNED("destination records would be truncated: {offsets}", Remedy.FROM_SCRATCH),
    START_NOT_COMPARED("the destination's records could not be compared with the source's: {reason}"),
    START_KEEPS_OFFSETS(
            "these groups may keep offsets that they committed on the destination: {groups}", Remedy.RESTORE_INSTEAD),
    START_KEEPS_CONFIGS(
            "these config changes are held because they may delete records: {configs}", Remedy.RESTORE_INSTEAD),
    START_KEEPS_GAPS("partition {partitions} may differ from the source, because {reason}", Remedy.RECOPY_TOPIC),
    NOTHING_TO_RESTORE("the topic is already mirrored"),
    RESTORE_OF_ACTIVE("these groups still consume the topic on the destination: {groups}", Remedy.STOP_CONSUMERS),
    RESTORE_OF_DRAINED("the topic was drained, so its applications may have moved here for good"),
    RESTORE_LEAVES_OUT(
            "not restored, because they failed over more than a day ago and have taken writes: {topics}",
            Remedy.NAME_TO_RESTORE),
    RECOPY_TRUNCATES(
            "the recopy truncates {offsets} offsets and replaces any that differ from the source's; the source no longer has up to {missing} of them"),
    RECOVER_LEAVES_OUT(
            "a pattern does not truncate this topic, because it holds records that the source may have removed",
            Remedy.NAME_TO_RECOVER),
    RESTORE_CREATES("the topic is missing on the destination, and is copied in the background"),
    RESTORE_TRUNCATES("{offsets} offsets that the source does not have are {action}: {ranges}"),
    RESTORE_RECOPIES("partition {partitions} is copied again, because {reason}"),
    RESTORE_KEEPS_HELD(
            "held changes stay held; records that the source has {removed} are kept if the destination still has them"),
    RESTORE_MISSES_VALUES(
            "in partition {partitions}, keys that were written since the failover may be left without a value, because compaction has replaced the earlier one and the source has deleted it"),
    RESTORE_MISSES_RECORDS(
            "in partition {partitions}, records that were deleted on the destination since the failover cannot be copied again, because the source has deleted them too"),
    RESTORE_SKIPS_RECOPY(
            "partition {partitions} may differ from the source, but is not copied again, because that would remove held records"),
    RESTORE_RESETS_OFFSETS("these groups get the source's offsets: {groups}"),
    RESTORE_DELETES_OFFSETS("these groups lose the offsets that the source does not have: {groups}"),
    RESTORE_SKIPS_GROUPS("these groups have members on the destination, so their offsets are not reset: {groups}"),
    RESTORE_RESETS_CONFIGS("configs are reset: {configs}"),
    RESTORE_PENDING("the restore has not finished<: {reason}>", Remedy.AWAIT_RESTORE),
    STOP_OF_UNKNOWN("the state is unknown for partition {partitions}", Remedy.FORCE),
    STOP_OF_UNALIGNED("the log is not known to be aligned with the source in partition {partitions}", Remedy.FORCE),
    STOP_OF_RECOPY(
            "the topic is being recopied and is not known to have caught up; if its previous records were already truncated, `kagami ledger --mirror {mirror}` lists their salvage files",
            Remedy.FORCE),
    RECOPY_BEGAN("a recopy of {topics} began while the command ran", Remedy.REPEAT),
    ALREADY_STOPPED("the topic was already stopped at {time}: {receipt}"),
    NOTHING_TO_STOP("the topic is already stopped"),
    STOP_WITHOUT_SOURCE("the source did not respond; a stop works without it, a drain does not"),
    STOP_AWAITS_LEADERS("the failover waits until all partitions of these topics have a leader: {names}"),
    STOP_BLOCKED("the failover would not finish now: {reason}"),
    STOP_INCLUDES_UNALIGNED(
            "these topics are not aligned with the source, so they may have records that it has lost: {names}"),
    STOP_MISSED_TOPICS(
            "these topics joined the mirror during the failover and are still read-only, so repeat it for them: {names}"),
    RECORDS_LEFT_OUT("{text}"),
    PARTITIONS_LEFT_OUT("the source has {source} partitions, of which {destination} were mirrored"),
    STOP_PENDING(
            "the stop is recorded and still in progress; not all partitions are writable yet< ({partitions})><; {disks}><. {quorum}>"),
    RECEIPT_PENDING("all partitions are writable, but the receipt is not written yet<; {disks}><. {quorum}>"),
    DRAIN_OF_PAUSED("the topic cannot be drained because it is paused", Remedy.RESUME_OR_STOP),
    DRAIN_OF_FAILED(
            "the topic cannot be drained because mirroring has failed for partition {partitions}",
            Remedy.RECOVER_OR_STOP),
    DRAIN_BLOCKED("a drain would time out unless this changes: {reason}"),
    DRAIN_AWAITS_QUIET(
            "a drain would wait until applications have not used the source for {seconds} s; the preview cannot tell whether they have stopped"),
    NOT_DRAINED("the topic was not drained within {seconds} s and is still mirrored: {reason}", Remedy.DRAIN_AGAIN),
    DRAIN_NO_METADATA("the source returned no metadata for the topic ({error})"),
    DRAIN_PARTITIONS_DIFFER("the source has {sourcePartitions} partitions and the destination {partitions}"),
    DRAIN_END_UNKNOWN("the source end offset is unknown: {reason}< ({detail})>"),
    DRAIN_SOURCE_BEHIND("the source ends at offset {offset}, below the destination< ({detail})>"),
    DRAIN_NOT_MIRRORING("the partition is in state {state}< ({detail})>"),
    DRAIN_LAG("{records} records are not mirrored yet< ({detail})>"),
    DRAIN_OPEN_TRANSACTION("a transaction that began at offset {offset} is still open on the source"),
    DRAIN_NOT_IDLE("caught up; waiting until the source has been idle for {seconds} s"),
    DRAIN_PRODUCERS("producers still write to the source"),
    DRAIN_DISK_FULL("a disk is full"),
    DRAIN_TAIL_UNCONFIRMED("the last batches are not confirmed: {reason}"),
    DRAIN_SYNC_FAILED("the final sync before the stop failed: {reason}"),
    DRAIN_SWITCH_FAILED("the switch was abandoned: {reason}"),
    DRAIN_UNCONFIRMED("waiting for the source to confirm end offsets, group offsets and configs"),
    STOPPED_FIRST("the topic was not drained because another command stopped it first; see its receipt"),
    SUPERSEDED("the topic was changed after this operation began", Remedy.REPEAT),
    OPERATION_EXPIRED("the operation expired before it changed this topic", Remedy.REPEAT),

    // The plan of a push
    PUSH_CREATES(
            "the topic is created on the target (partitions: {partitions}, replication factor: {replicas})< with {configs}>"),
    PUSH_ORIGIN("this cluster's topic has not come from the target, but was {origin}"),
    PUSH_RECREATES(
            "the target's own records are salvaged, and then its topic is deleted and created again, because {reason}"),
    PUSH_SALVAGED_EARLIER(
            "records that only the target had are in unacknowledged salvage files (files: {files})",
            Remedy.READ_LEDGER),
    PUSH_SALVAGED("what only the target had is in salvage files (records: {records})", Remedy.READ_LEDGER),
    PUSH_BACKED_UP(
            "the tail that was already saved has a second copy in TAIL_BACKUP files (records: {records}); append it only from its TAIL_SALVAGED or TARGET_SALVAGED files",
            Remedy.READ_LEDGER),
    PUSH_ADDS_PARTITIONS("the target's topic grows from {target} to {partitions} partitions"),
    PUSH_BACKLOG("offsets to push: {offsets}, with about {megabytes} MB"),
    PUSH_ADVANCES(
            "{offsets} offsets below the log start are filled and deleted on the target, which costs it about {seconds} s of CPU time and {megabytes} MB; keep its consumers away until then"),
    PUSH_HOLES(
            "about {offsets} offsets without a visible record (runs: {runs}) become transaction markers, which costs the target"
                    + " about {seconds} s of CPU time and {megabytes} MB, and two round trips per run"),
    PUSH_CONFIGS("until the handover, the target's topic has {configs}"),
    PUSH_HISTORY_DELETED(
            "the target has deleted records that have expired on this cluster too, in partition {partitions}; they are not pushed"),
    PUSH_RECENT_WRITERS("the producer IDs {producers} have recently written to the target's topic"),
    PUSH_RECENT_PLAIN_WRITERS("producers without idempotence have recently written to the target's topic"),
    ALREADY_PUSHED("the topic is already pushed"),
    PUSH_MARKER_CLIENTS(
            "kafka-python 2.0.2 delivers pushed markers as records, and @platformatic/kafka 1.35.0 can crash on them; if either reads the topic, export it instead"),
    PUSH_EXCLUDED_CONFIGS(
            "the new topic does not get {configs}, because of topic.properties.exclude; set that on the target if it is needed"),
    PUSH_ACTIVE_CONSUMERS(
            "the groups {groups} have members on the target, which read what is pushed and can auto-create a deleted topic; stop them unless they are meant to stay there"),
    PUSH_RESTORES_OFFSETS(
            "the groups {groups} get their offsets back on the recreated topic, but none above the records that both clusters have"),
    PUSH_DROPS_OFFSETS(
            "the groups {groups} lose any offsets that they have for the topic; stop their members and allow the mirror's principal READ on them first"),
    PUSH_LOWERED_OFFSETS(
            "these groups had read beyond the records that both clusters are known to have, and continue at a lower offset on the target: {offsets}"),
    PUSH_OFFSETS_NOT_RESTORED(
            "these offsets were not restored, because the target refuses them or the group has committed another; set them with kafka-consumer-groups.sh: {offsets}"),
    PUSH_CONFIGS_KEPT(
            "the target's configs are left as they are, and can still be the push's, such as unlimited retention; a later push and its end restore them"),
    PUSH_CONFIGS_CHANGED("somebody else has set {configs} on the target during the push, and that stays"),
    TARGET_ACLS_NOT_LISTED(
            "the target's ACLs were not compared with this cluster's, which needs DESCRIBE on its cluster: {reason}"),
    TARGET_ALLOWS_MORE("ACLs are not pushed, and the target allows what this cluster denies: {differences}"),
    TARGET_ALLOWS_LESS(
            "ACLs are not pushed, and the target denies what this cluster allows, so change it before the applications move: {differences}"),
    PUSH_PENDING("the change is recorded, but the target's configs are not set yet: {reason}"),

    // Refusals of a push
    PUSH_OF_READ_ONLY("the topic is read-only on this cluster; drain it or fail it over first"),
    TOPIC_PUSHED("the topic is pushed by mirror {mirror}", Remedy.END_PUSH),
    NOT_PUSHED("the topic is not pushed by this mirror", Remedy.DESCRIBE_PUSHES),
    PUSH_STARTING(
            "operation {operation} is changing the topic's push; wait for it with `kagami mirrors wait NAME {operation}`"),
    PUSH_UNSUPPORTED("a push needs Apache Kafka 2.8 or later, and message format 2: {reason}"),
    PUSH_DENIED("the target denies the mirror's principal {operations} on {resource}", Remedy.ALLOW_ON_TARGET),
    PUSH_ACTIVE_WRITERS(
            "producers are still writing to the target's partition {partitions}< (producer IDs {producers})>",
            Remedy.STOP_WRITERS),
    PUSH_OTHER_TOPIC(
            "the target uses this name for a topic of its own, and this cluster's topic was {origin}",
            Remedy.EXCLUDE_OTHER_TOPIC),
    PUSH_TAIL(
            "the target has a tail that this cluster never had, in partition {partitions}< ({detail})>",
            Remedy.RECREATE_TARGET),
    PUSH_TOMBSTONES_GONE(
            "this cluster may have removed tombstones that the target lacks, so deleted keys could return in partition {partitions}",
            Remedy.RECREATE_TARGET),
    PUSH_HISTORY_MISSING(
            "the target has deleted records that this cluster retains, in partition {partitions}",
            Remedy.RECREATE_TARGET),
    PUSH_TOPIC_TAKEN(
            "another client has created the target's topic before the push could; stop the clients that use it, and save any records that it has;"
                    + " then delete it, which loses them, and create it with {replicas} replicas and the configs ({configs}) before you repeat the push"),
    PUSH_PLAN_OUTDATED(
            "somebody else has changed the configs of the target's topic since the plan, so it was not deleted; repeat the command"),
    PUSH_TOO_MANY_OFFSETS(
            "the target's {offsets} group offsets for the topic are too many to save; note those of unused groups, and then delete them"),
    PUSH_CONFIGS_CONFLICT(
            "somebody else has set {configs} on the target, which would alter pushed records; undo that, or end the push with --off and start it again"),
    PUSH_EXCEEDS_RETENTION(
            "with the markers for its holes, partition {partition} takes about {bytes} bytes on the target, so retention.bytes={limit} would delete records;"
                    + " raise it on this cluster, export the topic instead, or add --accept-config"),
    PUSH_MORE_PARTITIONS(
            "the topic has {target} partitions on the target and {partitions} on this cluster; end a running push with --off, and add the missing ones on this cluster"),
    PUSH_START_TOO_HIGH(
            "partition {partition} starts {offsets} offsets above the target's end, and a push fills at most {limit}",
            Remedy.EXPORT),
    PUSH_TOO_SPARSE(
            "partition {partition} has about {offsets} offsets without a visible record, and a push fills at most {limit}",
            Remedy.EXPORT),

    // Failures and delays of a pushed partition
    PUSH_FOREIGN_WRITE(
            "another producer< (ID {producerId})> has written to the target at offset {offset}",
            Remedy.RECREATE_TARGET),
    PUSH_DIFFERS("the target differs from this cluster at offset {offset}: {reason}", Remedy.RECREATE_TARGET),
    PUSH_UNVERIFIABLE(
            "the target has an unconfirmed record at offset {offset}, where this cluster's log is compacted",
            Remedy.RESTORE_PUSH_LEADER),
    PUSH_TARGET_REPLACED("the topic was deleted or recreated on the target", Remedy.RECREATE_TARGET),
    PUSH_TARGET_TRUNCATED(
            "the target has lost acknowledged records: its end offset fell from {previous} to {offset}",
            Remedy.PUSH_AGAIN),
    PUSH_REJECTED("the target rejects the batch at offset {offset} with {error}< ({detail})>", Remedy.RECOVER),
    PUSH_UNREADABLE("the batch at offset {offset} cannot be pushed: {reason}", Remedy.RECOVER),
    PUSH_FENCING("waiting up to {seconds} s, because an unanswered write may still reach the target"),
    PUSH_RETRYING("the push is retrying: {reason}"),
    PUSH_OPEN_TRANSACTION("waiting for the transaction that is open at offset {offset}"),
    PUSH_SKIPPED("{offsets} offsets were deleted on this cluster before they were pushed"),
    PUSH_FAILED("the push has failed for {partitions}; the first because {reason}"),

    // Handovers
    HANDED_OVER(
            "every visible record is equal on the target, and it has the group offsets< (groups: {groups})>; restart the topic's clients there"),
    HANDOVER_CONFIGS("the target's topic gets {configs}"),
    HANDOVER_OLDER_RECORDS(
            "the target keeps records below this cluster's log start offset, in partition {partitions}",
            Remedy.DELETE_OLDER),
    HANDOVER_LAG("offsets left to push or compare: {offsets}< ({reason})>"),
    HANDOVER_ACTIVE_GROUPS("the groups {groups} still have members on this cluster", Remedy.STOP_CONSUMERS),
    HANDOVER_TARGET_GROUPS(
            "the groups {groups} have members on the target, so it would refuse their offsets", Remedy.STOP_CONSUMERS),
    HANDOVER_GROUP_TYPES(
            "the target has groups of another type under the IDs {groups}, or does not support their type",
            Remedy.FREE_GROUP_IDS),
    HANDOVER_GROUP_CONFIGS(
            "the target overrides, lacks or refuses these group configs: {groups}", Remedy.SET_GROUP_CONFIGS),
    HANDOVER_REWINDS("the groups {groups} are further on the target, and get this cluster's lower offsets"),
    HANDOVER_COMMIT_FAILED("the offsets of group {group} cannot be committed on the target: {reason}"),
    HANDOVER_KEEPS_OFFSETS("the groups {groups} have stayed on the target, and keep their offsets there"),
    HANDOVER_OFFSETS_CHANGED(
            "somebody else has changed the offsets of the groups {groups} on the target during the push, and those stay, so the groups may repeat or skip records;"
                    + " to move this cluster's instead, delete them there before the handover"),
    HANDOVER_OFFSETS_UNCHECKED(
            "the push has no record of the target's offsets of the groups {groups}, so this cluster's replace them even if somebody has changed them;"
                    + " to keep them, add the groups to groups.exclude before the handover"),
    HANDOVER_FOLLOWS_ACLS(
            "the ACL sync follows the target again once the records are copied back, so a failover then lacks the rights that are still missing there"),
    HANDOVER_RESTORED("all handed-over records, up to offset {lastOffset}, are restored"),
    HANDOVER_SKIPS_GROUPS(
            "the offsets of the groups {groups} are not committed on the target, because the mirror's filters exclude them"),
    HANDOVER_DELETES(
            "the target's {configs} would delete records that this cluster keeps, on both clusters; remove that from topic.properties.exclude, or set the target's original value on this cluster"),
    HANDOVER_SHORTENS_RETENTION("this cluster's {configs} would delete records that the target has kept so far;"
            + " set the target's original value on this cluster, or add --accept-config, whose dry run counts them"),
    HANDOVER_CANCELLED("the topic was not handed over, and is writable on this cluster<: {reason}>"),
    HANDOVER_OFFSETS_DIFFER("the groups {groups} have other offsets on the target than on this cluster"),
    STOP_OF_COPY_BACK(
            "the topic was handed over, and is not known to have copied the pushed records back; a failover restores them from this cluster's disks, but lacks what the source got since",
            Remedy.FORCE),
    HANDOVER_LOST(
            "the source has lost offsets {firstOffset} to {lastOffset} since they were handed over; this cluster retains them",
            Remedy.TAKE_BACK),
    HANDOVER_NOT_RESTORED(
            "handed-over records that were not copied back cannot be read for partition {partitions}; after a failover, those nodes keep what they have as salvage files"),
    HANDOVER_NOT_IN_POINT(
            "the recovered point lacks handed-over records of partition {partitions}, which had not been copied back, so a failover cannot restore them;"
                    + " to get them, recover a point from before the handover",
            Remedy.FORCE),
    HANDOVER_RETAINS_NOTHING(
            "not all nodes are upgraded, so the target has the only copy of the pushed records until they are copied back"),
    HANDOVER_NO_STATUS("the partition leaders have not reported yet"),
    HANDOVER_RETRYING("a step is repeated: {reason}"),
    HANDOVER_RESTORING_CONFIGS("the target's configs are being restored"),
    HANDOVER_REOPENING("the topics cannot be made writable yet: {reason}"),
    HANDOVER_RUNNING("a handover of the topic is running", Remedy.CANCEL_HANDOVER),
    NOT_HANDED_OVER(
            "the topic was not handed over within {seconds} s, and is writable on this cluster",
            Remedy.HAND_OVER_AGAIN),
    HANDOVER_AWAITS_TOPIC(
            "the topic is mirrored again, but it moves together with {other}, whose handover has not finished; keep its clients stopped. If the target is lost, fail it over with --force"),
    HANDOVER_PENDING(
            "the handover has not finished, and the topic is read-only on this cluster: {reason}",
            Remedy.AWAIT_HANDOVER),

    // Forwarding
    FORWARD_PLAN(
            "writes go to the source with the mirror's credentials, which need the ACL {operation} on topic {topic} there"),
    FORWARD_NO_AUTO_CREATION("while any topic is forwarded, this cluster creates no topic automatically"),
    FORWARD_NO_DELETIONS(
            "DeleteRecords is not forwarded, so Kafka Streams cannot purge a repartition topic, which grows on both clusters until the drain"),
    FORWARD_NO_LATER_TOPICS(
            "topics that the mirror starts or discovers later refuse writes until they are forwarded too"),
    LATER_TOPICS_READ_ONLY(
            "topics that were started or resumed after forwarding began are not forwarded, and refuse writes: {topics}",
            Remedy.FORWARD_LATER_TOPICS),
    FORWARD_NO_REPOINTING_BACK(
            "to move a consumer back to the source, restart it; if its address is only repointed, it can stall without an error"),
    FORWARD_NO_REPOINTED_TRANSACTIONS(
            "stop transactional producers before the drain, and restart them; if one is only repointed, this cluster can acknowledge a commit whose records stay on the source"),
    FORWARD_OFF("the topic refuses writes, so producers that still use this cluster for it fail"),
    FORWARD_IN_USE("producers on this cluster have written {records} records within the last minute", Remedy.MOVE_BACK),
    FORWARD_UNPROTECTED(
            "this cluster has no authorizer, so every client that can connect may write to the source's topic"),
    FORWARD_DENIED("the source denies the mirror's principal {operation} on {resource}", Remedy.GRANT_WRITE),
    FORWARD_UNAVAILABLE("writes cannot be forwarded< in partition {partitions}>: {reason}", Remedy.REPAIR_OR_STOP),
    FORWARD_UNKNOWN("the writers of partition {partitions} are not known: {reason}"),
    FORWARD_SETTLING(
            "partition {partitions} has just begun to forward, changed its leader or missed a response; waiting for late writes"),
    FORWARD_SWITCHING("a drain or a failover is switching the topic, so forwarding was not changed"),
    STOP_FORECAST("{text}"),
    FORWARD_ENDS("forwarding ends, so its producers on this cluster keep running and no longer write to the source"),
    DRAIN_CANCELLED(
            "a pause or forward --off has cancelled the drain; after a pause, forwarded topics keep forwarding"),
    FORWARD_TRANSACTIONAL(
            "topic {topic} is forwarded to the mirror's source, and transactions cannot be forwarded",
            Remedy.MOVE_AT_DRAIN),
    TOPIC_FORWARDED("writes to the topic are forwarded, and would fail without mirroring", Remedy.END_FORWARDING),
    DIRECT_WRITERS(
            "{records} of {total} recent records were written to the source directly, by {producers}",
            Remedy.MOVE_DIRECT_WRITERS),
    TRANSACTIONAL_WRITERS("transactions are written to the source by {producers}", Remedy.MOVE_AT_DRAIN),
    GROUPS_WAITING("the members of these groups wait for partitions: {groups}"),
    OFFSETS_NOT_WRITTEN_BACK(
            "the offsets of these moved groups are not committed on the source, so moving back would repeat records: {groups}"),
    OFFSETS_CHANGED_ON_SOURCE(
            "somebody else has changed the offsets of these moved groups on the source, so they continue from those: {groups}"),
    TOPICS_ON_BOTH_CLUSTERS(
            "these topics exist on both clusters and are not mirrored, so a moved application lacks the source's records: {topics};"
                    + " add them to topics.exclude if that is intended, or else save this cluster's records before you replace them with mirrored topics"),
    GROUP_TOPICS_NOT_FORWARDED(
            "the groups {groups} have members on this cluster and have read topics that are not forwarded: {topics};"
                    + " mirror and forward those, or the groups miss their records, or repeat them after moving back"),
    GROUP_IDS_SHARED("these groups wait for members on the source that read other topics: {groups};"
            + " a group moves as a whole, so move those members too"),
    CHANGELOGS_INCOMPLETE(
            "Kafka Streams would restore an incomplete state, or could not write to its internal topics, for these groups: {groups};"
                    + " stop their instances on this cluster until the changelogs are complete, or reset the applications"),
    CHANGELOGS_UNKNOWN(
            "the source's topics could not be listed; if any of these groups uses Kafka Streams, check that its changelogs are mirrored: {groups}"),
    SOURCE_GROUPS_UNDECIDED(
            "these groups may use assign() or are rebalancing, and have not been watched for long enough to tell whether they read on the source: {groups};"
                    + " a drain watches them for about 30 seconds"),
    SOURCE_GROUPS_UNCONFIRMED(
            "these groups use assign(), are rebalancing, or have members such as Kafka Connect workers, so the source does not show what they read: {groups};"
                    + " make sure that they no longer read these topics there"),
    GROUPS_ON_SOURCE(
            "these groups have members on the source, or have just committed there: {groups}",
            Remedy.MOVE_APPLICATIONS),
    SOURCE_GROUPS_UNKNOWN("the groups with members on the source are not known: {reason}");

    private static final Map<String, StatusCode> BY_NAME =
            Stream.of(values()).collect(Collectors.toMap(Enum::name, code -> code));

    private static final Map<StatusCode, List<String>> VALUE_NAMES = new ConcurrentHashMap<>();

    private final String template;
    private final Remedy remedy;

    StatusCode(String template) {
        this(template, null);
    }

    StatusCode(String template, Remedy remedy) {
        this.template = template;
        this.remedy = remedy;
    }

    private static String gap(String consequence) {
        return "the source deleted offsets {firstOffset} to {lastOffset} before they were mirrored" + consequence;
    }

    private static String stall(String reason) {
        return "no progress< in {partitions}>: " + reason + "< ({detail})>";
    }

    private static String config(String difference) {
        return "<topic {topics}: >" + difference;
    }

    static Optional<StatusCode> named(String code) {
        return Optional.ofNullable(BY_NAME.get(code));
    }

    String template() {
        return template;
    }

    /** Null if there is no specific one. */
    Remedy remedy() {
        return remedy;
    }

    List<String> valueNames() {
        return VALUE_NAMES.computeIfAbsent(
                this, code -> Template.names(template + (remedy == null ? "" : remedy.template())));
    }

    /** @param values those that are not optional, in the order in which the cause and then the remedy first use them */
    public Notice of(Object... values) {
        List<String> names = valueNames();
        assert values.length == names.size() : this + " takes " + names;
        Map<String, String> named = new HashMap<>();
        for (int i = 0; i < Math.min(values.length, names.size()); i++) {
            named.put(names.get(i), String.valueOf(values[i]));
        }
        return new Notice(name(), named);
    }
}
