package io.kagami.protocol.status;

import static java.util.Map.entry;

import java.util.Comparator;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The catalogue as the user of a move reads it. That user has a source, a target and a buffer, but no Kagami cluster, and so none of its commands or
 * configs. This class sees only templates, before their values are filled in.
 */
final class MoveWords {
    /** The other remedies need a Kagami cluster. The move offers its own. */
    private static final Set<StatusCode> WITH_REMEDY =
            EnumSet.of(StatusCode.PUSH_CONFIGS_REFUSED, StatusCode.PUSH_UNTIERED, StatusCode.PUSH_NEEDS_CLEANER);

    private static final Map<String, String> NOUNS = Map.ofEntries(
            entry("this cluster", "the source"),
            entry("kagami", "the move"),
            entry("destination", "buffer"),
            entry("mirror {mirror}", "the move"),
            entry("mirror", "move"),
            entry("mirrors", "copies"),
            entry("mirrored", "copied"),
            entry("mirroring", "copying"),
            entry("push", "copy"),
            entry("pushes", "copies"),
            entry("pushed", "copied"),
            entry("handover", "finish"),
            entry("handed over", "finished"),
            entry("handed-over", "finished"),
            entry("failover", "finish"),
            entry("drain", "finish"),
            entry("drained", "finished"));

    /** A noun, but neither the name of a value nor a part of a config's name. */
    private static final Pattern NOUN = Pattern.compile(NOUNS.keySet().stream()
            .sorted(Comparator.comparingInt(String::length).reversed())
            .map(Pattern::quote)
            .collect(Collectors.joining("|", "(?i)(?<![\\w.{@/-])(", ")(?![\\w-]|\\.\\w)")));

    /** A command, option, config or page of a Kagami cluster. */
    private static final Pattern CLUSTER_ONLY = Pattern.compile(
            "`|--(?!accept-markers)[a-z]|docs/|(?<![\\w.])(topics|groups|acls|mirror|throttle|topic\\.properties|retention\\.gap)\\.[a-z]");

    private static final Pattern BEFORE_CLAUSE = Pattern.compile("(?=[.;] )");

    private MoveWords() {}

    /** The template of the cause. Empty if all of it is about what the user does not have. */
    static Optional<String> cause(StatusCode code, Map<String, String> values) {
        return Optional.ofNullable(ownSentence(code)).or(() -> adapted(code.template(), values));
    }

    static Optional<String> remedy(StatusCode code, Map<String, String> values) {
        return WITH_REMEDY.contains(code) ? adapted(code.remedy().template(), values) : Optional.empty();
    }

    static String withNouns(String template) {
        return NOUN.matcher(template)
                .replaceAll(found -> NOUNS.get(found.group().toLowerCase(Locale.ROOT)));
    }

    private static Optional<String> adapted(String template, Map<String, String> values) {
        String clauses = Stream.of(BEFORE_CLAUSE.split(Template.resolveOptionalParts(template, values)))
                .filter(CLUSTER_ONLY.asPredicate().negate())
                .collect(Collectors.joining())
                .replaceFirst("^[.;] ", "");
        return clauses.isEmpty() ? Optional.empty() : Optional.of(withNouns(clauses));
    }

