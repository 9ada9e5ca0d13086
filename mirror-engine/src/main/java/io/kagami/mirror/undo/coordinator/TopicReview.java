package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.LogRewrite.Piece;
import io.kagami.mirror.core.failover.LogRewrite.Prefix;
import io.kagami.mirror.core.failover.LogRewrite.SavedFile;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.failover.stop.core.StopRules;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.TargetLog;
import io.kagami.mirror.undo.core.Mistake;
import io.kagami.mirror.undo.core.OffsetTargets;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What the undo of one mirrored topic would do, from one look at both clusters. It changes nothing. Its methods throw a {@link Halt} for what no
 * waiting removes. Used on the mirror's loop only.
 *
 * @param earlier present if the copy is a predecessor, whose records are all in kept ranges
 * @param statuses none for a predecessor
 * @param deletions the topic's unacknowledged ones
 * @param past empty unless the topic returns to a point
 * @param named false if only a pattern has selected the topic, which shows no doubt about its ordinary purges
 */
record TopicReview(
        UndoContext context,
        TopicCopy copy,
        Optional<Predecessor> earlier,
        UndoTarget.State source,
        List<PartitionStatus> statuses,
        List<LedgerEntry> deletions,
        Optional<PastState> past,
        boolean named) {
    /** A partition that has failed for one of these reasons still has a good copy. */
    private static final List<StatusCode> KEPT =
            List.of(StatusCode.RETENTION_GAP_KEPT, StatusCode.RETENTION_GAP_HALTED);

    private MirrorContext mirror() {
        return context.mirror();
    }

    private DestinationConfigs configs() {
        return mirror().destinationConfigs(copy.overrides());
    }

    LocalTopic topic() {
        return copy.topic();
    }

    /** Whether the topic has never had a record. */
    boolean isEmpty() {
        return ends().stream().allMatch(offset -> offset == 0);
    }

    private List<Long> starts() {
        return earlier.map(Predecessor::endOffsets).orElseGet(() -> startsOf(statuses));
    }

    static List<Long> startsOf(List<PartitionStatus> statuses) {
        return statuses.stream()
                .map(status -> status.log().orElseThrow().startOffset())
                .toList();
    }

    /** @param all deletions of any topics */
    TopicReview with(List<LedgerEntry> all) {
        return new TopicReview(
                context,
                copy,
                earlier,
                source,
                statuses,
                all.stream()
                        .filter(entry -> entry.topicId().equals(topic().topicId()))
                        .toList(),
                past,
                named);
    }

    private Position log(int partition) {
        return statuses.get(partition).log().orElseThrow();
    }

    private boolean isMirroredTopic() {
        return earlier.isEmpty()
                && source.topic().exists()
                && source.topic().id().equals(topic().sourceTopicId());
    }

    /** The partitions that both clusters have. */
    private IntStream shared() {
        return IntStream.range(
                0,
                isMirroredTopic() ? Math.min(topic().partitions(), source.logs().size()) : 0);
    }

    Optional<Mistake> mistake() {
        if (!isMirroredTopic()) {
            return Optional.of(source.topic().exists() ? Mistake.RECREATED : Mistake.DELETED);
        } else if (hasHeldConfig()) {
            return Optional.of(Mistake.CONFIG);
        }
        return !prefixes().isEmpty() || isHalted() ? Optional.of(Mistake.DELETE_RECORDS) : Optional.empty();
    }

    private boolean hasHeldConfig() {
        DestinationConfigs own = configs();
        return HeldRecords.marked(own).any()
                || own.heldBy(EffectiveConfigs.of(
                                source.configs().values(), source.configs().overridden()))
                        .any();
    }

    /** Whether the source has deleted records that a partition has not mirrored yet. */
    boolean isHalted() {
        return statuses.stream().anyMatch(TopicReview::isKept);
    }

    private static boolean isKept(PartitionStatus status) {
        return status.error() != null && KEPT.stream().anyMatch(status.error()::is);
    }

    /**
     * By partition, the purged records that return. One command purges all partitions, whichever of them a group had read, so they return together. If
     * no group has missed any, they return only if nothing else explains the undo.
     */
    private Map<Integer, Prefix> prefixes() {
        List<Long> starts = starts();
        List<MirrorPartition> ids = mirror().partitionsOf(topic());
        boolean wanted = (named && isMirroredTopic() && !hasHeldConfig())
                || ids.stream()
                        .anyMatch(id -> purged(id)
                                .anyMatch(piece ->
                                        piece.unread() && piece.file().startOffset() < starts.get(id.partition())));
        Map<Integer, Prefix> prefixes = new TreeMap<>();
        for (MirrorPartition id : ids) {
            long start = starts.get(id.partition());
            List<Piece> pieces = Stream.concat(
                            ranges(id, Cause.RECREATED::equals), wanted ? purged(id) : Stream.empty())
                    .filter(piece -> piece.file().startOffset() < start)
                    .toList();
            Prefix.of(pieces, start)
                    .or(() ->
                            Optional.of(new Prefix(List.of(), start)).filter(empty -> earlier.isPresent() && start > 0))
                    .ifPresent(prefix -> prefixes.put(id.partition(), prefix));
        }
        return prefixes;
    }

    private Stream<Piece> ranges(MirrorPartition id, Predicate<Cause> causes) {
        return mirror().saved().keptOf(id).stream()
                .filter(range -> causes.test(range.cause()))
                .map(range -> new Piece(
                        new SavedFile(Salvaged.ALL_REPLICAS, range.id().toString(), range.fromOffset()),
                        range.toOffset(),
                        range.cause() == Cause.UNREAD_DELETED));
    }

    /** A file counts until it has been imported. */
    private Stream<Piece> purged(MirrorPartition id) {
        Stream<Piece> files = deletions.stream()
                .filter(entry -> entry.partition() == id.partition()
                        && entry.salvaged() != null
                        && entry.salvaged().keptId().isEmpty())
                .map(entry -> new Piece(
                        new SavedFile(
                                entry.salvaged().broker(), entry.salvaged().path(), entry.firstOffset()),
                        entry.lastOffset() + 1,
                        true));
        return Stream.concat(ranges(id, Cause::isPurge), files);
    }

    UndoPlan plan(long toTimeMs) {
        Map<Integer, LogRewrite> rewrites = new TreeMap<>();
        Map<Integer, Prefix> prefixes = prefixes();
        for (int partition = 0; partition < topic().partitions(); partition++) {
            int number = partition;
            past.map(state -> LogRewrite.of(state.rewind(topic().name(), number)))
                    .or(() -> Optional.ofNullable(prefixes.get(number)).map(LogRewrite::of))
                    .ifPresent(rewrite -> rewrites.put(number, rewrite));
        }
        return new UndoPlan(
                topic().topicId(),
                topic().desiredIndex(),
                past.map(state -> state.point().key()).orElse(""),
                toTimeMs,
                past.filter(PastState::transactional).isPresent(),
                rewrites,
                ends(),
                UndoPlan.Stage.PLANNED,
                SavedTarget.NONE);
    }

    private List<Long> ends() {
        return earlier.map(Predecessor::endOffsets)
                .orElseGet(() -> statuses.stream()
                        .map(status -> status.log().orElseThrow().endOffset())
                        .toList());
    }

    /** Throws if the undo would lose records, or cannot work. */
    void requirePossible() {
        for (PartitionStatus status : statuses) {
            if (status.phase() == Phase.FAILED
                    && status.state().retryAttempt() < 0
                    && SourceLoss.of(status.state()).isEmpty()
                    && !isKept(status)) {
                // The remedy of a lost handover returns the records without a backup.
                throw new Halt(
                        status.error().is(StatusCode.HANDOVER_LOST)
                                ? status.error().with(Notice.SUBJECTS, status.id())
                                : StatusCode.UNDO_IMPOSSIBLE.of(
                                        "reason",
                                        "partition " + status.id().partition() + " has failed: "
                                                + status.error().cause()));
            }
        }
        if (shared().anyMatch(partition -> source.logs().get(partition).startOffset()
                < mirror().leftOut(statuses.get(partition).id()).endOffset())) {
            throw new Halt(StatusCode.UNDO_IMPOSSIBLE.of(
                    "reason",
                    "the source has older records that the mirror's start position has left out, and would lose them"));
        }
        if (past.isPresent() && past.get().partitions(topic().name()) > topic().partitions()) {
            throw new Halt(StatusCode.UNDO_IMPOSSIBLE.of("reason", "it had more partitions at that time"));
        }
        if (past.isPresent()
                && !isMirroredTopic()
                && source.logs().stream().skip(topic().partitions()).anyMatch(log -> log.endOffset() > 0)) {
            throw new Halt(
                    StatusCode.UNDO_IMPOSSIBLE.of(
                            "reason",
                            "the source's new topic has records in further partitions; undo the recreation without --to first"));
        }
    }

    /** Why the topic cannot be stopped yet. */
    Optional<String> obstacle() {
        if (earlier.isPresent()) {
            return mirror().cluster()
                    .topic(topic().name())
                    .filter(context.replacements()::isCopyingBack)
                    .map(later -> "the records of its last undo or handover are still being mirrored back");
        }
        Optional<String> refilling = StopRules.forceReason(topic(), statuses, mirror()::handedOverOffset)
                .filter(cause -> !isHalted() && !restoresHandover())
                .map(Notice::cause);
        if (refilling.isPresent() || !isMirroredTopic()) {
            return refilling;
        } else if (source.logs().size() > topic().partitions()) {
            return Optional.of("the source has partitions that are not mirrored yet");
        }
        return shared().filter(partition -> !isKept(statuses.get(partition))
                        && log(partition).highWatermark()
                                < source.logs().get(partition).endOffset())
                .mapToObj(partition -> "partition " + partition + " has not caught up")
                .findFirst();
    }

    /** A topic that the source has lost during its copy-back never catches up. The stop takes the rest from the handover's ranges. */
    private boolean restoresHandover() {
        return !isMirroredTopic()
                && statuses.stream().anyMatch(status -> mirror().handedOverOffset(status.id()) >= 0)
                && statuses.stream()
                        .allMatch(status -> !status.isUnknown()
                                && mirror().restorableOffset(status.id()) == mirror().handedOverOffset(status.id()));
    }

    /** Whether the logs are about to follow a deletion on the source, which may first be kept. */
    boolean awaitsDeletion() {
        return hasUnfollowedDeletion()
                && !RetentionRules.hasOwnRetention(configs())
                && !HeldRecords.marked(configs()).deleted();
    }

    /**
     * Whether the source lacks records that its retention would keep. A topic with its own retention keeps those without a hold or a range.
     *
     * @param retainedStarts the sum of the offsets at which the source's logs would begin
     */
    boolean lacksRetained(long retainedStarts) {
        return source.logs().stream().mapToLong(TargetLog::startOffset).sum() > retainedStarts;
    }

    /** Whether the source has deleted records that the log still has, for whatever reason. */
    boolean hasUnfollowedDeletion() {
        return shared().anyMatch(partition -> log(partition).startOffset()
                < Math.min(
                        source.logs().get(partition).startOffset(),
                        log(partition).endOffset()));
    }

    OffsetTargets offsetTargets(UndoPlan plan) {
        return offsetTargets(topic().name(), plan, starts(), ends(), deletions, past);
    }

    /** @param ends of the mirrored records */
    static OffsetTargets offsetTargets(
            String topic,
            UndoPlan plan,
            List<Long> logStarts,
            List<Long> ends,
            List<LedgerEntry> deletions,
            Optional<PastState> past) {
        List<Long> starts = new ArrayList<>();
        List<Long> lasts = new ArrayList<>();
        for (int partition = 0; partition < logStarts.size(); partition++) {
            LogRewrite rewrite = plan.rewrites().getOrDefault(partition, LogRewrite.ROLLBACK);
            long start = logStarts.get(partition);
            starts.add(
                    rewrite.rewind() != null
                            ? rewrite.rewind().startOffset()
                            : rewrite.prefix() != null ? rewrite.prefix().startOffset() : start);
            lasts.add(rewrite.rewind() != null ? rewrite.rewind().endOffset() : ends.get(partition));
        }
        OffsetTargets targets = OffsetTargets.afterDeletions(starts, lasts, deletions);
        return past.map(state -> targets.with(state.offsets(topic), state.isAtCut(topic)))
                .orElse(targets);
    }

    /** The offsets that the source has used since this cluster's copy ends. */
    long newerOffsets() {
        return IntStream.range(0, source.logs().size())
                .mapToLong(partition -> {
                    TargetLog log = source.logs().get(partition);
                    boolean mirrored = isMirroredTopic() && partition < topic().partitions();
                    return mirrored && !isKept(statuses.get(partition))
                            ? 0
                            : Math.max(
                                    0,
                                    log.endOffset()
                                            - Math.max(
                                                    log.startOffset(),
                                                    mirrored ? log(partition).endOffset() : 0));
                })
                .sum();
    }
}
