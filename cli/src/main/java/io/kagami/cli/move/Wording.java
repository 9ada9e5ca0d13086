package io.kagami.cli.move;

import io.kagami.cli.move.Finding.Fix;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Says in the words of a move what the node has reported. The node's remedies are commands for a cluster that the operator does not have. */
final class Wording {
    /** The forecast and the receipt cover these. */
    private static final Set<StatusCode> COVERED = EnumSet.of(
            StatusCode.PUSH_CREATES,
            StatusCode.PUSH_ORIGIN,
            StatusCode.PUSH_ADDS_PARTITIONS,
            StatusCode.PUSH_BACKLOG,
            StatusCode.PUSH_ADVANCES,
            StatusCode.PUSH_HOLES,
            StatusCode.PUSH_FILLERS,
            StatusCode.PUSH_NO_FILLERS,
            StatusCode.PUSH_TRANSACTION_RATE,
            StatusCode.PUSH_CONFIGS,
            StatusCode.PUSH_MARKER_CLIENTS,
            StatusCode.ALREADY_PUSHED,
            StatusCode.HANDED_OVER,
            StatusCode.HANDOVER_CONFIGS,
            StatusCode.HANDOVER_OLDER_RECORDS);

    /** How the target's topic differs from the source's although the move succeeds. The plan and the receipt name these. */
    private static final Set<StatusCode> REMAINING =
            EnumSet.of(StatusCode.PUSH_HAS_MARKERS, StatusCode.PUSH_TIMESTAMP_TYPE, StatusCode.PUSH_CONFIG_DIFF);

    /** Their remedies name no command of the node. */
    private static final Set<StatusCode> WITH_REMEDY =
            EnumSet.of(StatusCode.PUSH_CONFIGS_REFUSED, StatusCode.PUSH_UNTIERED, StatusCode.PUSH_NEEDS_CLEANER);

    /** The target has, or may have, records that the move has not written. */
    private static final Set<StatusCode> OF_TARGET = EnumSet.of(
            StatusCode.PUSH_FOREIGN_WRITE,
            StatusCode.PUSH_DIFFERS,
            StatusCode.PUSH_UNVERIFIABLE,
            StatusCode.PUSH_TARGET_REPLACED,
            StatusCode.PUSH_TAIL,
            StatusCode.PUSH_OTHER_TOPIC);

    /** The source has lost or replaced records that were copied. */
    private static final Set<StatusCode> OF_SOURCE = EnumSet.of(
            StatusCode.TOPIC_RECREATED,
            StatusCode.SOURCE_OFFSET_DECREASED,
            StatusCode.PARTITIONS_REMOVED,
            StatusCode.LOGS_DIVERGE,
            StatusCode.EMPTY_LOG_DIVERGES,
            StatusCode.DIVERGENCE_NOT_LOCATED,
            StatusCode.TAIL_DIFFERS,
            StatusCode.LOCAL_RECORDS,
            StatusCode.NO_ALIGNMENT_POSITION,
            StatusCode.EPOCH_DECREASED);

    /** A sentence that names a command of the node. */
    private static final Pattern COMMAND =
            Pattern.compile("(?i)(^|[.;] )([^.;]|[.;](?! ))*(`|\\bmirrors \\w+ command| --[a-z])([^.;]|[.;](?! ))*");

    private static final List<Map.Entry<String, String>> TERMS = List.of(
            Map.entry("the mirror's principal", "the move's principal"),
            Map.entry("this cluster", "the source"),
            Map.entry("the destination", "the buffer"),
            Map.entry("destination", "buffer"),
            Map.entry("Kagami", "the move"),
            Map.entry("handover", "finish"),
            Map.entry("handed over", "finished"),
            Map.entry("mirrored|pushed", "copied"),
            Map.entry("mirroring", "copying"),
            Map.entry("mirror|push", "move"));

    private Wording() {}

    static boolean isPlan(Notice notice) {
        return COVERED.stream().anyMatch(notice::is)
                || remains(notice.code())
                || notice.is(StatusCode.PUSH_ACTIVE_CONSUMERS);
    }

    static boolean remains(String code) {
        return REMAINING.stream().anyMatch(each -> each.name().equals(code));
    }

    static boolean isOfTarget(Notice failure) {
        return OF_TARGET.stream().anyMatch(failure::is);
    }

    static boolean isOfSource(Notice failure) {
        return OF_SOURCE.stream().anyMatch(failure::is);
    }

    static boolean isWarning(Notice notice) {
        return COVERED.stream().noneMatch(notice::is);
    }

    static Finding of(String topic, Notice notice) {
        Optional<StatusCode> known =
                Stream.of(StatusCode.values()).filter(notice::is).findAny();
        Fix fix = known.map(Wording::fix).orElse(Fix.NONE);
        String text = known.map(code -> text(code, notice.values())).orElseGet(() -> cause(notice));
        return new Finding(notice.code(), topic, text, fix);
    }

    /** Only sentences are reworded, because other values may be the names of topics or groups. */
    private static String cause(Notice notice) {
        Map<String, String> names = new HashMap<>();
        Notice masked = notice;
        for (Map.Entry<String, String> value : notice.values().entrySet()) {
            if (!Set.of("reason", "detail", "text", "evidence").contains(value.getKey())) {
                String slot = "slot_" + names.size() + "_";
                names.put(slot, Printable.text(value.getValue()));
                masked = masked.with(value.getKey(), slot);
            }
        }
        String text = Pattern.compile("slot_\\d+_")
                .matcher(plain(WITH_REMEDY.stream().anyMatch(notice::is) ? masked.text() : masked.cause()))
                .replaceAll(slot -> Matcher.quoteReplacement(names.getOrDefault(slot.group(), slot.group())));
        return text.isBlank() ? notice.code() : text;
    }

