package io.kagami.mirror.failover.stop.core;

import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleRules;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the statuses of a topic's partitions mean for its failover. */
public final class StopRules {
    private static final int NAMES_MAX = 5;

    private StopRules() {}

    /** Whether a partition is just being created or is changing its leader, so that a later status may admit the topic. */
    public static boolean isUndecided(LocalTopic topic, List<PartitionStatus> parts) {
        return parts.size() < topic.partitions()
                || parts.stream()
                        .anyMatch(part -> part.isUnknown()
                                || (isStarting(part) && part.log().isEmpty()));
    }

    /** Why the failover of a mirrored topic needs {@code --force}. */
    public static Optional<Notice> forceReason(
            LocalTopic topic, List<PartitionStatus> parts, ToLongFunction<MirrorPartition> handedOverOffset) {
        Optional<Notice> unknown =
                name(parts, PartitionStatus::isUnknown, PartitionStatus::note).map(StatusCode.STOP_OF_UNKNOWN::about);
        if (unknown.isPresent()) {
            return unknown;
        }
        Verdict verdict =
                RoleRules.decide(topic.role(), Command.FAILOVER, topic.mirror()).withForce(false);
        // The mark of a recopy is removed a moment after it has caught up, and never while the source is down.
        if (verdict.isRefused()
                && (topic.role().isRestoring()
                        || parts.stream()
                                .anyMatch(part -> isRefilling(topic, part, handedOverOffset.applyAsLong(part.id()))))) {
            return Optional.of(verdict.cause());
        }
        return name(
                        parts,
                        StopRules::needsAlignment,
                        part -> part.stateName()
                                + (part.error() == null
                                        ? ""
                                        : ": " + part.error().text()))
                .map(StatusCode.STOP_OF_UNALIGNED::about);
    }

    private static boolean isStarting(PartitionStatus part) {
        return part.state() == null || Lifecycle.neverAligned(part.state());
    }

    /** A new, empty log has nothing to align, and the copy of a deleted or recreated topic has nothing left to align with. */
    private static boolean needsAlignment(PartitionStatus part) {
        if (isStarting(part)
                && part.log()
                        .filter(log -> log.startOffset() == log.endOffset())
                        .isPresent()) {
            return false;
        }
        PartitionState state = part.state();
        return state == null
                || (state.unsettled() && (SourceLoss.of(state).isEmpty() || Lifecycle.mayHaveForeignRecords(state)));
    }

    /** Whether all records of the unaligned partitions have come from the source, although it may have lost some since. */
    public static boolean hasOnlyMirroredRecords(List<PartitionStatus> parts) {
        return parts.stream()
                .filter(StopRules::needsAlignment)
                .allMatch(part -> part.state() != null && !Lifecycle.mayHaveForeignRecords(part.state()));
    }

    /** Until a recopy has emptied the log, the fetch still shows that the old one had caught up. */
    private static boolean isRefilling(LocalTopic topic, PartitionStatus part, long handedOverOffset) {
        return part.awaitsRecover(topic)
                || (part.state() != null
                        && StatusCode.RECOPYING.of().equals(part.state().error()))
                || (part.fetch().caughtUpAtMs() < 0 && !Lifecycle.isRecopied(part.state()))
                || part.fetch().mirroredEnd() < handedOverOffset;
    }

    /** What would keep a stop of these partitions from finishing, even a forced one. */
    public static Optional<String> obstacle(List<PartitionStatus> parts) {
        return name(parts, part -> part.log().isEmpty(), part -> part.isUnknown() ? part.note() : "its log is offline")
                .map(names -> "partition " + names);
    }

    private static Optional<String> name(
            List<PartitionStatus> parts, Predicate<PartitionStatus> which, Function<PartitionStatus, String> reason) {
        List<String> names = parts.stream()
                .filter(which)
                .map(part -> part.id().partition() + " (" + reason.apply(part) + ")")
                .toList();
        return names.isEmpty() ? Optional.empty() : Optional.of(some(names));
    }

    /** The steps that a status shows: STOPPING is stored, the control records are appended, they are replicated, STOPPED is stored. */
    public static int stepsDone(PartitionStatus part) {
        if (part.phase() != Phase.STOPPING) {
            return part.phase() == Phase.STOPPED ? 4 : 0;
        }
        return part.log()
                .filter(log -> log.lastBatchEpoch() == log.leaderEpoch())
                .map(log -> log.highWatermark() < log.endOffset() ? 2 : 3)
                .orElse(1);
    }

    /** Why these stopping partitions are not all writable. The least advanced come first, because the others may only wait for them. */
    public static Optional<Notice> waitingFor(Stream<PartitionStatus> parts) {
        Map<String, List<String>> byNote = parts.filter(part -> !part.writable())
                .sorted(Comparator.comparingInt(StopRules::stepsDone))
                .collect(Collectors.groupingBy(
                        part -> Objects.requireNonNullElse(part.note(), "storing its state"),
                        LinkedHashMap::new,
                        Collectors.mapping(part -> part.id().toString(), Collectors.toList())));
        List<String> reasons = byNote.entrySet().stream()
                .map(each -> some(each.getValue()) + ": " + each.getKey())
                .toList();
        return reasons.isEmpty()
                ? Optional.empty()
                : Optional.of(StatusCode.STOP_PENDING.of().with("partitions", some(reasons)));
    }

    private static String some(List<String> names) {
        return Printable.list(names, Function.identity(), NAMES_MAX);
    }
}
