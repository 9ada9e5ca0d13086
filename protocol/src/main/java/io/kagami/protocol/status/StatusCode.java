package io.kagami.protocol.status;

import static io.kagami.protocol.status.Consequence.DIFFERS;
import static io.kagami.protocol.status.Consequence.LOSES;
import static io.kagami.protocol.status.Consequence.REPEATS;
import static io.kagami.protocol.status.Consequence.SKIPS;
import static io.kagami.protocol.status.Consequence.TEARS;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The catalogue of causes, each with its {@link Consequence}, {@link Template} and remedy. The names of codes and values are stored, and scripts rely on
 * them, so only the wording may change. Add a code only if a script must act differently on it; otherwise pass a {@code reason} to a general code.
 */
public enum StatusCode {
    // General codes, whose reason is written where it is found
    PARTITION_ERROR(DIFFERS, "{reason}"),
    MIRROR_NOTE(DIFFERS, "{reason}"),
    COMMAND_NOTE(DIFFERS, "{reason}"),
    SYNC_NOTE(DIFFERS, "{reason}"),
    GROUP_SYNC_FAILED(DIFFERS, "{reason}"),
    NOT_CHECKED(DIFFERS, "{reason}"),
    NOTHING_SELECTED(DIFFERS, "{reason}"),

    // Source states
    CONNECTED(DIFFERS, "connected"),
    CONNECTING(DIFFERS, "connecting"),
    SOURCE_UNREACHABLE(DIFFERS, "the source has been unreachable since {since}: {reason}", Remedy.CHECK_SOURCE),
    WRONG_CLUSTER(
            DIFFERS,
            "the cluster at the mirror's address has the ID {clusterId}, but this mirror is pinned to {pinnedId}",
            Remedy.CORRECT_ADDRESS),
    SOURCE_IS_DESTINATION(
            DIFFERS,
            "the mirror's address leads to the destination cluster itself (ID {clusterId}), and a cluster cannot mirror itself",
            Remedy.REPLACE_MIRROR),

    // Frozen clusters
    CLUSTER_FROZEN(
            DIFFERS,
            "this cluster is frozen at its recovery point of {point}, and does not follow the source",
            Remedy.USE_FROZEN),
    FROZEN_FAILOVER(
            LOSES,
            "the topics lack all that the source has received since {point}. This cluster stays frozen, so it has no retention, compaction or backup",
            Remedy.TAKE_OVER),
    FROZEN_HANDOVER(
            DIFFERS, "this frozen cluster keeps its copy read-only, and mirrors the topic only after a take-over"),

