package io.kagami.mirror.undo.core;

import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.protocol.ledger.LedgerEntry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * The stored part of one topic's undo. It is written before the stop, and deleted after the handover; the topic's role tells the step in between.
 *
 * @param desiredIndex the topic's before the stop
 * @param point the key of the point to return to, or empty
 * @param toTimeMs the time that the operator has asked for, or 0
 * @param transactional whether any of the topics that return to the point has transactions
 * @param rewrites by partition, for the logs that the stop changes
 * @param mirroredEnds by partition, how far the source's topic was mirrored when the undo was planned
 */
public record UndoPlan(
        Uuid topicId,
        long desiredIndex,
        String point,
        long toTimeMs,
        boolean transactional,
        Map<Integer, LogRewrite> rewrites,
        List<Long> mirroredEnds,
        Stage stage,
        SavedTarget saved) {
    /** The names are stored. */
    public enum Stage {
        PLANNED,
        /** A rewrite keeps failing, so the stop leaves the logs as they were. */
        ABANDONED,
        /** The configs and group offsets on this cluster are those to hand over. */
        PREPARED
    }

    /** How far the topic's role shows the undo to be. */
    public enum Position {
        UNSTOPPED,
        STOPPING,
        STOPPED,
        PUSHED,
        HANDED_OVER,
        /** Another command has taken the topic elsewhere. */
        SUPERSEDED
    }

    public Position position(Uuid currentId, long currentIndex, TopicRole role) {
        if (!currentId.equals(topicId)) {
            return Position.SUPERSEDED;
        } else if (role.isMirrored() && currentIndex == desiredIndex) {
            return Position.UNSTOPPED;
        } else if (role.isMirrored()) {
            return stage == Stage.PREPARED && role.trigger() == TopicRole.Trigger.HANDOVER
                    ? Position.HANDED_OVER
                    : Position.SUPERSEDED;
        } else if (!role.lastStop().isUndo()) {
            return Position.SUPERSEDED;
        }
        return role.isStopping() ? Position.STOPPING : role.isPushed() ? Position.PUSHED : Position.STOPPED;
    }

    public boolean hasPoint() {
        return !point.isEmpty();
    }

    public UndoPlan with(Stage next) {
        return new UndoPlan(topicId, desiredIndex, point, toTimeMs, transactional, rewrites, mirroredEnds, next, saved);
    }

    public UndoPlan with(SavedTarget target) {
        return new UndoPlan(
                topicId, desiredIndex, point, toTimeMs, transactional, rewrites, mirroredEnds, stage, target);
    }

    public List<LogRewrite.Prefix> prefixes() {
        return rewrites.values().stream()
                .flatMap(rewrite -> Stream.ofNullable(rewrite.prefix()))
                .toList();
    }

    /** The ranges and files whose records the stop returns to the logs. */
    public List<LogRewrite.SavedFile> files() {
        return prefixes().stream().flatMap(prefix -> prefix.files().stream()).toList();
    }

    /** Whether the entry is about a mistake that this undo reverses. */
    public boolean settles(LedgerEntry entry) {
        if (!entry.topicId().equals(topicId) || entry.partition() >= mirroredEnds.size()) {
            return false;
        }
        return switch (entry.kind()) {
            case SOURCE_RECREATED -> true;
            case UNREAD_DELETED ->
                entry.firstOffset() < mirroredEnds.get(entry.partition())
                        && (entry.salvaged() == null
                                || rewindOf(entry)
                                        .filter(rewind -> entry.lastOffset() >= rewind.startOffset())
                                        .isPresent()
                                || Optional.ofNullable(rewrites.get(entry.partition()))
                                        .map(LogRewrite::prefix)
                                        .filter(prefix -> entry.lastOffset() >= prefix.startOffset())
                                        .isPresent());
            default -> false;
        };
    }

    private Optional<LogRewrite.Rewind> rewindOf(LedgerEntry entry) {
        return Optional.ofNullable(rewrites.get(entry.partition())).map(LogRewrite::rewind);
    }

    /** The name of the pin that keeps the point. */
    public String pin() {
        return "undo-" + topicId + "-" + desiredIndex;
    }
}
