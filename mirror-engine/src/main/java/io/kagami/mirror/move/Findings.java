package io.kagami.mirror.move;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Turns what the node reports into the findings of a move, and sorts its codes by what the move does about them. */
final class Findings {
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
            StatusCode.HANDOVER_SKIPS_GROUPS,
            StatusCode.HANDOVER_OLDER_RECORDS);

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

    /** The copy is wrong, and the source still has all its records. */
    private static final Set<StatusCode> OF_COPY = EnumSet.of(
            StatusCode.PUSH_TARGET_TRUNCATED,
            StatusCode.PUSH_TOMBSTONES_GONE,
            StatusCode.PUSH_HISTORY_MISSING,
            StatusCode.PUSH_FILLERS_UNSWEPT,
            StatusCode.COMPACTION_GAP,
            StatusCode.PUSH_COMPACTION_GAP);

    /** These failures of a handover leave the copy running, and may pass. */
    private static final Set<StatusCode> TEMPORARY = EnumSet.of(
            StatusCode.NOT_HANDED_OVER,
            StatusCode.HANDOVER_LAG,
            StatusCode.HANDOVER_CANCELLED,
            StatusCode.HANDOVER_RUNNING,
            StatusCode.HANDOVER_PENDING,
            StatusCode.HANDOVER_AWAITS_TOPIC,
            StatusCode.PUSH_STARTING,
            StatusCode.SUPERSEDED);

    private Findings() {}

    static Finding of(String topic, Notice notice) {
        return new Finding(notice.code(), topic, notice.text(CommandContext.MOVE), fix(notice));
    }

    private static Fix fix(Notice notice) {
        if (isOfTarget(notice) || isOfSource(notice)) {
            return Fix.SAVE_AND_START_OVER;
        } else if (OF_COPY.stream().anyMatch(notice::is)) {
            return Fix.START_OVER;
        } else if (notice.is(StatusCode.TOPIC_DELETED)) {
            return Fix.ABANDON;
        }
        return notice.is(StatusCode.HANDOVER_TRIAL_COMMITS) ? Fix.FORCE : Fix.NONE;
    }

    /** @param what continues "the group" and its name */
    static Finding onBoth(String topic, String group, String what) {
        return new Finding(
                Code.GROUP_ON_BOTH.name(),
                topic,
                group,
                "the group " + Printable.of(group) + " " + what,
                Fix.FINISH_GROUP);
    }

    static Finding stillOnSource(String topic, String group) {
        return onBoth(
                topic,
                group,
                "has used the source since it or its topic has moved, so it may process records twice, or get none. Stop its consumers there. Moving it gives the"
                        + " target the source's offsets. If it has also run on the target, that needs --force, and keeps the target's");
    }

    /** Its source is the new cluster, and its target has the original, which no remedy may delete. */
    static Finding ofCopyBack(Finding finding, String source, String target) {
        Fix fix = switch (finding.fix()) {
            case START_OVER, SAVE_AND_START_OVER, ABANDON -> Fix.END_COPY_BACK;
            case FINISH_GROUP -> Fix.ROLL_BACK_GROUP;
            case NONE, FORCE, ROLL_BACK_GROUP, END_COPY_BACK -> finding.fix();
        };
        return new Finding(
                finding.code(),
                finding.topic(),
                finding.group(),
                "on the way back, the source is " + source + " and the target is " + target + ": " + finding.text(),
                fix);
    }

    static boolean isOfTarget(Notice failure) {
        return OF_TARGET.stream().anyMatch(failure::is);
    }

    static boolean isOfSource(Notice failure) {
        return OF_SOURCE.stream().anyMatch(failure::is);
    }

    /** Whether only the operator can end this failure of a handover. */
    static boolean isLasting(Finding failure) {
        return TEMPORARY.stream().noneMatch(failure::is);
    }

    /** The errors of a response. */
    static List<Finding> failures(MirrorResponse response, Collection<String> topics) {
        List<Finding> found = new ArrayList<>();
        for (TopicResult result : response.topics()) {
            if (result.errorCode() != 0) {
                List<Finding> causes = all(result.topic(), result.causes());
                // The causes of a refused push are followed by its plan.
                List<Finding> reasons =
                        causes.stream().filter(cause -> !isPlan(cause)).toList();
                found.addAll(
                        causes.isEmpty()
                                ? List.of(of(result.topic(), result.errorCode(), result.errorMessage()))
                                : reasons.isEmpty() ? causes : reasons);
            }
        }
        if (found.isEmpty() && response.errorCode() != 0) {
            topics.forEach(topic -> found.add(of(topic, response.errorCode(), response.errorMessage())));
        }
        return found;
    }

    /** What the operator should know of the topics that have succeeded. */
    static List<Finding> warnings(MirrorResponse response) {
        return Stream.concat(
                        response.topics().stream()
                                .filter(result -> result.errorCode() == 0)
                                .flatMap(result -> all(result.topic(), result.causes()).stream()),
                        all(null, response.notices()).stream())
                .filter(finding -> COVERED.stream().noneMatch(finding::is))
                .toList();
    }

    /** The differences that the handover has found to remain. */
    static Stream<Finding> remaining(Receipt receipt) {
        return IntStream.range(0, receipt.differenceCodes().size())
                .mapToObj(i -> new Finding(
                        receipt.differenceCodes().get(i).code(),
                        receipt.topic(),
                        receipt.differences().get(i),
                        Fix.NONE))
                .filter(Finding::remains);
    }

    /** Those of the topics that have none of the failures. */
    static List<String> without(List<String> topics, List<Finding> failures) {
        return topics.stream()
                .filter(name -> failures.stream().noneMatch(failure -> name.equals(failure.topic())))
                .toList();
    }

    private static boolean isPlan(Finding cause) {
        return COVERED.stream().anyMatch(cause::is) || cause.remains() || cause.is(StatusCode.PUSH_ACTIVE_CONSUMERS);
    }

    /** @param notices may be null */
    private static List<Finding> all(String topic, List<Notice> notices) {
        return Stream.ofNullable(notices)
                .flatMap(List::stream)
                .map(notice -> of(topic, notice))
                .toList();
    }

    private static Finding of(String topic, short errorCode, String message) {
        return new Finding(Wire.errorName(errorCode), topic, Wire.sentence(errorCode, message), Fix.NONE);
    }
}