    /** Null if the catalogue's sentence will do. */
    private static String ownSentence(StatusCode code) {
        return switch (code) {
            case WRONG_CLUSTER ->
                "the cluster at that address has the ID {clusterId}, but the move began with {pinnedId}";
            case READ_DENIED -> "the source denies READ on the topic. Allow that to the move's principal there";
            case TOPIC_DELETED -> "the topic was deleted on the source, so only the target may have its records";
            case TOPIC_RECREATED, SOURCE_OFFSET_DECREASED, PARTITIONS_REMOVED ->
                "the topic was deleted and created again on the source, so only the target may have its old records";
            case LOGS_DIVERGE,
                    EMPTY_LOG_DIVERGES,
                    DIVERGENCE_NOT_LOCATED,
                    TAIL_DIFFERS,
                    LOCAL_RECORDS,
                    NO_ALIGNMENT_POSITION,
                    EPOCH_DECREASED ->
                "the source has lost or replaced records that were already copied, as after an unclean leader election, so only the target may have them";
            case COMPACTION_GAP, PUSH_COMPACTION_GAP ->
                "the copy has paused for longer than delete.retention.ms, so the target may keep keys that the source has deleted";
            case RETENTION_GAP, PUSH_SKIPPED ->
                "the source has deleted records before they were copied, so neither cluster has them";
            case MIRROR_THROTTLE -> "the copy is throttled";
            case NO_HEAP_FOR_PARTITIONS ->
                "the move has no heap for so many partitions. Set KAGAMI_HEAP_OPTS=-Xmx{needed}m, or move fewer topics at a time";
            case NO_SPACE, DISK_FULL, DRAIN_DISK_FULL -> "the disk of --dir is full";
            case STALL_PRIORITY -> "the partition waits until more urgent topics have caught up";
            case STOP_STATE_LOST -> "the buffer has lost the stored state of the partition";
            case DRAIN_CANCELLED -> "the finish was cancelled";
            case NOT_DRAINED -> "the source was not confirmed to be idle: {reason}";
            case DRAIN_NOT_MIRRORING -> "the partition is not being copied< ({detail})>";
            case DAMAGE_LOST -> "records were lost to damage on a disk, and neither cluster has an intact copy";
            case NOT_ON_BUFFER -> "the buffer no longer has the topic's first records";

            case PUSH_OF_READ_ONLY -> "the topic is not ready to be copied to the target";
            case PUSH_TO_SOURCE -> "the target is the same cluster as the source. Check its address";
            case PUSH_DENIED ->
                "the target denies {operations} on {resource}. Allow that to the move's principal there";
            case PUSH_NEEDS_MARKERS ->
                "the target forbids transaction markers, which the topic needs< at offset {offset}><, because {reason}>."
                        + " Allow ALTER (before Kafka 3.8, CLUSTER_ACTION) on its cluster to the move's principal."
                        + " If its service does not offer that, leave the topic out with --exclude, or --abandon a copy that has begun";
            case PUSH_UNSUPPORTED ->
                "the target needs the requests of Apache Kafka 2.8, and message format 2: {reason}";
            case PUSH_MORE_PARTITIONS ->
                "the topic has {target} partitions on the target, but {partitions} on the source. Delete it on the target, or add the partitions on the source";
            case PUSH_ACTIVE_WRITERS ->
                "producers are writing to the target's topic. Stop them; they belong on the source until the move has finished";
            case PUSH_ACTIVE_CONSUMERS, HANDOVER_TARGET_GROUPS ->
                "the groups {groups} have members on the target. Stop them until the move has finished";
            case PUSH_FILLERS_LEFT ->
                "partition {partitions} can have fillers on the target, which consumers see as records without a key and with the header kagami.filler";
            case PUSH_SWEEP_STALLED ->
                "the target has not removed the fillers for compacted offsets: {reason}. Get its brokers and their log cleaners running";
            case PUSH_UNVERIFIABLE ->
                "the target's record at offset {offset} cannot be compared, because the source has compacted it since an interruption";
            case PUSH_OTHER_TOPIC -> "the target uses this name for a topic of its own";
            case PUSH_CONFIGS_CONFLICT ->
                "somebody else has set {configs} on the target, which would alter the copied records. Undo that";
            case PUSH_CONFIGS_REFUSED -> "the target refuses {configs}, which the move needs: {reason}";
            case PUSH_CONFIGS_KEPT -> "the target's topic keeps the configs of the copy, such as unlimited retention";
            case PUSH_EXCEEDS_RETENTION ->
                "partition {partition} takes about {bytes} bytes on the target, so retention.bytes={limit} would delete records there. Raise it on the source";
            case PUSH_FENCING -> "up to {seconds} s for writes that may still reach the target";
            case PUSH_AWAITS_MIRROR -> "reading the source up to where the copy continues";
            case PUSH_RETRYING -> "the copy to the target is retried: {reason}";
            case PUSH_PENDING -> "the target's configs are not set yet: {reason}";
            case PUSH_STARTING -> "the copy of the topic is still starting or ending";

            case HANDOVER_TRIAL_COMMITS ->
                "somebody has committed offsets for the groups {groups} on the target. Stop those consumers. --force replaces their offsets with those of the source";
            case HANDOVER_COMMIT_FAILED -> "the target refuses the offsets of group {group}: {reason}";
            case HANDOVER_OFFSETS_UNCHECKED ->
                "the source's offsets replace those of the groups {groups} on the target";
            case HANDOVER_SHORTENS_RETENTION ->
                "the source's {configs} would delete records that the target has kept so far. Set the target's original value on the source";
            case HANDOVER_DELETES ->
                "the target's {configs} would delete records that the source keeps. Set the target's original value on the source";
            case HANDOVER_AWAITS_TOPIC ->
                "the topic moves together with {other}, which has not finished. Keep its clients stopped";
            case NOT_HANDED_OVER -> "the target was not ready within {seconds} s";
            case HANDOVER_CANCELLED -> "the topic has not finished<: {reason}>";
            case HANDOVER_PENDING -> "the target has not confirmed the last step: {reason}";
            default -> null;
        };
    }
}