    // Consistent failover
    CUT_DISABLED(DIFFERS, "the mirror keeps no consistent cut, because {reason}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_UNPROVEN(DIFFERS, "no consistent cut is proven<: {reason}>", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_DENIED(DIFFERS, "the source denies access to topic {name}", Remedy.ALLOW_INTERNAL_TOPICS),
    CUT_TOPIC_HIDDEN(DIFFERS, "the source hides the topic {name}"),
    CUT_RECORD_UNKNOWN(DIFFERS, "the record at offset {offset} of {partition} cannot be decoded: {reason}"),
    CUT_GROUPS_DENIED(DIFFERS, "the source denies DESCRIBE on these groups: {groups}", Remedy.ALLOW_OR_EXCLUDE_GROUPS),
    CUT_FORWARDED(
            DIFFERS,
            "a cut could drop the acknowledged writes of forwarded topics: {names}",
            Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_SOURCE_IS_MIRROR(DIFFERS, "the source only mirrors these topics, and so lacks their commits: {names}"),
    CUT_TOO_LARGE(
            DIFFERS,
            "the group offsets and the waiting transactions exceed the limit of a cut<: {reason}>",
            Remedy.REDUCE_CUT),
    CUT_RECORDS_MISSED(DIFFERS, "records of {partition} were deleted or compacted before they were read"),
    CUT_MISMATCH(DIFFERS, "the markers and the source's transaction log do not match for {producer}"),
    CUT_RESTARTED(
            DIFFERS, "a transaction was not kept although the mirror has caught up, so the proof has begun again"),
    CUT_FAILED(DIFFERS, "the cut cannot be read from the source or stored: {reason}"),
    CUT_WAITS_FOR_TOPICS(DIFFERS, "the cut waits until these partitions are mirrored: {partitions}"),
    CUT_WAITS_FOR_RECORDS(DIFFERS, "the cut waits for the records of {partitions}"),
    CUT_WAITS_FOR_TRANSACTIONS(DIFFERS, "the cut waits for open transactions in {partitions}", Remedy.FIND_HANGING),
    CUT_WAITS_FOR_PAUSE(
            DIFFERS,
            "the cut cannot count the commits of these transactional IDs before they pause: {transactionalIds}",
            Remedy.UPGRADE_TRANSACTIONS),
    CUT_WAITS_FOR_COMMITS(
            DIFFERS, "the cut waits for the markers or the input of these transactional IDs: {transactionalIds}"),
    CUT_OMITS_TOPICS(
            SKIPS,
            "these topics are outside the cut, so they fail over as they are, with their latest group offsets: {names}"),
    CUT_INCOMPLETE(
            DIFFERS, "a failover can tear transactions until these topics have joined the cut: {names}<; {reason}>"),
    CUT_TOPICS_TORN(
            SKIPS, "transactions that used these topics can be torn, because the cut is reached without them: {names}"),
    CUT_TOPICS_BEHIND(
            SKIPS,
            "these topics can lack records that are older than the cut, so groups without transactions may skip work: {names}"),
    CUT_WOULD_BE_SPENT(
            SKIPS,
            "transactions use {names}, so this failover can tear them, and it costs these topics their consistent cut: {others}",
            Remedy.SPEND_CUT),
    CUT_IN_USE(
            DIFFERS,
            "an earlier consistent failover of these topics has not ended: {names}",
            Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_NEEDS_TOPICS(
            DIFFERS,
            "a consistent failover must include all topics that transactions use, but lacks {names}",
            Remedy.INCLUDE_CUT_TOPICS),
    CUT_TOPICS_STOPPED(
            DIFFERS, "these topics of the cut were stopped without it: {names}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_TOPICS_REFILLING(
            DIFFERS, "these topics are being restored or copied again: {names}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_GROUPS_ACTIVE(
            DIFFERS,
            "members of these transactional groups can still commit their earlier work on this cluster: {groups}",
            Remedy.STOP_MEMBERS),
    CUT_STATE_AHEAD(
            DIFFERS,
            "the cut is old, and these transactional groups already run on this cluster, so their local state can have records beyond it: {groups}",
            Remedy.RESET_LOCAL_STATE),
    CUT_LOG_TRUNCATED(
            DIFFERS, "the log of {partition} has lost records that the cut includes", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_LOG_REPAIRED(
            DIFFERS,
            "the log of {partition} was repaired from the source, which may have compacted its records",
            Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_LOG_CLEANED(DIFFERS, "retention or compaction has passed the cut in {partition}", Remedy.FAIL_OVER_WITHOUT_CUT),
    CUT_LOG_UNREADABLE(
            DIFFERS, "the log of {partition} cannot be compared with the cut: {reason}", Remedy.RESTORE_LEADER),
    CUT_NOT_REACHED(
            DIFFERS,
            "no partition becomes writable before these have reached the cut: {partitions}",
            Remedy.ABANDON_CUT),
    CUT_ABSENT(
            TEARS,
            "exactly-once results are not guaranteed through a failover, because no consistent cut is proven<: {reason}>",
            Remedy.STORE_MODE),
    CUT_NOT_USED(
            TEARS, "the failover does not use a consistent cut, so transactions can be torn or repeated<: {reason}>"),
    CUT_OLD(
            DIFFERS,
            "the consistent cut is {age} old, so a failover to it would drop more than the accepted lag<: {reason}>"),
    CUT_AVAILABLE(
            TEARS,
            "the mirror has a consistent cut, which is {age} old; this failover can tear or repeat transactions, unlike one with --consistent"),
    CUT_FORECAST(
            DIFFERS,
            "the cut is {age} old; {commits} committed transactions, counted per partition, would be dropped<, of which {lostCommits} have no known input>,"
                    + " and only those whose input was copied are computed again;"
                    + " {offsets} offsets ({bytes} bytes) with {plainRecords} plain records would be truncated< (salvage={salvage})>"),
    CUT_LOSES(
            LOSES,
            "the cut loses {plainRecords} plain records and up to {commits} committed transactions, counted per partition;"
                    + " applications compute again only those whose input was copied, and {lostCommits} have no known input"),
    CUT_COUNTED(
            DIFFERS,
            "for transaction version 1, the cut assumes that the source wrote no late duplicate marker and had no stale leader"),
    CUT_REACHED(DIFFERS, "the failover has reached the consistent cut, which was {age} old"),
    CUT_MISSED(
            SKIPS,
            "the failover did not reach the consistent cut, so transactions can be torn or repeated<: {reason}>"),
    CUT_GROUPS_UNSET(SKIPS, "these groups get no offset from the cut, so their auto.offset.reset applies: {groups}"),
    CUT_GROUPS_BLOCKED(
            SKIPS,
            "this cluster cannot take the offsets of these transactional groups: {groups}",
            Remedy.UNBLOCK_GROUPS),
    CUT_OFFSETS_FAILED(DIFFERS, "the group offsets of the cut cannot be set: {reason}", Remedy.FAIL_OVER_WITHOUT_CUT),

    // The stored failover
    FAILOVER_STORED(DIFFERS, "the failover follows the mirror's configs: {configs}"),
    CUT_DISCARDS_MUCH(
            LOSES,
            "the cut would discard {span} of copied records: {plainRecords} plain records, and {commits} committed transactions, counted per partition."
                    + " A failover without the cut keeps them, but can tear or repeat transactions",
            Remedy.CHOOSE_FAILOVER),

    // Schema registries
    REGISTRY_NOT_READY(
            LOSES,
            "the schema registry of {name} {reason}, and Karapace does not start without a new record",
            Remedy.SKIP_SCHEMA_IDS),
    REGISTRY_TAIL(
            DIFFERS,
            "the source has records of the schema registry in {topic} that can conflict with newer schemas, and that the other topics can need",
            Remedy.SALVAGE_SCHEMAS_FIRST),

    // Offset gaps
    OFFSET_GAP_FORECAST(
            DIFFERS,
            "{offsets} offsets per topic would be skipped, at most {largest} in one partition;"
                    + " a later push writes a marker for each, which takes about {seconds} s and {megabytes} MB on the target"),
    OFFSET_GAP_END_UNKNOWN(
            SKIPS,
            "the source's end offset is not known for these partitions, so their offset gap counts from the mirrored end: {names}"),
    OFFSET_GAP_RATE_UNKNOWN(
            DIFFERS,
            "the offset gap cannot be estimated, because the source's rate was never measured for these partitions: {names}",
            Remedy.GIVE_OFFSET_GAP),
    OFFSET_GAP_RATE_ASSUMED(
            DIFFERS,
            "the source's rate was never measured for these partitions, so their offset gap assumes the mirror's highest: {names}"),
    OFFSET_GAP_TOO_LARGE(
            DIFFERS,
            "the offset gap of these partitions would exceed {limit} offsets, or the largest offset: {names}",
            Remedy.GIVE_OFFSET_GAP),
    OFFSET_GAP_MISSED(SKIPS, "the topic was stopped without an offset gap", Remedy.REPEAT_WITH_OFFSET_GAP),
    OFFSET_GAP_EXCEEDED(SKIPS, "the source has used offsets above the offset gap in these partitions: {names}"),

    // Partition failures
    LOGS_DIVERGE(
            DIFFERS,
            "the logs diverge: {evidence}; the destination log ends at {endOffset} in epoch {epoch}; aligning them"
                    + " would truncate {offsets} offsets, [{startOffset}, {endOffset}); nothing was truncated because {config} is false",
            Remedy.FOLLOW_SOURCE),
    EMPTY_LOG_DIVERGES(
            DIFFERS,
            "the logs diverge: {evidence}; the destination log is empty at offset {endOffset}; aligning them would"
                    + " move it back by {offsets} offsets, [{startOffset}, {endOffset}); it was not moved because {config} is false",
            Remedy.REWIND_LOG),
    DIVERGENCE_NOT_LOCATED(DIFFERS, "the logs diverge at an unknown offset: {reason}"),
    DIVERGENCE_NOT_CONFIRMED(DIFFERS, "{evidence}, but no record differs"),
    TAIL_DIFFERS(DIFFERS, "the last destination records differ from the source's at the same offsets"),
    LOCAL_RECORDS(
            DIFFERS,
            "{offsets} destination offsets, [{startOffset}, {endOffset}), are not on the source; nothing was truncated",
            Remedy.TRUNCATE_LOCAL),
    NO_ALIGNMENT_POSITION(
            DIFFERS,
            "no alignment position: the {offsets} destination offsets, [{startOffset}, {endOffset}), have no known common history with the source; nothing was truncated",
            Remedy.FROM_SCRATCH),
    OFFSET_OUT_OF_RANGE(
            DIFFERS, "offset {offset} is out of range on the source, whose log start offset is {sourceStartOffset}"),
    TOPIC_DELETED(DIFFERS, "the topic was deleted on the source; the destination keeps its records", Remedy.STOP_TOPIC),
    TOPIC_RECREATED(
            DIFFERS,
            "the topic was recreated on the source: its ID is {topicId}, was {previousId}; nothing was truncated",
            Remedy.REPLACE_TOPIC),
    PREDECESSOR_KEPT(
            DIFFERS,
            "the source has recreated the topic, so a failover gives the applications only the new one; the old one is kept",
            Remedy.DECIDE_ON_PREDECESSOR),
    SOURCE_OFFSET_DECREASED(
            DIFFERS,
            "the topic was recreated on the source: its {bound} offset decreased from {previous} to {offset} in leader epoch {epoch}",
            Remedy.REPLACE_TOPIC),
    PARTITIONS_REMOVED(DIFFERS, "the topic has {source} partitions on the source and {destination} on the destination"),
    RETENTION_GAP_HALTED(DIFFERS, gap("; retention.gap.policy is halt"), Remedy.ACCEPT_GAP),
    RETENTION_GAP_KEPT(
            DIFFERS,
            gap(
                    "; continuing would delete {offsets} destination offsets, [{startOffset}, {endOffset}), which are kept because {reason}"),
            Remedy.DELETE_KEPT_RECORDS),
    REVERSE_MIRROR(
            DIFFERS,
            "the reverse mirror is not stopped: the source mirrors topic {topic} from this cluster (mirror {mirror} on the source, path {path}); nothing was truncated",
            Remedy.STOP_REVERSE_MIRROR),
    MIRROR_LOOP(
            DIFFERS,
            "mirroring topic {topic} would create a loop: its records on the source come from this cluster (path {path}); nothing was truncated",
            Remedy.BREAK_LOOP),
    EPOCH_DECREASED(
            DIFFERS,
            "the source leader epoch decreased from {previous} to {epoch}, which can happen after a restore from backup; mirroring is halted",
            Remedy.COMPARE_AGAIN),
    EPOCH_JUMPED(
            DIFFERS,
            "source leader epoch jumped to {epoch} while the destination's is {destination}; a jump of more than {limit} is treated as an error",
            Remedy.ACCEPT_EPOCH),
    EPOCH_TOO_HIGH(DIFFERS, "source leader epoch {epoch} exceeds the supported maximum of {limit}"),
    EPOCH_UNKNOWN(DIFFERS, "the source has no end offset for leader epoch {epoch} of the last destination batch"),
    EPOCH_OUT_OF_ORDER(DIFFERS, "the source sent leader epoch {epoch} at offset {offset} after epoch {previous}"),
    CORRUPT_BATCH(DIFFERS, "invalid data from the source: {reason}", Remedy.QUARANTINE),
    BATCH_TOO_LOW(
            DIFFERS,
            "the source responded to a fetch from offset {offset} with batches that end at {endOffset}",
            Remedy.QUARANTINE),
    BATCH_TOO_HIGH(
            DIFFERS,
            "the source sent a batch at offset {offset}, at or above its high watermark {highWatermark}",
            Remedy.QUARANTINE),
    BATCH_OVERLAPS(
            DIFFERS,
            "the source responded to a fetch from offset {offset} with a batch that begins at {baseOffset} and overlaps mirrored records",
            Remedy.UNSUPPORTED_SOURCE),
    READ_DENIED(DIFFERS, "the source denies READ on topic {topic}", Remedy.ALLOW_READ),
    SOURCE_OUTAGE(DIFFERS, "the source responded to a fetch with {error}", Remedy.CHECK_SOURCE_LOG),
    FETCH_TOO_LARGE(
            DIFFERS, "the fetch response for this partition alone is too large: {reason}", Remedy.RAISE_FETCH_LIMIT),
    FETCH_UNSUPPORTED(
            DIFFERS, "source broker {broker} supports Fetch up to version {version}; at least {minimum} is required"),
    LOG_OFFLINE(DIFFERS, "the destination log is offline", Remedy.CHECK_LOG),
    LOG_RESET_FAILED(DIFFERS, "the destination log cannot be reset to offset {offset}: {reason}"),
    TRUNCATION_FAILED(DIFFERS, "removing destination records failed: {reason}"),
    LEDGER_WRITE_FAILED(DIFFERS, "{loss}; the ledger cannot be written: {reason}"),
    RECOPYING(DIFFERS, "the partition is being recopied at an operator's request"),
    STOP_STATE_LOST(
            DIFFERS,
            "the stored state of this stop was lost, as after an unclean election in __mirror_state; the partition was already writable"),
    UNCLASSIFIED(DIFFERS, "{text}"),

    // Stalls
    STALL_FAILED(DIFFERS, stall("the partition has failed or is being retried"), Remedy.DESCRIBE_FAILED),
    STALL_LOG_OFFLINE(DIFFERS, stall("the destination log is offline"), Remedy.CHECK_LOG),
    STALL_LOG_BLOCKED(DIFFERS, stall("writes to the destination log directory do not complete"), Remedy.CHECK_DISK),
    STALL_SOURCE_UNREACHABLE(DIFFERS, stall("the source leader does not respond")),
    STALL_ALIGNMENT(DIFFERS, stall("the log is not aligned with the source yet")),
    STALL_PRIORITY(DIFFERS, stall("the partition is waiting for priority.topics to catch up")),
    STALL_NOT_FETCHING(DIFFERS, stall("no source leader accepts fetch requests for the partition")),
    STALL_THROTTLED(DIFFERS, stall("a source quota or a mirror throttle delays fetch requests")),
    STALL_LINK_BUSY(DIFFERS, stall("the backlogs of other partitions fill the link to the source")),
    STALL_REPLICATION(DIFFERS, stall("the followers have not replicated the fetched records"), Remedy.CHECK_ISR),
    STALL_NO_DATA(DIFFERS, stall("the source returns no usable records for the partition")),
    STALL_NO_LEADER(DIFFERS, stall("the destination partition has no leader"), Remedy.CHECK_READINESS),

    // Notes on a mirror or a partition
    LEADER_ONLY_FETCH(
            DIFFERS,
            "the source names a preferred read replica, so Fetch version {version} is used to read from its leaders"),
    BROKER_UNREACHABLE(DIFFERS, "<source broker {broker} cannot be reached at its advertised address: >{reason}"),
    BROKER_NOT_RESPONDING(DIFFERS, "source broker {broker} has not responded since {since}: {reason}"),
    MISSING_ACL(
            DIFFERS, "missing ACL: allow the mirror's principal {operation} on {resourceType} {names}< at {source}>"),
    MIRROR_THROTTLE(DIFFERS, "throttled by throttle.rate or mirror.replication.throttled.rate"),
    SOURCE_QUOTA(DIFFERS, "throttled by a source quota"),
    DISK_FULL(DIFFERS, "{disks}"),
    NO_SPACE(DIFFERS, "takes no records, because a disk is full"),
    NOT_MIRRORING(DIFFERS, "not mirroring< {partitions}>: the destination log is offline", Remedy.CHECK_LOG),
    STATE_UNKNOWN(DIFFERS, "<the state of {partitions} is unknown: >{reason}"),
    STATE_NOT_STORED(DIFFERS, "the partition state {state} cannot be stored; retrying every second: {reason}"),
    WAITING(DIFFERS, "{reason}"),
    RETENTION_GAP(DIFFERS, gap("")),
    COMPACTION_GAP(
            DIFFERS,
            "the partition may contain deleted keys because it was not fetched for longer than delete.retention.ms",
            Remedy.RECOPY),
    SOURCE_WRITTEN(
            DIFFERS,
            "the source has received {records} records since the drain, which are not mirrored: {topics}",
            Remedy.MOVE_PRODUCERS),
    SOURCE_TAIL(
            DIFFERS,
            "the source has up to {records} records of stopped topics that the destination lacks: {topics}",
            Remedy.SALVAGE_TAIL),
    TAIL_SAVED(DIFFERS, "saved {records} records that only the source had"),
    TAIL_CONTINUES(DIFFERS, "more records remain to be saved; repeat the command"),
    TAIL_NOT_SAVED(DIFFERS, "the source's records cannot be saved now: {reason}", Remedy.REPEAT_SALVAGE),
    TAIL_TRANSACTION_OPEN(
            DIFFERS,
            "a transaction is open on the source, so the records from its start on are not saved yet",
            Remedy.REPEAT_SALVAGE),
    TAIL_NEEDS_PARTITIONS(
            DIFFERS,
            "the source has {partitions} partitions, and the destination has fewer; add them with `kagami topics alter ...`",
            Remedy.REPEAT_SALVAGE),
    TAIL_KEYS_UNPLACED(
            DIFFERS,
            "the keys of the source's new topic (partitions: {source}) have no certain place in the old one (partitions: {destination}), because {reason}",
            Remedy.PRODUCE_KEYS_AGAIN),
    TAIL_NOT_STOPPED(DIFFERS, "the topic is not stopped; only a failover or a drain leaves records to salvage"),
    TAIL_COPIED_BACK(
            DIFFERS, "the topic was pushed or mirrored back, so the source's newer records are no tail of this stop"),
    TAIL_RECOMPUTED(
            DIFFERS,
            "after a consistent failover, applications compute their transactions again, also those that another application reads,"
                    + " so the commands skip them; use --transactions=append only for a producer that has no input to resume from"),
    TAIL_REPLACES_VALUES(
            LOSES,
            "the topic is compacted, and its tail could replace values that were written since the failover, so it was not appended",
            Remedy.REVIEW_OR_FORCE_TAIL),
    LEDGER_UNREADABLE(DIFFERS, "the loss ledger cannot be read, so its entries may be missing here: {reason}"),
    NOT_OFFLOADING(DIFFERS, "topics.offload matches {topics}, which cannot offload: {reason}"),
    OVERRIDE_REFUSED(DIFFERS, "topic {topic}: override {config}={value} was not synced: {reason}"),
    CONNECT_OFFSETS_EXCLUDED(
            REPEATS,
            "the offsets of MSK Connect are not mirrored, so its source connectors would start over after a failover: {topics}",
            Remedy.INCLUDE_CONNECT_OFFSETS),
    MIRRORMAKER_COPY_UNSURE(
            DIFFERS,
            "it is either MirrorMaker's copy of a topic of this cluster, or a third cluster's topic of that name",
            Remedy.EXCLUDE_COPIES),
    MIRRORMAKER_COPIES(
            DIFFERS,
            "these source topics are not mirrored, because they look like MirrorMaker's copies of this cluster's topics: {topics}",
            Remedy.EXCLUDE_COPIES),
    PREFIX_MISSING(DIFFERS, "the topics of this mirror begin with {prefix}, and a command takes their full names"),
    PREFIX_READ_ONLY(
            DIFFERS,
            "a mirror with topics.prefix never writes to its source, so it cannot forward, push, hand over or undo",
            Remedy.PRODUCE_AGAIN),
    PREFIX_OPEN(
            DIFFERS,
            "a mirror with a prefix syncs no ACLs, and every client of this cluster could use these topics: {topics}",
            Remedy.PROTECT_PREFIX),
    PREFIX_EFFECT(DIFFERS, "with the prefix {prefix}, {effect}<: {topics}><: {groups}><. {advice}>"),
    VENDOR_TOPICS(DIFFERS, "named like a vendor's internal topic", Remedy.EXCLUDE_TOPICS),
    TOPIC_NAMES_TAKEN(
            DIFFERS,
            "not mirrored because destination topics outside this mirror have the same names: {topics}",
            Remedy.USE_PREFIX),
    SOURCE_TOPIC_NOT_MIRRORED(LOSES, "source topic {name} is not mirrored: {reason}<; the same applies to {others}>"),
    LATER_TOPICS_UNDECIDED(
            DIFFERS,
            "the source's new topics are not mirrored, and nothing says that this is intended",
            Remedy.CHOOSE_LATER_TOPICS),

    // Config sync
    CONFIG_DIFFERS(DIFFERS, config("{config} is {source} on the source and {destination} on the destination")),
    CONFIG_EXCLUDED(
            DIFFERS,
            config(
                    "{config} is {source} on the source and {destination} on the destination (topic.properties.exclude)")),
    CONFIG_REFUSED(DIFFERS, config("{config}={source} on the source is not synced: {reason}")),
    CONFIG_HELD(
            DIFFERS,
            config("held until " + UndoAdvice.FOR_CONFIG.offer()
                    + ", or `kagami mirrors accept {mirror} --topics {topic}` deletes the held records: {change}")),
    CONFIG_NOT_APPLIED(DIFFERS, config("held and not applied: {change}")),
    HELD_AFTER_STOP(
            DIFFERS,
            config(
                    "this cluster may have the only copy of records that the source has {removed}, so it suspends compaction and retention,"
                            + " and refuses DeleteRecords and configs that remove more;"
                            + " `kagami mirrors accept NAME --topics TOPICS` ends that protection, as does the topic config {config}")),
    POLICY_SUSPENDED(
            DIFFERS,
            config("the source may have changed cleanup.policy to {policy}, which nobody has accepted,"
                    + " so the end of the hold leaves the topic without a policy, and it grows"),
            Remedy.SET_CONFIGS),
    KEPT_RECORDS(DIFFERS, "{why} (kept records: {records}); an accept {effect}"),
    KEPT_ACCEPTED(DIFFERS, "accepted: {why}"),
    KEPT_REMAINS(DIFFERS, "records that stay kept as {kind}: <{bound} >{records}", Remedy.REVIEW_KEPT),
    KEPT_INCOMPLETE(DIFFERS, "the list of kept records may be incomplete, because {reason}"),
    KEPT_CHANGED(
            DIFFERS,
            "what is kept of the topic has changed since the preview, so it was not accepted",
            Remedy.REVIEW_KEPT),
    ACCEPT_BLOCKED(DIFFERS, "the change cannot be accepted now: {reason}"),
    ACCEPT_REMOVES(
            DIFFERS,
            "accepting the configs removes {records} of the present records per topic, possibly without keeping them"),
    ACCEPT_REMOVES_AT_MOST(
            DIFFERS,
            "accepting the configs removes up to {records} of the present records per topic, possibly without keeping them"),
    ACCEPT_NOT_COUNTED(DIFFERS, "accepting the configs removes records that could not be counted: {reason}"),
    CONFIGS_DENIED(
            DIFFERS,
            config("the source's topic configs cannot be read (TOPIC_AUTHORIZATION_FAILED)"),
            Remedy.ALLOW_DESCRIBE_CONFIGS),
    CONFIGS_WERE_DENIED(DIFFERS, config("the source's topic configs cannot be read (TOPIC_AUTHORIZATION_FAILED)")),
    CONFIGS_NOT_READ(DIFFERS, config("the source's topic configs were not read since the broker started")),
    PLACEHOLDERS(DIFFERS, config("the destination has the placeholders {configs}")),
    PLACEHOLDERS_REMAIN(DIFFERS, config("the destination has the placeholders {configs}"), Remedy.SET_CONFIGS),

    // Group sync
    GROUPS_SKIPPED(SKIPS, "groups skipped because a member on the destination subscribes to the topic: {groups}"),
    GROUPS_AHEAD(SKIPS, "groups ahead of the source: {groups}"),
    GROUPS_BEHIND(REPEATS, "groups behind the source: {groups}"),
    GROUPS_CLAMPED(DIFFERS, "groups whose source offset was beyond the mirrored records: {groups}"),
    GROUPS_LEFT_OUT(
            SKIPS,
            "groups that would skip records, because their source offset is before the start position: {groups}"),
    GROUPS_GONE(DIFFERS, "groups gone from the source, whose offsets are kept: {groups}"),
    GROUPS_DESTINATION_ONLY(DIFFERS, "groups with no known offset on the source: {groups}"),
    GROUPS_DENIED(SKIPS, "groups not synced because of a missing ACL: {groups}"),
    GROUPS_REFUSED(SKIPS, "the destination had no room for the offsets of some groups, including {groups}"),
    GROUP_CONFIGS_DIFFER(DIFFERS, "group configs that are overridden or out of bounds on the destination: {groups}"),
    GROUP_CONFIGS_NOT_SYNCED(DIFFERS, "the configs of group {groups} are not synced: {reason}"),
    GROUP_CONFIGS_DENIED(
            DIFFERS,
            "the configs of these groups cannot be read on the source and are not synced: {groups}",
            Remedy.ALLOW_GROUP_CONFIGS),
    QUOTAS_DIFFER(DIFFERS, "client quotas differ from the source's: {quotas}", Remedy.SYNC_QUOTAS),
    QUOTAS_KEPT(
            DIFFERS, "these quotas were set on the destination or synced from another source, and are kept: {quotas}"),
    QUOTAS_UNSUPPORTED(DIFFERS, "Kagami cannot enforce these quotas of the source: {quotas}"),
    QUOTA_FENCES(
            DIFFERS,
            "these quotas seem meant to stop clients on the source, and are not synced: {quotas}",
            Remedy.SET_QUOTAS),
    QUOTAS_FROZEN(
            DIFFERS,
            "quotas are not synced, because producers have started to migrate to the destination: {quotas}",
            Remedy.SET_QUOTAS),
    QUOTAS_PER_BROKER(
            DIFFERS,
            "quotas apply per broker, and the source has {source} brokers but the destination {destination}, so equal quotas allow {percent}% of the total rate",
            Remedy.SET_QUOTAS),
    USER_IMPORT_COPIES_FENCES(
            DIFFERS,
            "users are imported, so deleting them or changing their passwords on the source would also lock them out of the destination",
            Remedy.STOP_USER_IMPORT),
    USER_IMPORT_REVOKES(
            DIFFERS,
            "this cluster serves applications, and the import changes or deletes these logins: {users}",
            Remedy.UNDO_USER_IMPORT),
    QUOTAS_DENIED(
            DIFFERS,
            "the source's quotas cannot be read, so they are neither compared nor synced",
            Remedy.ALLOW_QUOTAS),
    QUOTAS_UNKNOWN(DIFFERS, "quotas could not be compared or synced: {reason}"),
    SHARE_GROUPS(
            SKIPS,
            "these share groups may lack offsets until a sync finds their topics mirroring and all nodes upgraded: {groups}",
            Remedy.FINISH_GROUP_UPGRADE),
    SHARE_REPEATS(
            REPEATS,
            "these share groups get about {records} records that they had passed at their last sync, and all that they have processed since: {groups}",
            Remedy.COPY_ACKNOWLEDGEMENTS),
    SHARE_STATE_DENIED(
            REPEATS,
            "the acknowledgements of share groups are not copied, because the mirror's principal lacks CLUSTER_ACTION on the other cluster",
            Remedy.ALLOW_CLUSTER_ACTION),
    DEAD_LETTER_QUEUES(
            DIFFERS,
            "these share groups have a dead-letter queue, to which the destination does not write: {groups}",
            Remedy.WRITE_DEAD_LETTERS),
    OFFSETS_UNKNOWN(SKIPS, "the destination's committed offsets are not known: {reason}"),
    OFFSETS_OUTDATED(REPEATS, "group offsets may be out of date: their last sync failed"),
    OFFSETS_NOT_SYNCED(
            REPEATS,
            "group offsets may be out of date: they were not synced by the current coordinator since the topic was started"),
    OFFSETS_GO_BACK(
            REPEATS,
            "the groups of these topics go back to offsets whose output is mirrored, unless you add --latest-offsets: {names}"),
    PARTITIONS_NOT_COVERED(SKIPS, "groups may skip work, because these partitions may lack their output: {partitions}"),
    GROUPS_NOT_COVERED(SKIPS, "these groups may skip work, because their output is not known to be mirrored: {groups}"),
    OFFSETS_NOT_CLAMPED(SKIPS, "group offsets may be out of range: {reason}"),

    // ACL sync
    ACLS_NOT_ENFORCED(
            DIFFERS,
            "{evidence}, but this cluster has no authorizer, so every client has full access to it",
            Remedy.SET_AUTHORIZER),
    ACLS_WITHOUT_EFFECT(
            DIFFERS,
            "these ACLs have no effect, because the destination does not know the members of a group or role: {acls}",
            Remedy.MAP_PRINCIPALS),
    UNKNOWN_ACLS(DIFFERS, "ACLs skipped for an unknown resource type, pattern type, operation or permission: {count}"),
    MISSING_DENIES(
            DIFFERS,
            "the source denies what the destination allows, because these DENYs are not synced: {acls}",
            Remedy.INCLUDE_ACLS),
    UNPROTECTED_RESOURCES(
            DIFFERS,
            "everyone may use these resources, because none of their ACLs is synced and allow.everyone.if.no.acl.found is true: {resources}"),
    DENIED_SUPER_USERS(DIFFERS, "the source denies principals that are in the destination's super.users: {acls}"),
    FENCES_NOT_SYNCED(
            DIFFERS,
            "these DENYs of the source do not apply to forwarded, stopped or pushed topics, or to any transactional ID of their writers, which have moved;"
                    + " to deny them on the destination too, add them there: {acls}"),
    STALE_ACLS(
            DIFFERS,
            "ACLs deleted on the source are kept, because of the ACL filters, a topic that is forwarded, writable or no longer on the source,"
                    + " or a writer of such a topic, which keeps all its transactional IDs: {acls}"),
    EXTRA_ALLOWS(DIFFERS, "only the destination has these ALLOWs, and they grant more than the source's ACLs: {acls}"),
    EXTRA_DENIES(DIFFERS, "only the destination has {acls}"),
    WIDE_ALLOWS(DIFFERS, "synced ALLOWs also open topics that are not from this source: {acls}", Remedy.EXCLUDE_ACLS),
    CIDR_ALLOWS(DIFFERS, "these ALLOWs are skipped, because the source does not match CIDR ranges: {acls}"),
    OPEN_RESOURCES(DIFFERS, "resources without ACLs are open to everyone: {resources}", Remedy.CHECK_SOURCE_DEFAULT),
    SUPER_USERS(DIFFERS, "no ACL restricts the destination's super.users: {principals}", Remedy.CHECK_SUPER_USERS),
    TOPICS_LOCKED(
            DIFFERS,
            "only super users can use these topics, because their ACLs were never synced: {topics}",
            Remedy.UNLOCK_TOPICS),
    MISSING_CREDENTIALS(
            DIFFERS,
            "SCRAM credentials exist on the source only: {principals}< ({mechanism})>",
            Remedy.CREATE_CREDENTIALS),
    EXTRA_CREDENTIALS(
            DIFFERS,
            "these SCRAM users can log in, although the source has deleted them or never had them: {principals}",
            Remedy.DELETE_CREDENTIALS),
    CREDENTIALS_OF_OTHER_CLUSTER(
            DIFFERS,
            "the passwords of {principals} were imported from another cluster, {clusterId}",
            Remedy.CHOOSE_CREDENTIALS),
    LOGIN_NOT_OFFERED(
            DIFFERS,
            "no listener< of node {nodes}> offers {methods}, which the source does<, for {principals}>",
            Remedy.OFFER_LOGIN),
    LOGIN_CERTIFICATE_INVALID(
            DIFFERS,
            "a listener< of node {nodes}> has no valid certificate, which prevents logins< by {principals}>",
            Remedy.INSTALL_CERTIFICATE),
    TOPICS_WITHOUT_RIGHTS(
            DIFFERS,
            "no ACL lets an application {operations} these topics, so only super users could after a failover: {topics}",
            Remedy.CREATE_ACLS),
    DENY_WITHOUT_LOGIN(
            DIFFERS,
            "no client can log in as these principals, so their DENY ACLs would stop nobody: {principals}",
            Remedy.MAP_DENIED),
    LOGIN_IMPOSSIBLE(
            DIFFERS,
            "no listener< of node {nodes}> can authenticate these principals of the source's ACLs: {principals}",
            Remedy.ADD_LOGIN),
    LOGIN_WITHOUT_RIGHTS(
            DIFFERS,
            "the destination's ACLs allow nothing on the mirrored topics to {principals}",
            Remedy.GRANT_RIGHTS),
    LOGIN_RIGHTS_MISSING(
            DIFFERS, "the destination denies {principals} what the source allows: {rights}", Remedy.GRANT_RIGHTS),
    LOGIN_WITHOUT_PASSWORD(
            DIFFERS,
            "these principals have no password on the destination, and are locked out unless they use a token, a certificate or another name: {principals}",
            Remedy.CREATE_CREDENTIALS),
    LOGIN_SETTING_DIFFERS(
            DIFFERS,
            "listener {listener} has {key}={value}, but the source has {sourceValue}, so clients may be refused or get other names",
            Remedy.TRY_LOGIN),
    LOGIN_UNPROVEN(DIFFERS, "the logins of {principals} are unproven, because {reason}", Remedy.TRY_LOGIN),
    LOGINS_UNKNOWN(DIFFERS, "the logins are not fully checked, because {what} cannot be read: {reason}"),
    CLIENT_LOGIN_FAILED(DIFFERS, "{file} cannot log in< to listener {listener}>< on node {nodes}>: {reason}"),
    CLIENT_LISTENER_UNKNOWN(
            DIFFERS, "{file} works on listener {listeners} only; name the application's listener with --listener"),
    CLIENT_RIGHTS_MISSING(DIFFERS, "{file} has these rights on the source only: {rights}", Remedy.GRANT_RIGHTS),
    CLIENT_RIGHTS_DENIED(DIFFERS, "{file} needs rights that the destination denies: {rights}", Remedy.GRANT_RIGHTS),
    CLIENT_RIGHTS_EXTRA(DIFFERS, "{file} has these rights on the destination only: {rights}"),
    CLIENT_NOT_COMPARED(DIFFERS, "{file} is tried on the destination, but its rights are not compared: {reason}"),
    CREDENTIALS_UNKNOWN(DIFFERS, "the source's SCRAM users cannot be listed: {reason}"),

    // Findings of a plan
    SOURCE_UNUSABLE(DIFFERS, "the source at {source} cannot be used: {reason}"),
    MIRROR_CONFIG(DIFFERS, "{warning}"),
    TOPIC_REFUSED(DIFFERS, "{reason}"),
    TOPIC_PREVIEW(DIFFERS, "{result}"),
    TOPIC_DENIED(DIFFERS, "allow the mirror's principal {operations} on the topic"),
    CONFIGS_WOULD_NOT_SYNC(DIFFERS, "its configs would not be synced", Remedy.ALLOW_DESCRIBE_CONFIGS),
    CONFIG_WOULD_BE_HELD(DIFFERS, "would be held until it is accepted, because it deletes records: {change}"),
    ACLS_WOULD_NOT_SYNC(
            DIFFERS,
            "ACLs would not be synced, and only super users could use the topics",
            Remedy.ALLOW_DESCRIBE_CLUSTER),
    NO_GROUP_LISTED(DIFFERS, "the source lists no group", Remedy.ALLOW_DESCRIBE_GROUPS),
    PATTERN_UNMATCHED(DIFFERS, "{config}: {pattern} matches no {subject}<; {reason}><; did you mean {regex}?>"),
    PATTERN_GLOB(
            DIFFERS,
            "{config}: {pattern} looks like a glob, but is read as a regular expression; did you mean {regex}?"),
    SIZE_UNKNOWN(DIFFERS, "the size of the source topics is unknown: {reason}"),
    SIZE_ESTIMATED(DIFFERS, "the size in tiered storage is estimated from the local segments for topic {topics}"),
    DISK_TOO_SMALL(DIFFERS, "broker {broker} has {free} free and would receive {estimate}", Remedy.ADD_DISK_SPACE),

    // Findings of a check
    SOURCE_TIMED_OUT(DIFFERS, "the source did not respond within {seconds} s"),
    TOPICS_UNREADABLE(DIFFERS, "the source's topics cannot be read: {reason}"),
    NO_ACTIVE_TOPIC(DIFFERS, "no topic is being mirrored"),
    TOPIC_NAME_TAKEN(
            DIFFERS, "a destination topic outside this mirror has the same name<; it was {origin}>", Remedy.USE_PREFIX),
    TOPICS_STOPPED(DIFFERS, "stopped, so newer records on the source are not mirrored", Remedy.RESTORE_OR_EXCLUDE),
    STOPPED_SOURCE_GROWS(DIFFERS, "stopped, but the source has received further records", Remedy.RESTORE_OR_EXCLUDE),
    STOPPED_LOSS_ON_SOURCE(
            DIFFERS, "stopped, and the source still has the records that the failover lost", Remedy.SALVAGE_TAIL),
    STOPPED_NOT_COMPARED(
            DIFFERS,
            "stopped, and it is unknown whether the source has received further records",
            Remedy.RESTORE_OR_EXCLUDE),
    OWN_COPIES(DIFFERS, "skipped, because the source only mirrors these topics and the destination already has them"),
    COPY_FAILED_OVER(
            DIFFERS,
            "the source has failed over its copy of this topic, so both clusters accept writes",
            Remedy.CHOOSE_WRITER),
    UPSTREAM_MIRROR(
            DIFFERS,
            "the source is itself a copy: its upstream mirror {upstream} is {state}< with a lag of {lag} records>"),
    UPSTREAM_BEHIND(
            DIFFERS,
            "the source is itself a copy and may lack records: its upstream mirror {upstream} is {state}< with a lag of {lag} records>",
            Remedy.CHECK_UPSTREAM),
    UPSTREAM_CHAIN(DIFFERS, "the lag does not cover the mirrors between the clusters {path}", Remedy.CHECK_UPSTREAM),
    UPSTREAM_UNKNOWN(DIFFERS, "the state of the source's own mirrors is unknown: {reason}", Remedy.CHECK_UPSTREAM),
    PARTITION_COUNT(DIFFERS, "the source has {source} partitions, the destination {destination}"),
    PARTITION_STATE(DIFFERS, "{state}< ({details})>"),
    LAG_UNKNOWN(DIFFERS, "the lag is unknown, because the source has not confirmed its end offset<; {stall}>"),
    NOT_CAUGHT_UP(DIFFERS, "the mirror has not caught up yet<; {stall}>"),
    LAG_TOO_HIGH(DIFFERS, "the lag is above --max-lag<; {stall}>"),
    SYNC_FAILED(DIFFERS, "the last sync failed: {reason}"),
    SYNC_POSTPONED(DIFFERS, "the last sync left work for a later round: {reason}"),
    SYNC_NOT_MIRRORING(DIFFERS, "{topic}-{partition} was not mirroring"),
    SYNC_TOPIC_GONE(DIFFERS, "the offsets for topic {topic} are kept, because {reason}"),
    SYNC_OFFSET_UNSTABLE(
            DIFFERS,
            "the offset of group {group} for {topic}-{partition} waits for an open transaction on the source (UNSTABLE_OFFSET_COMMIT)"),
    SYNC_GROUP_DENIED(DIFFERS, "{acl}, or add the group to groups.exclude"),
    SYNC_GROUP_ID_LIMIT(
            DIFFERS,
            "group {group} is not synced, because the mirror has reached its limit on long group IDs; add it to groups.exclude"),
    SYNC_GROUP_TYPE(
            DIFFERS, "group {group} is a share group on only one of the clusters", Remedy.EXCLUDE_OR_DELETE_GROUP),
    SYNC_GROUP_CHANGED(DIFFERS, "group {group} changed on the destination during the sync"),
    SYNC_MORE_PROBLEMS(DIFFERS, "further problems are not shown"),
    SYNC_PENDING(DIFFERS, "the sync of {sync} has not completed yet"),
    LEDGER_ENTRIES(DIFFERS, "the loss ledger has {count} {kind}", Remedy.READ_LEDGER),
    COPY_DEFECT(
            LOSES,
            "the copy differs or may differ from the source: the loss ledger has {kind} for partition {partitions}",
            Remedy.RECOPY_OR_ACKNOWLEDGE),
    QUORUM_UNAVAILABLE(DIFFERS, "{reason}"),
    QUORUM_AT_RISK(DIFFERS, "{reason}"),
    VOTER_REPLACING(
            DIFFERS,
            "the metadata quorum {margin}: {nodes} cannot vote yet with a new metadata directory",
            Remedy.AWAIT_VOTER),
    VOTER_DOWN(
            DIFFERS,
            "the metadata quorum {margin}: there is no response from the voter on {nodes}",
            Remedy.START_VOTER),
    TOO_FEW_VOTERS(
            DIFFERS,
            "the metadata quorum has too few voters ({count}), so the loss of one node can block a failover",
            Remedy.ADD_VOTERS),
    SHARE_STATE_STALLED(
            DIFFERS,
            "delivery to share groups has stalled, because their coordinators do not store their state: {groups}",
            Remedy.CHECK_COORDINATORS),
    RETENTION_REDUCED(
            DIFFERS,
            "this broker has {key}={value}, but the cluster still uses {key}={used}, which deletes less",
            Remedy.REVIEW_RETENTION),
    NODE_UNCHECKED(DIFFERS, "its limits and logs were not checked: {reason}", Remedy.CHECK_NODE),
    CERTIFICATE_EXPIRED(
            DIFFERS, "the certificate {subject} in the {store} of {owner} expired at {time}", Remedy.RENEW_CERTIFICATE),
    CERTIFICATE_EXPIRING(
            DIFFERS, "the certificate {subject} in the {store} of {owner} expires at {time}", Remedy.RENEW_CERTIFICATE),
    CERTIFICATE_NOT_YET_VALID(
            DIFFERS,
            "the certificate {subject} in the {store} of {owner} is not valid before {time}",
            Remedy.CHECK_CERTIFICATE_CLOCK),
    CERTIFICATE_REJECTED(
            DIFFERS, "its certificate is rejected, so other nodes cannot open connections to it: {reason}"),
    CERTIFICATE_FILES_UNUSABLE(
            DIFFERS,
            "the current certificate files of {owner} are not in use: {reason}",
            Remedy.CORRECT_CERTIFICATE_FILES),
    CERTIFICATE_LACKS_HOST(
            DIFFERS,
            "the certificate of {owner} does not name the advertised host {host}, so clients that verify host names cannot connect",
            Remedy.NAME_ADVERTISED_HOST),
    CERTIFICATE_CA_CHANGED(
            DIFFERS,
            "the renewed certificate of {owner} is from another root CA, which applications may not trust",
            Remedy.TRY_LOGIN),
    CERTIFICATE_AWAITS_NODES(
            DIFFERS,
            "the new certificate files of {owner} are not in use yet, because these nodes have other CAs or do not respond: {addresses}",
            Remedy.COMPLETE_CA_CHANGE),
    SHARDS_NOT_LOADED(
            DIFFERS,
            "the coordinator has not loaded these partitions, so their clients wait and their size is unknown"),
    FINDINGS_OMITTED(DIFFERS, "{count} more findings of this kind are not listed"),
    COORDINATOR_FULL(
            DIFFERS,
            "groups and transactional IDs take {used} of {limit} bytes, so consumers and transactional producers may be refused",
            Remedy.FREE_COORDINATOR),
    COORDINATOR_NEAR_LIMIT(
            DIFFERS,
            "groups and transactional IDs need {needed} of {limit} bytes once a consumer joins each group<, if node {lostNode} fails>",
            Remedy.FREE_COORDINATOR),
    SHARD_NEAR_LIMIT(
            DIFFERS,
            "a coordinator partition has {used} of at most {limit} groups or transactional IDs",
            Remedy.FEWER_IDS),
    HEAP_OVERCOMMITTED(DIFFERS, "the configured limits allow {used} bytes in a heap of {limit} bytes", Remedy.FIT_HEAP),
    LOG_HEAP_NEAR_LIMIT(
            DIFFERS,
            "partitions take about {used} bytes of heap, and new ones are refused above {limit} bytes",
            Remedy.RAISE_HEAP),
    NO_HEAP_FOR_PARTITIONS(
            DIFFERS,
            "broker {broker} has no heap for further partitions, which may take {limit} of its {heap} MiB. A heap of {needed} MiB has room for all",
            Remedy.RAISE_HEAP),
    SEGMENTS_NEAR_LIMIT(
            DIFFERS,
            "the logs have {used} segments, and roll late from {limit} on, which delays retention and compaction",
            Remedy.RAISE_HEAP),
    PRODUCERS_NEAR_LIMIT(
            DIFFERS,
            "the logs hold {used} of at most {limit} producer entries, and the retry of an evicted producer can be stored twice",
            Remedy.FEWER_PRODUCERS),
    FILES_NEAR_LIMIT(
            DIFFERS,
            "{used} file descriptors are open or reserved for logs, and connections are refused above {limit}",
            Remedy.RAISE_FILES),
    CONNECTIONS_NEAR_LIMIT(DIFFERS, "{used} of at most {limit} connections are open", Remedy.RAISE_CONNECTIONS),
    BELOW_MIN_ISR(DIFFERS, "the ISR is below min.insync.replicas, so a failover would wait", Remedy.RESTORE_REPLICAS),
    ISR_DISKS_FULL(DIFFERS, "the ISR is below min.insync.replicas, so a failover would wait", Remedy.FREE_DISKS),
    UNDER_REPLICATED(DIFFERS, "under-replicated"),
    NO_SPARE_REPLICA(
            DIFFERS,
            "the replication factor is not above min.insync.replicas, so the loss of one node can block a failover",
            Remedy.ADD_REPLICAS),
    NO_SPARE_INTERNAL_REPLICA(
            DIFFERS,
            "{topic} would be created with too few replicas to tolerate the loss of one node",
            Remedy.RAISE_REPLICATION),
    REPLICAS_UNAVAILABLE(
            DIFFERS,
            "there is no leader, or too few in-sync replicas respond, so a failover would wait",
            Remedy.CHECK_READINESS),
    REPLICAS_FULL(DIFFERS, "too few replicas have room for records: {disks}"),
    DISK_HUNG(
            DIFFERS,
            "the disk of {directory} on node {nodeId} hangs: the {operation} of {file} has not returned for {seconds} s",
            Remedy.CHECK_HUNG_DISK),
    DAMAGE_PENDING(
            LOSES,
            "offsets {firstOffset} to {lastOffset} are damaged and not repaired yet< ({reason})>",
            Remedy.AWAIT_REPAIR),
    DAMAGE_LOST(
            LOSES,
            "offsets {firstOffset} to {lastOffset} are affected by damage of which no intact copy was found",
            Remedy.ACKNOWLEDGE_LOSS),
    OFFLOADED_OBJECT_LOST(
            LOSES,
            "the object with offsets {firstOffset} to {lastOffset} was lost and no verifiable copy was found, so consumers wait there unless it is back",
            Remedy.BRING_OBJECT_BACK),
    DAMAGE_REPAIRED(DIFFERS, "damage was found and repaired (segments: {count})"),
    RECOVERY_SALVAGED(
            DIFFERS,
            "recovery truncated a log at a torn or damaged write, and saved the bytes after it in {file}",
            Remedy.REVIEW_RECOVERY_FILE),
    FILE_DAMAGED(DIFFERS, "the file {file} is damaged and cannot be rewritten", Remedy.FIX_DISK_AND_SCRUB),
    SCRUB_INCOMPLETE(
            DIFFERS, "the scrub could not verify {count} of the logs, first {reason}", Remedy.FIX_DISK_AND_SCRUB),
    SCRUB_OVERDUE(DIFFERS, "no scrub pass has been completed for {days} days", Remedy.RUN_SCRUB),
    SCRUB_UNREACHABLE(DIFFERS, "the result of its scrub is unknown: {reason}", Remedy.SCRUB_AGAIN),

    // Rounds of the backup
    BACKUP_CURRENT(DIFFERS, "the last complete point in {url} is {seconds} s old, under the prefix {prefix}"),
    BACKUP_OLD(
            DIFFERS,
            "the last complete point in {url} is {seconds} s old, so a recovery would lose everything since",
            Remedy.FIX_BACKUP),
    BACKUP_ABSENT(DIFFERS, "the cluster has stored no complete point in {url} yet", Remedy.FIX_BACKUP),
    BACKUP_FROZEN(DIFFERS, "the cluster is not backed up while it is frozen"),
    BACKUP_URL_DIFFERS(
            DIFFERS, "its bucket.url is {own}, but the cluster's backup is in {url}", Remedy.ALIGN_BUCKET_URL),
    BUCKET_HAS_ONLY_COPY(
            DIFFERS,
            "bucket.url cannot be changed or removed, because {url} may have the only copy of records of {topics}",
            Remedy.KEEP_BUCKET_URL),
    BUCKET_LACKS_OFFLOADED(
            DIFFERS,
            "{url} has neither the points nor the offloaded records of {topics}, so the backup waits",
            Remedy.CONFIRM_EMPTIED),
    LEADER_AWAITS_BUCKET(
            DIFFERS,
            "the leader must rebuild its log from the bucket, and serves no client until then: {reason}",
            Remedy.RESTORE_BUCKET),
    BUCKET_DOWNLOADING(DIFFERS, "it is still downloading {size} of {topics} from the bucket"),
    BUCKET_DOWNLOAD_NO_SPACE(
            DIFFERS,
            "it lacks the disk space to download {size} of {topics}, and reads them from the bucket",
            Remedy.MAKE_ROOM_FOR_DOWNLOAD),
    BUCKET_DOWNLOAD_FAILED(
            DIFFERS,
            "it cannot download {size} of {topics} from the bucket, and keeps trying: {reason}",
            Remedy.CHECK_BUCKET),
    BACKUP_NOT_SHARED(
            DIFFERS, "it does not find the objects that node {coordinator} sees in {url}", Remedy.SHARE_BUCKET),
    BACKUP_DIRECTORY_EMPTY(
            DIFFERS, "{url} has none of the points that the cluster has stored there", Remedy.MOUNT_BUCKET),
    BACKUP_STEP_FAILED(DIFFERS, "a step of the backup failed, and is retried: {reason}"),
    BACKUP_NO_LEADER(DIFFERS, "not backed up without a leader"),
    BACKUP_TOPIC_CHANGED(
            DIFFERS, "the topic, its leader or its log changed during the backup round, which is repeated"),
    BACKUP_BACKLOG(DIFFERS, "older records are still being uploaded"),
    OFFLOAD_BEHIND(
            DIFFERS, "mirroring waits until the disks have offloaded older records to the bucket", Remedy.CHECK_BUCKET),
    OFFLOADED_BEYOND_CUT(
            DIFFERS, "a consistent failover needs the bucket, because some records after the cut are not on the disk"),
    BACKUP_UPLOAD_SLOW(DIFFERS, "the upload did not finish within the backup round", Remedy.CHECK_BUCKET),
    BACKUP_AWAITS_REPLICAS(
            DIFFERS, "not backed up until the replicas have confirmed the leader's log", Remedy.CHECK_ISR),
    BACKUP_LOG_UNREADABLE(DIFFERS, "the log cannot be read for the backup: {reason}", Remedy.CHECK_DISK),
    BACKUP_WITHOUT_SECRETS(DIFFERS, "the points lack the SCRAM users and secret broker configs, because {reason}"),
    BACKUP_KEY_DIFFERS(
            DIFFERS,
            "its key file cannot open the secrets that node {coordinator} stores in the points",
            Remedy.SHARE_KEY_FILE),
    BACKUP_OBJECT_LOST(
            DIFFERS,
            "the object {key} is missing or damaged, so the backup lacks offsets {firstOffset} to {lastOffset} of {log} until the leader has uploaded them again",
            Remedy.VERIFY_BACKUP),
    BACKUP_HISTORY_DAMAGED(
            DIFFERS,
            "the bucket has lost objects such as {key}, so points from before {time} may be unrecoverable",
            Remedy.VERIFY_BACKUP),
    BACKUP_NOT_AUDITED(DIFFERS, "the objects in the bucket could not be checked: {reason}", Remedy.SCRUB_BUCKET),
    BACKUP_NOT_COLLECTED(
            DIFFERS, "expired objects cannot be deleted, so the bucket grows: {reason}", Remedy.CHECK_BUCKET_RIGHTS),
    BACKUP_PIN_OLD(DIFFERS, "the pin {pin} has kept its point in the bucket for {days} days", Remedy.REMOVE_PIN),
    BACKUP_PIN_DAMAGED(
            DIFFERS, "the pin {pin} needs the object {key}, which is missing or damaged", Remedy.VERIFY_BACKUP),
    BACKUP_MOVED(
            DIFFERS, "the backup has begun anew, because bucket.url has changed from {url}", Remedy.REVIEW_OLD_BACKUP),
    BACKUP_EMPTIED(
            DIFFERS,
            "the backup has begun anew, because its last point under the prefix {prefix} has disappeared",
            Remedy.PROTECT_BUCKET),
    BACKUP_QUORUM_RECOVERED(
            DIFFERS, "the backup has begun anew, because the metadata quorum was recovered", Remedy.REVIEW_OLD_BACKUP),
    BACKUP_OF_LOST_CLUSTER(
            LOSES,
            "this cluster has started with empty directories, but the bucket has the data of its cluster ID under the prefix {prefix}, up to {time}",
            Remedy.RECOVER_BACKUP),
    BACKUP_FORKED(
            DIFFERS,
            "the backup has begun anew, because {point} comes from a copy of this cluster, or its disks were rolled back",
            Remedy.REVIEW_OLD_BACKUP),

    // Requests to the bucket
    BUCKET_DENIED(DIFFERS, "access to the bucket is denied: {reason}", Remedy.CHECK_BUCKET_RIGHTS),
    BUCKET_THROTTLED(DIFFERS, "the bucket throttles requests: {reason}", Remedy.REDUCE_BUCKET_LOAD),
    BUCKET_UNAVAILABLE(DIFFERS, "the bucket is unavailable: {reason}", Remedy.CHECK_BUCKET),
    BUCKET_MISCONFIGURED(DIFFERS, "the bucket cannot be used as it is configured: {reason}", Remedy.CORRECT_BUCKET),
    BUCKET_READS_FAIL(
            DIFFERS, "the readers of {partition} wait for records in the bucket: {reason}", Remedy.RESTORE_BUCKET),
    BUCKET_PIN_MISSING(
            DIFFERS,
            "the pin {pin} is gone or keeps another point, so records that this cluster still reads from another's backup can be collected",
            Remedy.COPY_INHERITED),
    BUCKET_OBJECT_MISSING(DIFFERS, "the bucket lacks the object {key}"),
    BUCKET_OBJECT_DAMAGED(DIFFERS, "an object in the bucket is damaged: {reason}"),
    BUCKET_OBJECT_UNSUPPORTED(DIFFERS, "a later release has written the object {key}", Remedy.UPGRADE_NODE),

    // Findings of a verification
    NO_SUCH_PARTITION(DIFFERS, "partition {partition} is not among the partitions that can be compared"),
    ALIGNMENT_PENDING(DIFFERS, "the log is not aligned with the source yet"),
    STOP_OFFSET_UNKNOWN(DIFFERS, "the offset at which it failed over is unknown"),
    FAILED_OVER(DIFFERS, "failed over, so group offsets, configs and records after the failover were not compared"),
    RESTORED_NOT_COMPARED(
            DIFFERS,
            "the failover has restored handed-over records, which were not compared, because the source has them in other batches"),
    RECORDS_DIFFER(DIFFERS, "partition {partition}< on broker {broker}> first differs at offset {offset}: {reason}"),
    RECORDS_NOT_COMPARED(DIFFERS, "partition {partition}< on broker {broker}> from offset {offset}: {reason}"),
    OFFSETS_NOT_MIRRORED(DIFFERS, "{count} source offsets were not mirrored when the verification began"),
    OFFSETS_BELOW_START(DIFFERS, "{count} source offsets are below the destination's log start offset"),
    OFFSETS_DELETED(DIFFERS, "{count} offsets were already deleted on the source or on a replica"),
    RECORDS_UNDECIDED(
            DIFFERS,
            "{count} records exist on only one side, and records beyond the compared ones may have replaced them"),
    BATCHES_COMPACTED(
            DIFFERS,
            "{count} batches are compacted differently, so only the records that both sides have were compared"),
    TOMBSTONES_MISSED(
            DIFFERS,
            "partition {partition} may have missed tombstones from offset {offset} on, so keys that the source has deleted may still exist",
            Remedy.RECOPY),
    LOSSES_RECORDED(DIFFERS, "the loss ledger has entries for these partitions ({kinds})", Remedy.READ_LEDGER),

    // Results of commands
    TOPIC_MIRRORED(
            DIFFERS,
            "the topic belongs to mirror {mirror}, and follows its source; change it there, or stop mirroring it first"),
    TOPIC_IN_OTHER_MIRROR(
            DIFFERS,
            "the topic belongs to mirror {mirror}<; to copy this one too, use a mirror with topics.prefix={prefix}>"),
    TOPIC_ID_TAKEN(
            DIFFERS,
            "this cluster already has the topic under the name {name}, and a topic ID can exist only once",
            Remedy.EXCLUDE_SECOND_COPY),
    TOPIC_NOT_IN_MIRROR(DIFFERS, "the topic does not belong to mirror {mirror}"),
    TOPIC_STOPPING(DIFFERS, "mirror {mirror} is still stopping the topic; retry when all its partitions are STOPPED"),
    TOPIC_STOPPED(DIFFERS, "the topic is stopped"),
    TOPIC_PAUSED(DIFFERS, "the topic is paused", Remedy.RESUME),
    EXCLUDED_BY_RULE(DIFFERS, "the topic matches \"{rule}\" in topics.exclude"),
    ALREADY_MIRRORED(DIFFERS, "the topic is already mirrored", Remedy.RECOPY_TOPIC),
    TOPIC_ID_DIFFERS(
            DIFFERS,
            "a destination topic with this name exists with ID {id}, but the source topic has ID {sourceId}<, and {reason}>",
            Remedy.DELETE_TOPIC),
    MIRRORING_FAILED(DIFFERS, "mirroring failed: partition {partitions}"),
    START_OF_FAILED(DIFFERS, "the topic is already mirrored and has failed: partition {partitions}", Remedy.RECOVER),
    START_WOULD_TRUNCATE(DIFFERS, "destination records would be truncated: {offsets}", Remedy.TRUNCATE_LOCAL),
    START_UNALIGNED(DIFFERS, "destination records would be truncated: {offsets}", Remedy.FROM_SCRATCH),
    START_NOT_COMPARED(DIFFERS, "the destination's records could not be compared with the source's: {reason}"),
    START_KEEPS_OFFSETS(
            DIFFERS,
            "these groups may keep offsets that they committed on the destination: {groups}",
            Remedy.RESTORE_INSTEAD),
    START_KEEPS_CONFIGS(
            DIFFERS,
            "these config changes are held because they may delete records: {configs}",
            Remedy.RESTORE_INSTEAD),
    START_KEEPS_GAPS(
            DIFFERS, "partition {partitions} may differ from the source, because {reason}", Remedy.RECOPY_TOPIC),
    NOTHING_TO_RESTORE(DIFFERS, "the topic is already mirrored"),
    RESTORE_OF_DELETED(
            DIFFERS, "the source no longer has the topic, so the failed-over copy cannot mirror it", Remedy.FAIL_BACK),
    RESTORE_OF_ACTIVE(
            DIFFERS, "these groups still consume the topic on the destination: {groups}", Remedy.STOP_CONSUMERS),
    RESTORE_LEAVES_OUT(
            DIFFERS,
            "not restored, because they have taken writes since a drain, or since a failover more than a day ago: {topics}",
            Remedy.NAME_TO_RESTORE),
    RECOPY_TRUNCATES(
            DIFFERS,
            "the recopy truncates {offsets} offsets and replaces any that differ from the source's; the source no longer has up to {missing} of them"),
    RECOVER_LEAVES_OUT(
            DIFFERS,
            "a pattern does not truncate this topic, because it holds records that the source may have removed",
            Remedy.NAME_TO_RECOVER),
    RESTORE_CREATES(DIFFERS, "the topic is missing on the destination, and is copied in the background"),
    RESTORE_TRUNCATES(DIFFERS, "{offsets} offsets that the source does not have are {action}: {ranges}"),
    RESTORE_RECOPIES(DIFFERS, "partition {partitions} is copied again, because {reason}"),
    RESTORE_KEEPS_HELD(
            DIFFERS,
            "held changes stay held; records that the source has {removed} are kept if the destination still has them"),
    RESTORE_MISSES_VALUES(
            DIFFERS,
            "in partition {partitions}, keys that were written since the failover may be left without a value, because compaction has replaced the earlier one and the source has deleted it"),
    RESTORE_MISSES_RECORDS(
            DIFFERS,
            "in partition {partitions}, records that were deleted on the destination since the failover cannot be copied again, because the source has deleted them too"),
    RESTORE_SKIPS_RECOPY(
            DIFFERS,
            "partition {partitions} may differ from the source, but is not copied again, because that would remove held records"),
    RESTORE_RESETS_OFFSETS(DIFFERS, "these groups get the source's offsets: {groups}"),
    RESTORE_DELETES_OFFSETS(DIFFERS, "these groups lose the offsets that the source does not have: {groups}"),
    RESTORE_SKIPS_GROUPS(
            DIFFERS, "these groups have members on the destination, so their offsets are not reset: {groups}"),
    RESTORE_RESETS_CONFIGS(DIFFERS, "configs are reset: {configs}"),
    RESTORE_PENDING(DIFFERS, "the restore has not finished<: {reason}>", Remedy.AWAIT_RESTORE),
    STOP_OF_UNKNOWN(DIFFERS, "the state is unknown for partition {partitions}", Remedy.FORCE),
    STOP_OF_UNALIGNED(
            DIFFERS, "the log is not known to be aligned with the source in partition {partitions}", Remedy.FORCE),
    STOP_OF_PEER_COPY(
            LOSES,
            "the source copies this cluster too, and would never get the writes to this copy of its topic {original}",
            Remedy.WRITE_LOCAL_TOPIC),
    STOP_OF_RECOPY(
            DIFFERS,
            "the topic is being recopied and is not known to have caught up; if its previous records were already truncated, `kagami ledger --mirror {mirror}` shows where they are kept",
            Remedy.FORCE),
    RECOPY_BEGAN(DIFFERS, "a recopy of {topics} began while the command ran", Remedy.REPEAT),
    ALREADY_STOPPED(DIFFERS, "the topic was already stopped at {time}: {receipt}"),
    NOTHING_TO_STOP(DIFFERS, "the topic is already stopped"),
    STOP_WITHOUT_SOURCE(DIFFERS, "the source did not respond; a stop works without it, a drain does not"),
    STOP_BLOCKED(DIFFERS, "the failover would not finish now: {reason}"),
    STOP_INCLUDES_UNALIGNED(
            DIFFERS,
            "these topics are not aligned with the source, so they may have records that it has lost: {names}"),
    STOP_MISSED_TOPICS(
            DIFFERS,
            "these topics joined the mirror during the failover and are still read-only, so repeat it for them: {names}"),
    RECORDS_LEFT_OUT(LOSES, "{text}"),
    PARTITIONS_LEFT_OUT(LOSES, "the source has {source} partitions, of which {destination} were mirrored"),
    STOP_PENDING(
            DIFFERS,
            "the stop is recorded and still in progress; not all partitions are writable yet< ({partitions})><; {disks}><. {quorum}>"),
    RECEIPT_PENDING(DIFFERS, "all partitions are writable, but the receipt is not written yet<; {disks}><. {quorum}>"),
    DRAIN_OF_PAUSED(DIFFERS, "the topic cannot be drained because it is paused", Remedy.RESUME_OR_STOP),
    DRAIN_OF_FAILED(
            DIFFERS,
            "the topic cannot be drained because mirroring has failed for partition {partitions}",
            Remedy.RECOVER_OR_STOP),
    DRAIN_BLOCKED(DIFFERS, "a drain would time out unless this changes: {reason}"),
    DRAIN_AWAITS_QUIET(
            DIFFERS,
            "a drain would wait until applications have not used the source for {seconds} s; the preview cannot tell whether they have stopped"),
    NOT_DRAINED(
            DIFFERS,
            "the topic was not drained within {seconds} s and is still mirrored: {reason}",
            Remedy.DRAIN_AGAIN),
    DRAIN_NO_METADATA(DIFFERS, "the source returned no metadata for the topic ({error})"),
    DRAIN_PARTITIONS_DIFFER(DIFFERS, "the source has {sourcePartitions} partitions and the destination {partitions}"),
    DRAIN_END_UNKNOWN(DIFFERS, "the source end offset is unknown: {reason}< ({detail})>"),
    DRAIN_SOURCE_BEHIND(DIFFERS, "the source ends at offset {offset}, below the destination< ({detail})>"),
    DRAIN_NOT_MIRRORING(DIFFERS, "the partition is in state {state}< ({detail})>"),
    DRAIN_LAG(DIFFERS, "{records} records are not mirrored yet< ({detail})>"),
    DRAIN_OPEN_TRANSACTION(DIFFERS, "a transaction that began at offset {offset} is still open on the source"),
    DRAIN_NOT_IDLE(DIFFERS, "caught up; waiting until the source has been idle for {seconds} s"),
    DRAIN_PRODUCERS(DIFFERS, "producers still write to the source"),
    DRAIN_DISK_FULL(DIFFERS, "a disk is full"),
    DRAIN_SYNC_FAILED(DIFFERS, "the final sync before the stop failed: {reason}"),
    DRAIN_SWITCH_FAILED(DIFFERS, "the switch was abandoned: {reason}"),
    DRAIN_TIED(
            DIFFERS, "it shares transactions or an application's state with topics that stay on the source: {names}"),
    SUPERSEDED(DIFFERS, "the topic was changed after this operation began", Remedy.REPEAT),
    OPERATION_EXPIRED(DIFFERS, "the operation expired before it changed this topic", Remedy.REPEAT),

    // The plan of a push
    PUSH_CREATES(
            DIFFERS,
            "the topic is created< on the {side}> (partitions: {partitions}, replication factor: {replicas})< with {configs}><; the target has too few brokers for the source's factor of {former}>"),
    PUSH_ORIGIN(DIFFERS, "this cluster's topic has not come from the target, but was {origin}"),
    UNDO_NOTHING(DIFFERS, "Kagami keeps nothing that an undo could return to the source's topic", Remedy.UNDO_TO_POINT),
    UNDO_OF_STOPPED(
            DIFFERS,
            "the topic has been failed over, so applications may be using it on this cluster",
            Remedy.FAIL_BACK),
    UNDO_IMPOSSIBLE(DIFFERS, "the topic cannot be undone: {reason}", Remedy.RECOVER_POINT),
    UNDO_DENIED(
            DIFFERS,
            "the undo lacks rights on the source<; on the topic: {onTopic}><; READ on the groups {groups}><; on the cluster: {onCluster}>",
            Remedy.LEND_RIGHTS),
    UNDO_CONFIG_REAPPLIED(
            DIFFERS,
            "somebody has set {configs} on the source during the undo, which removes the returned records; correct that on the topic, and in the tool that manages it"),
    UNDO_NO_COPY(DIFFERS, "the mirror has no topic with this name", Remedy.CHECK_UNDO_NAME),
    UNDO_GIVEN_UP(
            DIFFERS,
            "the undo was given up, because it could not read the records to restore, or save the later ones; see the server log. The source is unchanged, and the topic is mirrored again",
            Remedy.UNDO_WITHOUT_FILE),
    UNDO_REVERSES_UNDO(
            DIFFERS, "the point of {time} has records that the undo of {undone} has removed", Remedy.UNDO_EARLIER),
    UNDO_RUNNING(
            DIFFERS, "another undo of these topics is running; follow it with `kagami mirrors wait NAME {operation}`"),
    UNDO_NO_POINT(DIFFERS, "no point of the backup can be used: {reason}"),
    UNDO_FILE_UNAVAILABLE(DIFFERS, "the deleted records cannot be read: {reason}", Remedy.UNDO_WITHOUT_FILE),
    UNDO_SHARES_TRANSACTIONS(TEARS, "the same transactional producers write to {others}", Remedy.SELECT_SHARING_TOPICS),
    UNDO_UNFINISHED(
            DIFFERS,
            "the undo has not finished, so keep the topic's applications stopped<: {reason}>",
            Remedy.UNDO_AGAIN),
    UNDO_WRITE_FAILED(DIFFERS, "the undo could not write the topic, because {reason}", Remedy.AWAIT_UNDO),
    UNDO_NOT_BEGUN(DIFFERS, "nothing was changed, because {reason}"),
    UNDO_STEP(DIFFERS, "step {number} of {steps}: {step}< ({detail})><; the applications of {finished} can start>"),
    UNDO_APPLICATIONS(
            DIFFERS, "stop the topic's producers< and all members of the groups {groups}>; the undo waits for that"),
    UNDO_RESTORES(DIFFERS, "the source's topic {mistake}; records that return at their offsets: <{bound} >{records}"),
    UNDO_APPENDS(
            DIFFERS, "records were written after the mistake, and are appended at new offsets: <{bound} >{records}"),
    UNDO_TO_POINT(
            DIFFERS,
            "the topic and its groups return to {time}; later records are removed from it, and kept: <{bound} >{records}"),
    UNDO_WITHOUT_CUT(
            TEARS,
            "if the topic's applications use transactions, those of that time can be partial or be repeated, because the point has no consistent cut"),
    UNDO_REWINDS(REPEATS, "these groups move back, and read records again: {groups}"),
    UNDO_KEEPS_HISTORY(
            DIFFERS, "Kagami keeps its longer history and its own retention, and the source gets only what it retains"),
    UNDO_RECREATES(
            DIFFERS,
            "Kagami deletes the topic on the source and creates it again, unless only configs or group offsets must return; it gets a new ID and a new placement of its replicas"),
    UNDO_LEAVES_EARLIER(
            DIFFERS,
            "an earlier topic of this name is kept too; this undo leaves it, and a further one would put its records first"),
    UNDO_UNSAVED(
            DIFFERS,
            "Kagami has saved no deleted records of the partitions {partitions}; if those have lost records too, undo with --to"),
    UNDO_PLACEHOLDERS(
            DIFFERS,
            "the undo writes empty records and removes them again, and cannot see a consumer that uses assign() and would get them",
            Remedy.STOP_READERS),
    UNDO_MARKERS(
            DIFFERS,
            "the topic gets transaction markers, which kafka-python 2.0.2 delivers as records, and on which @platformatic/kafka 1.35.0 can crash"),
    UNDONE(DIFFERS, "the source has the records and the group offsets; start the topic's applications there"),
    TAIL_APPENDED(
            DIFFERS,
            "records of the source's tail that are appended to the topic: <{bound} >{records}<; skipped records of transactions: {skipped}>"),
    TAIL_HAS_TRANSACTIONS(
            DIFFERS,
            "the tail has transactions that applications may have computed again, so it was not appended",
            Remedy.CHOOSE_TRANSACTIONS),
    PUSH_RECREATES(
            LOSES,
            "the target's own records are salvaged, and then its topic is deleted and created again, because {reason}"),
    PUSH_SALVAGED_EARLIER(
            DIFFERS,
            "records that only the target had are kept, and their ledger entries are not acknowledged (entries: {files})",
            Remedy.READ_LEDGER),
    PUSH_SALVAGED(DIFFERS, "what only the target had is kept on this cluster (records: {records})", Remedy.READ_LEDGER),
    PUSH_BACKED_UP(
            DIFFERS,
            "the tail that was already saved has a second copy under TAIL_BACKUP entries (records: {records}); append only what its TAIL_SALVAGED or TARGET_SALVAGED entries name",
            Remedy.READ_LEDGER),
    PUSH_ADDS_PARTITIONS(DIFFERS, "the target's topic grows from {target} to {partitions} partitions"),
    PUSH_BACKLOG(DIFFERS, "offsets to push: {offsets}, with about {megabytes} MB"),
    PUSH_ADVANCES(
            DIFFERS,
            "{offsets} offsets below the log start are filled and deleted on the target, which costs it about {seconds} s of CPU time and {megabytes} MB; keep its consumers away until then"),
    PUSH_HOLES(
            DIFFERS,
            "about {offsets} offsets without a visible record (runs: {runs}) become transaction markers, which costs the target"
                    + " about {seconds} s of CPU time and {megabytes} MB, and two round trips per run"),
    PUSH_FILLERS(
            DIFFERS,
            "about {offsets} offsets without a visible record become fillers, which the target's cleaner removes before the handover;"
                    + " that costs it about {seconds} s of CPU time and up to {megabytes} MB; keep its consumers away until then"),
    PUSH_NO_FILLERS(DIFFERS, "the gaps become markers instead of the cheaper fillers, because {reason}"),
    PUSH_FILLERS_LEFT(
            DIFFERS,
            "the target's partition {partitions} can have fillers, which consumers see as records without a key and with the header kagami.filler;"
                    + " a later push of the topic removes them"),
    PUSH_TRANSACTION_RATE(
            DIFFERS,
            "a partition ends about {rate} transactions per second, and a push writes the markers of about {limit},"
                    + " so it may not catch up until the applications commit less often or stop"),
    PUSH_CONFIGS(DIFFERS, "until the handover, the target's topic has {configs}"),
    PUSH_CONFIG_DIFF(
            DIFFERS,
            "the configs differ after the switch<; the target's topic changes {changes}><; it does not get {omitted}>"),
    PUSH_HAS_MARKERS(
            DIFFERS,
            "on the target, markers stand for the transactions or gaps of partition {partitions}, so a search by time can return an earlier offset,"
                    + " and kafka-go 0.4.50 and kafka-python up to 2.0.5 deliver the markers as records"),
    PUSH_TIMESTAMP_TYPE(
            DIFFERS,
            "on the target, the records of partition {partitions} keep their timestamps, but have the type CreateTime instead of LogAppendTime"),
    PUSH_HISTORY_DELETED(
            DIFFERS,
            "the target has deleted records that have expired on this cluster too, in partition {partitions}; they are not pushed"),
    PUSH_RECENT_WRITERS(DIFFERS, "the producer IDs {producers} have recently written to the target's topic"),
    PUSH_RECENT_PLAIN_WRITERS(DIFFERS, "producers without idempotence have recently written to the target's topic"),
    ALREADY_PUSHED(DIFFERS, "the topic is already pushed"),
    PUSH_MARKER_CLIENTS(
            DIFFERS,
            "kafka-python 2.0.2 delivers pushed markers as records, and @platformatic/kafka 1.35.0 can crash on them; if either reads the topic, export it instead"),
    PUSH_ACTIVE_CONSUMERS(
            DIFFERS,
            "the groups {groups} have members on the target, which read what is pushed and can auto-create a deleted topic; stop them unless they are meant to stay there"),
    PUSH_RESTORES_OFFSETS(
            DIFFERS,
            "the groups {groups} get their offsets back on the recreated topic, but none above the records that both clusters have"),
    PUSH_DROPS_OFFSETS(
            DIFFERS,
            "the groups {groups} lose any offsets that they have for the topic; stop their members and allow the mirror's principal READ on them first"),
    PUSH_LOWERED_OFFSETS(
            DIFFERS,
            "these groups had read beyond the records that both clusters are known to have, and continue at a lower offset on the target: {offsets}"),
    PUSH_OFFSETS_NOT_RESTORED(
            DIFFERS,
            "these offsets were not restored, because the target refuses them or the group has committed another; set them with kafka-consumer-groups.sh: {offsets}"),
    PUSH_CONFIGS_KEPT(
            DIFFERS,
            "the target's configs are left as they are, and can still be the push's, such as unlimited retention; a later push and its end restore them"),
    PUSH_CONFIGS_CHANGED(DIFFERS, "somebody else has set {configs} on the target during the push, and that stays"),
    TARGET_ACLS_NOT_LISTED(
            DIFFERS,
            "the target's ACLs were not compared with this cluster's, which needs DESCRIBE on its cluster: {reason}"),
    TARGET_ALLOWS_MORE(DIFFERS, "ACLs are not pushed, and the target allows what this cluster denies: {differences}"),
    TARGET_ALLOWS_LESS(
            DIFFERS,
            "ACLs are not pushed, and the target denies what this cluster allows, so change it before the applications move: {differences}"),
    PUSH_PENDING(DIFFERS, "the change is recorded, but the target's configs are not set yet: {reason}"),

    // Refusals of a push
    PUSH_OF_READ_ONLY(DIFFERS, "the topic is read-only on this cluster; drain it or fail it over first"),
    PUSH_TO_SOURCE(
            DIFFERS,
            "the target is the cluster that mirror {mirror} copies the topic from; check the address of the target"),
    HANDOVER_OF_RELAYED(DIFFERS, "mirror {mirror} still copies the topic from its source", Remedy.DRAIN_RELAYED),
    LATER_TOPICS_NOT_RELAYED(
            DIFFERS,
            "topics that were started or resumed after the relay began are not pushed: {topics}",
            Remedy.RELAY_LATER_TOPICS),
    NOT_ON_BUFFER(DIFFERS, "this node only buffers records (mirror.buffer.bytes), so it cannot {action}"),
    TOPIC_PUSHED(DIFFERS, "the topic is pushed by mirror {mirror}", Remedy.END_PUSH),
    NOT_PUSHED(DIFFERS, "the topic is not pushed by this mirror", Remedy.DESCRIBE_PUSHES),
    PUSH_STARTING(
            DIFFERS,
            "operation {operation} is changing the topic's push; wait for it with `kagami mirrors wait {mirror} {operation}`"),
    PUSH_UNSUPPORTED(DIFFERS, "a push needs the requests of Apache Kafka 2.8, and message format 2: {reason}"),
    PUSH_DENIED(DIFFERS, "the target denies the mirror's principal {operations} on {resource}", Remedy.ALLOW_ON_TARGET),
    PUSH_TARGET_OPEN(
            DIFFERS,
            "clients that this cluster denies could read the topic on the target, because {evidence}",
            Remedy.PROTECT_TARGET),
    PUSH_SLOW_WRITERS(
            DIFFERS,
            "a producer of the target's topic may be between two of its writes; stop it, and repeat the command when the topic has been silent for {seconds} s"),
    PUSH_ACTIVE_WRITERS(
            DIFFERS,
            "producers are still writing to the target's partition {partitions}< (producer IDs {producers})>",
            Remedy.STOP_WRITERS),
    PUSH_OTHER_TOPIC(
            DIFFERS,
            "the target uses this name for a topic of its own, and this cluster's topic was {origin}",
            Remedy.EXCLUDE_OTHER_TOPIC),
    PUSH_TAIL(
            DIFFERS,
            "the target has a tail that this cluster never had, in partition {partitions}< ({detail})>",
            Remedy.RECREATE_TARGET),
    PUSH_TOMBSTONES_GONE(
            DIFFERS,
            "this cluster may have removed tombstones that the target lacks, so deleted keys could return in partition {partitions}",
            Remedy.RECREATE_TARGET),
    PUSH_HISTORY_MISSING(
            DIFFERS,
            "the target has deleted records that this cluster retains, in partition {partitions}",
            Remedy.RECREATE_TARGET),
    PUSH_FILLERS_UNSWEPT(
            DIFFERS,
            "an earlier push has left fillers in the target's partition {partitions}, and they cannot be removed, because {reason}",
            Remedy.RECREATE_TARGET),
    PUSH_TOO_FEW_BROKERS(
            DIFFERS,
            "the source's topic had {replicas} replicas, and the source now has {brokers} running brokers",
            Remedy.START_BROKERS),
    PUSH_TOPIC_TAKEN(
            DIFFERS,
            "another client has created the target's topic before the push could; stop the clients that use it;"
                    + " if it is empty, delete it, and create it with {replicas} replicas and the configs ({configs}); otherwise reassign it to that many replicas;"
                    + " then repeat the push"),
    PUSH_PLAN_OUTDATED(
            DIFFERS,
            "somebody else has changed the configs of the target's topic since the plan, so it was not deleted; repeat the command"),
    PUSH_TOO_MANY_OFFSETS(
            DIFFERS,
            "the target's {offsets} group offsets for the topic are too many to save; note those of unused groups, and then delete them"),
    PUSH_CONFIGS_CONFLICT(
            DIFFERS,
            "somebody else has set {configs} on the target, which would alter pushed records; undo that, or end the push with --off and start it again"),
    PUSH_CONFIGS_REFUSED(
            DIFFERS, "the target refuses {configs}, which the {step} needs: {reason}", Remedy.ALLOW_TARGET_CONFIGS),
    PUSH_RECORD_TOO_LARGE(
            DIFFERS,
            "the topic has a record of {bytes} bytes, and Kafka neither stores nor replicates one above segment.bytes={limit}; raise that config"),
    PUSH_UNTIERED(
            DIFFERS, "the source's topic has tiered storage, which the target refuses: {reason}", Remedy.TIER_TARGET),
    PUSH_NEEDS_CLEANER(
            DIFFERS,
            "the topic's gaps would become markers, which mislead a search by time and reach some clients as records, because {reason}",
            Remedy.ALLOW_SWEEP),
    PUSH_NEEDS_MARKERS(
            DIFFERS,
            "the target forbids transaction markers, which the topic needs< at offset {offset}><, because {reason}>",
            Remedy.ALLOW_MARKERS),
    PUSH_EXCEEDS_RETENTION(
            DIFFERS,
            "with the markers for its holes, partition {partition} takes about {bytes} bytes on the target, so retention.bytes={limit} would delete records;"
                    + " raise it on this cluster, export the topic instead, or add --accept-config"),
    PUSH_EXCEEDS_SEGMENT(
            DIFFERS,
            "the markers for the holes of partition {partition} overfill a segment of {limit} bytes, so the target could compact updates that consumers"
                    + " have yet to get, or fail to rebuild a replica; raise the topic's segment.bytes above {bytes}, and copy it anew if the target has a part of it"),
    PUSH_MORE_PARTITIONS(
            DIFFERS,
            "the topic has {target} partitions on the target and {partitions} on this cluster; end a running push with --off, and add the missing ones on this cluster"),
    PUSH_TOO_SPARSE(
            DIFFERS,
            "partition {partition} has about {offsets} offsets without a visible record, and a push of an earlier release fills at most {limit}",
            Remedy.RECOVER),

    // Failures and delays of a pushed partition
    PUSH_FOREIGN_WRITE(
            DIFFERS,
            "another producer< (ID {producerId})> has written to the target at offset {offset}",
            Remedy.RECREATE_TARGET),
    PUSH_DIFFERS(DIFFERS, "the target differs from this cluster at offset {offset}: {reason}", Remedy.RECREATE_TARGET),
    PUSH_UNVERIFIABLE(
            DIFFERS,
            "the target has an unconfirmed record at offset {offset}, where this cluster's log is compacted",
            Remedy.RESTORE_PUSH_LEADER),
    PUSH_TARGET_REPLACED(DIFFERS, "the topic was deleted or recreated on the target", Remedy.RECREATE_TARGET),
    PUSH_TARGET_TRUNCATED(
            DIFFERS,
            "the target has lost acknowledged records: its end offset fell from {previous} to {offset}",
            Remedy.PUSH_AGAIN),
    PUSH_REJECTED(DIFFERS, "the target rejects the batch at offset {offset} with {error}< ({detail})>", Remedy.RECOVER),
    PUSH_UNREADABLE(DIFFERS, "the batch at offset {offset} cannot be pushed: {reason}", Remedy.RECOVER),
    PUSH_FENCING(DIFFERS, "waiting up to {seconds} s, because an unanswered write may still reach the target"),
    PUSH_AWAITS_MIRROR(DIFFERS, "waiting until the mirror has the source's records up to the target's end offset"),
    PUSH_RETRYING(DIFFERS, "the push is retrying: {reason}"),
    PUSH_QUOTA(DIFFERS, "throttled by a quota of the target"),
    PUSH_OPEN_TRANSACTION(DIFFERS, "waiting for the transaction that is open at offset {offset}"),
    PUSH_SKIPPED(DIFFERS, "{offsets} offsets were deleted on this cluster before they were pushed"),
    PUSH_AWAITS_SWEEP(
            DIFFERS, "the topic has fillers on the target, which are removed once all its partitions have caught up"),
    PUSH_SWEEPING(
            DIFFERS,
            "writes pause while the target's cleaner removes the topic's fillers<; waiting for its broker {broker}>"),
    PUSH_SWEEP_STALLED(
            DIFFERS,
            "the target's fillers are not removed, so no handover is possible: {reason}",
            Remedy.REPAIR_CLEANER),
    PUSH_FAILED(DIFFERS, "the push has failed for {partitions}; the first because {reason}"),

    // Handovers
    HANDED_OVER(
            DIFFERS,
            "every visible record is equal on the target, and it has the group offsets< (groups: {groups})>; restart the topic's clients there"),
    HANDOVER_CONFIGS(DIFFERS, "the target's topic gets {configs}"),
    HANDOVER_OLDER_RECORDS(
            DIFFERS,
            "the target keeps records below this cluster's log start offset, in partition {partitions}; they may be the last copy, and stay there"),
    HANDOVER_LAG(DIFFERS, "offsets left to push or compare: {offsets}< ({reason})>"),
    HANDOVER_ACTIVE_GROUPS(REPEATS, "the groups {groups} still have members on this cluster", Remedy.STOP_CONSUMERS),
    HANDOVER_TARGET_GROUPS(
            SKIPS,
            "the groups {groups} have members on the target, so it would refuse their offsets",
            Remedy.STOP_CONSUMERS),
    HANDOVER_GROUP_TYPES(
            DIFFERS,
            "the target has groups of another type under the IDs {groups}, or does not support their type",
            Remedy.FREE_GROUP_IDS),
    HANDOVER_GROUP_CONFIGS(
            DIFFERS, "the target overrides, lacks or refuses these group configs: {groups}", Remedy.SET_GROUP_CONFIGS),
    HANDOVER_REWINDS(REPEATS, "the groups {groups} are further on the target, and get this cluster's lower offsets"),
    HANDOVER_COMMIT_FAILED(DIFFERS, "the offsets of group {group} cannot be committed on the target: {reason}"),
    HANDOVER_KEEPS_OFFSETS(DIFFERS, "the groups {groups} have stayed on the target, and keep their offsets there"),
    HANDOVER_OFFSETS_CHANGED(
            SKIPS,
            "somebody else has changed the offsets of the groups {groups} on the target during the push, and those stay, so the groups may repeat or skip records;"
                    + " to move this cluster's instead, delete them there before the handover"),
    HANDOVER_TRIAL_COMMITS(
            SKIPS,
            "the groups {groups} have committed offsets on the target during the relay",
            Remedy.DELETE_TRIAL_COMMITS),
    PUSH_COMPACTION_GAP(
            DIFFERS,
            "the target may contain deleted keys, because the topic was not mirrored for longer than delete.retention.ms",
            Remedy.RELAY_ANEW),
    HANDOVER_OFFSETS_UNCHECKED(
            DIFFERS,
            "the push has no record of the target's offsets of the groups {groups}, so this cluster's replace them even if somebody has changed them;"
                    + " to keep them, add the groups to groups.exclude before the handover"),
    HANDOVER_FOLLOWS_ACLS(
            DIFFERS,
            "the ACL sync follows the target again once the records are copied back, so a failover then lacks the rights that are still missing there"),
    HANDOVER_RESTORED(DIFFERS, "all handed-over records, up to offset {lastOffset}, are restored"),
    HANDOVER_SKIPS_GROUPS(
            SKIPS,
            "the offsets of the groups {groups} are not committed on the target, because the mirror's filters exclude them"),
    HANDOVER_DELETES(
            DIFFERS,
            "the target's {configs} would delete records that this cluster keeps, on both clusters; remove that from topic.properties.exclude, or set the target's original value on this cluster"),
    HANDOVER_SHORTENS_RETENTION(
            DIFFERS,
            "this cluster's {configs} would delete records that the target has kept so far;"
                    + " set the target's original value on this cluster, or add --accept-config, whose dry run counts them"),
    HANDOVER_CANCELLED(DIFFERS, "the topic was not handed over, and is writable on this cluster<: {reason}>"),
    HANDOVER_OFFSETS_DIFFER(SKIPS, "the groups {groups} have other offsets on the target than on this cluster"),
    STOP_OF_COPY_BACK(
            DIFFERS,
            "the topic was handed over, and is not known to have copied the pushed records back; a failover restores them from this cluster's disks, but lacks what the source got since",
            Remedy.FORCE),
    HANDOVER_LOST(
            DIFFERS,
            "the source has lost offsets {firstOffset} to {lastOffset} since they were handed over; this cluster retains them",
            Remedy.TAKE_BACK),
    HANDOVER_NOT_RESTORED(
            LOSES,
            "handed-over records that were not copied back cannot be read for partition {partitions}; after a failover, what remains of them is kept"),
    HANDOVER_NOT_IN_POINT(
            LOSES,
            "the recovered point lacks handed-over records of partition {partitions}, which had not been copied back, so a failover cannot restore them;"
                    + " to get them, recover a point from before the handover",
            Remedy.FORCE),
    HANDOVER_NO_STATUS(DIFFERS, "the partition leaders have not reported yet"),
    HANDOVER_RETRYING(DIFFERS, "a step is repeated: {reason}"),
    HANDOVER_REOPENING(DIFFERS, "the topics cannot be made writable yet: {reason}"),
    HANDOVER_RUNNING(DIFFERS, "a handover of the topic is running", Remedy.CANCEL_HANDOVER),
    NOT_HANDED_OVER(
            DIFFERS,
            "the topic was not handed over within {seconds} s, and is writable on this cluster",
            Remedy.HAND_OVER_AGAIN),
    HANDOVER_AWAITS_TOPIC(
            DIFFERS,
            "the topic is mirrored again, but it moves together with {other}, whose handover has not finished; keep its clients stopped. If the target is lost, fail it over with --force"),
    HANDOVER_PENDING(
            DIFFERS,
            "the handover has not finished, and the topic is read-only on this cluster: {reason}",
            Remedy.AWAIT_HANDOVER),

    // Forwarding
    FORWARD_PLAN(
            DIFFERS,
            "writes go to the source with the mirror's credentials, which need the ACL {operation} on topic {topic} there"),
    FORWARD_NO_DELETIONS(
            DIFFERS,
            "DeleteRecords is not forwarded, so Kafka Streams cannot purge a repartition topic, which grows on both clusters until the drain"),
    FORWARD_NO_LATER_TOPICS(
            DIFFERS, "topics that the mirror starts or discovers later refuse writes until they are forwarded too"),
    LATER_TOPICS_READ_ONLY(
            DIFFERS,
            "topics that were started or resumed after forwarding began are not forwarded, and refuse writes: {topics}",
            Remedy.FORWARD_LATER_TOPICS),
    FORWARD_NO_REPOINTING_BACK(
            DIFFERS,
            "to move a consumer back to the source, restart it; if its address is only repointed, it can stall without an error"),
    FORWARD_NO_REPOINTED_TRANSACTIONS(
            DIFFERS,
            "stop transactional producers before the drain, and restart them; if one is only repointed, this cluster can acknowledge a commit whose records stay on the source"),
    FORWARD_OFF(DIFFERS, "the topic refuses writes, so producers that still use this cluster for it fail"),
    FORWARD_IN_USE(
            DIFFERS,
            "producers on this cluster have written {records} records within the last minute",
            Remedy.MOVE_BACK),
    FORWARD_DENIED(DIFFERS, "the source denies the mirror's principal {operation} on {resource}", Remedy.GRANT_WRITE),
    FORWARD_UNAVAILABLE(
            DIFFERS, "writes cannot be forwarded< in partition {partitions}>: {reason}", Remedy.REPAIR_OR_STOP),
    FORWARD_UNKNOWN(DIFFERS, "the writers of partition {partitions} are not known: {reason}"),
    FORWARD_SETTLING(
            DIFFERS,
            "partition {partitions} has just begun to forward, changed its leader or missed a response; waiting for late writes"),
    FORWARD_SWITCHING(DIFFERS, "a drain or a failover is switching the topic, so forwarding was not changed"),
    STOP_FORECAST(DIFFERS, "{text}"),
    FORWARD_ENDS(
            DIFFERS,
            "forwarding ends, so its producers on this cluster keep running and no longer write to the source"),
    DRAIN_CANCELLED(
            DIFFERS,
            "a pause or forward --off has cancelled the drain; after a pause, forwarded topics keep forwarding"),
    FORWARD_TRANSACTIONAL(
            DIFFERS,
            "topic {topic} is forwarded to the mirror's source, and transactions cannot be forwarded",
            Remedy.MOVE_AT_DRAIN),
    TOPIC_FORWARDED(
            DIFFERS, "writes to the topic are forwarded, and would fail without mirroring", Remedy.END_FORWARDING),
    DIRECT_WRITERS(
            DIFFERS,
            "{records} of {total} recent records were written to the source directly, by {producers}",
            Remedy.MOVE_DIRECT_WRITERS),
    TRANSACTIONAL_WRITERS(DIFFERS, "transactions are written to the source by {producers}", Remedy.MOVE_AT_DRAIN),
    GROUPS_WAITING(DIFFERS, "the members of these groups wait for partitions: {groups}"),
    OFFSETS_NOT_WRITTEN_BACK(
            REPEATS,
            "the offsets of these moved groups are not committed on the source, so moving back would repeat records: {groups}"),
    OFFSETS_CHANGED_ON_SOURCE(
            DIFFERS,
            "somebody else has changed the offsets of these moved groups on the source, so they continue from those: {groups}"),
    TOPICS_ON_BOTH_CLUSTERS(
            DIFFERS,
            "these topics exist on both clusters and are not mirrored, so a moved application lacks the source's records: {topics};"
                    + " add them to topics.exclude if that is intended, or else save this cluster's records before you replace them with mirrored topics"),
    GROUP_TOPICS_NOT_FORWARDED(
            DIFFERS,
            "the groups {groups} have members on this cluster and have read topics that are not forwarded: {topics};"
                    + " mirror and forward those, or the groups miss their records, or repeat them after moving back"),
    GROUP_IDS_SHARED(
            DIFFERS,
            "these groups wait for members on the source that read other topics: {groups};"
                    + " a group moves as a whole, so move those members too"),
    CHANGELOGS_INCOMPLETE(
            LOSES,
            "Kafka Streams would restore an incomplete state, or could not write to its internal topics, for these groups: {groups};"
                    + " stop their instances on this cluster until the changelogs are complete, or reset the applications"),
    CHANGELOGS_UNKNOWN(
            LOSES,
            "the source's topics could not be listed; if any of these groups uses Kafka Streams, check that its changelogs are mirrored: {groups}"),
    SOURCE_GROUPS_UNDECIDED(
            DIFFERS,
            "these groups may use assign() or are rebalancing, and have not been watched for long enough to tell whether they read on the source: {groups};"
                    + " a drain watches them for about 30 seconds"),
    SOURCE_GROUPS_UNCONFIRMED(
            DIFFERS,
            "these groups use assign(), are rebalancing, or have members such as Kafka Connect workers, so the source does not show what they read: {groups};"
                    + " make sure that they no longer read these topics there"),
    GROUPS_ON_SOURCE(
            DIFFERS,
            "these groups have members on the source, or have just committed there: {groups}",
            Remedy.MOVE_APPLICATIONS),
    SOURCE_GROUPS_UNKNOWN(DIFFERS, "the groups with members on the source are not known: {reason}");

    private static final Map<String, StatusCode> BY_NAME =
            Stream.of(values()).collect(Collectors.toMap(Enum::name, code -> code));

    private static final Map<StatusCode, Set<String>> VALUE_NAMES = new ConcurrentHashMap<>();

    private final Consequence consequence;
    private final String template;
    private final Remedy remedy;

    StatusCode(Consequence consequence, String template) {
        this(consequence, template, null);
    }

    StatusCode(Consequence consequence, String template, Remedy remedy) {
        this.consequence = consequence;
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

    /** A code that can have several consequences has the worst, and {@link Consequence#mark} names that of a notice. */
    public Consequence consequence() {
        return consequence;
    }

    /** Null if there is no specific one. */
    Remedy remedy() {
        return remedy;
    }

    /** The values that the cause or the remedy needs. */
    Set<String> valueNames() {
        return VALUE_NAMES.computeIfAbsent(
                this, code -> Template.names(template + (remedy == null ? "" : remedy.template())));
    }

    /** For a code that needs no value. */
    public Notice of() {
        return checked(new Notice(name(), Map.of()));
    }

    /**
     * Takes each value that is not optional after its name, in any order: {@code of("offset", 7, "reason", why)}. The names must be literals, so that
     * {@code CallSitesTest} can check them.
     */
    public Notice of(String name, Object value, Object... more) {
        Notice notice = new Notice(name(), Map.of()).with(name, required(value));
        for (int i = 0; i < more.length; i += 2) {
            notice = notice.with((String) more[i], required(more[i + 1]));
        }
        return checked(notice);
    }

    /** For a method reference, or a helper that serves several codes. The code must need exactly one value, so there is nothing to swap. */
    public Notice about(Object only) {
        return of(valueNames().iterator().next(), only);
    }

    private static Object required(Object value) {
        return value == null ? "null" : value;
    }

    private Notice checked(Notice notice) {
        assert notice.rawValues().keySet().equals(valueNames()) : this + " takes " + valueNames();
        return notice;
    }
}