    /** Removes the node's commands and terms from a text. */
    static String plain(String text) {
        String plain = COMMAND.matcher(text).replaceAll("");
        for (Map.Entry<String, String> term : TERMS) {
            plain = plain.replaceAll("(?i)(?<![\\w.-])(" + term.getKey() + ")(?![\\w-]|\\.\\w)", term.getValue());
        }
        return plain.replaceFirst("^[.;] ", "");
    }

    /** The mirror that pushes calls the target its source. */
    private static String ofTarget(String reason) {
        return plain(reason.replaceAll("\\b([Tt]he) source\\b", "$1 target"));
    }

    private static Fix fix(StatusCode code) {
        if (OF_TARGET.contains(code) || OF_SOURCE.contains(code)) {
            return Fix.SAVE_AND_START_OVER;
        }
        return switch (code) {
            case PUSH_TARGET_TRUNCATED,
                    PUSH_TOMBSTONES_GONE,
                    PUSH_HISTORY_MISSING,
                    PUSH_FILLERS_UNSWEPT,
                    COMPACTION_GAP,
                    PUSH_COMPACTION_GAP -> Fix.START_OVER;
            case TOPIC_DELETED -> Fix.ABANDON;
            case HANDOVER_TRIAL_COMMITS -> Fix.FORCE;
            default -> Fix.NONE;
        };
    }

    /** Null if the node's own sentence will do. */
    private static String text(StatusCode code, Map<String, String> values) {
        UnaryOperator<String> value = name -> Printable.text(values.getOrDefault(name, "?"));
        return switch (code) {
            case PUSH_DENIED ->
                "the target denies " + value.apply("operations") + " on " + value.apply("resource")
                        + ". Allow that to the principal of --to-config";
            case READ_DENIED -> "the source denies READ on the topic. Allow that to the principal of --from-config";
            case PUSH_UNSUPPORTED ->
                "the target needs the requests of Apache Kafka 2.8, and message format 2: "
                        + plain(value.apply("reason"));
            case PUSH_MORE_PARTITIONS ->
                "the topic has " + value.apply("target") + " partitions on the target, but " + value.apply("partitions")
                        + " on the source. Delete it on the target, or add the partitions on the source";
            case PUSH_ACTIVE_WRITERS ->
                "producers are writing to the target's topic. Stop them; they belong on the source until the move has finished";
            case PUSH_ACTIVE_CONSUMERS, HANDOVER_TARGET_GROUPS ->
                "the groups " + value.apply("groups")
                        + " have members on the target. Stop them until the move has finished";
            case PUSH_FILLERS_LEFT ->
                "partition " + value.apply("partitions")
                        + " can have fillers on the target, which consumers see as records without a key and with the header kagami.filler";
            case PUSH_SWEEP_STALLED ->
                "the target has not removed the fillers for compacted offsets: " + plain(value.apply("reason"))
                        + ". Get its brokers and their log cleaners running";
            case PUSH_UNVERIFIABLE ->
                "the target's record at offset " + value.apply("offset")
                        + " cannot be compared, because the source has compacted it since an interruption";
            case PUSH_OTHER_TOPIC -> "the target uses this name for a topic of its own";
            case PUSH_CONFIGS_CONFLICT ->
                "somebody else has set " + value.apply("configs")
                        + " on the target, which would alter the copied records. Undo that";
            case PUSH_EXCEEDS_RETENTION ->
                "partition " + value.apply("partition") + " takes about " + value.apply("bytes")
                        + " bytes on the target, so retention.bytes=" + value.apply("limit")
                        + " would delete records there. Raise it on the source";
            case PUSH_FENCING -> "up to " + value.apply("seconds") + " s for writes that may still reach the target";
            case PUSH_CONFIGS_KEPT -> "the target's topic keeps the configs of the copy, such as unlimited retention";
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
            case HANDOVER_TRIAL_COMMITS ->
                "somebody has committed offsets for the groups " + value.apply("groups")
                        + " on the target. Stop those consumers. --force replaces their offsets with those of the source";
            case HANDOVER_COMMIT_FAILED ->
                "the target refuses the offsets of group " + value.apply("group") + ": " + plain(value.apply("reason"));
            case HANDOVER_OFFSETS_UNCHECKED ->
                "the source's offsets replace those of the groups " + value.apply("groups") + " on the target";
            case NOT_HANDED_OVER -> "the target was not ready within " + value.apply("seconds") + " s";
            case NOT_DRAINED -> "the source was not confirmed to be idle: " + plain(value.apply("reason"));
            case HANDOVER_CANCELLED ->
                "the topic has not finished"
                        + (values.containsKey("reason") ? ": " + plain(value.apply("reason")) : "");
            case HANDOVER_PENDING -> "the target has not confirmed the last step: " + ofTarget(value.apply("reason"));
            case PUSH_AWAITS_MIRROR -> "reading the source up to where the copy continues";
            case PUSH_RETRYING -> "the copy to the target is retried: " + ofTarget(value.apply("reason"));
            case PUSH_PENDING -> "the target's configs are not set yet: " + ofTarget(value.apply("reason"));
            case NO_HEAP_FOR_PARTITIONS ->
                "the move has no heap for so many partitions. Set KAGAMI_HEAP_OPTS=-Xmx" + value.apply("needed")
                        + "m, or move fewer topics at a time";
            case NO_SPACE, DRAIN_DISK_FULL -> "the disk of --dir is full";
            default -> null;
        };
    }
}
