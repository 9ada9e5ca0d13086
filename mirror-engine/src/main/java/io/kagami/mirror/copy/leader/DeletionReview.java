package io.kagami.mirror.copy.leader;

import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.leader.CurrentOffsets.Groups;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalPartitions.Times;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.sync.configs.core.SourceRetention;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.use.StreamsTopics;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Tells a mistaken deletion on the source from retention and from an ordinary purge. A mistake has removed a record that the source's retention
 * would keep, from a compacted topic or before every group is known to have read it. The whole deleted range is then salvaged and added to the
 * ledger. If that is impossible, the topic's log start is held. An ordinary purge is kept for a while, without an entry. Used on the mirror's loop only.
 */
public final class DeletionReview implements DeletionCheck {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
    private static final CompletableFuture<Optional<Mistake>> ORDINARY =
            CompletableFuture.completedFuture(Optional.empty());

    /** Kafka Streams can purge before the marker of its offsets has reached the group coordinator. */
    private static final long COMMIT_WAIT_MS = 3_000;

    /** It covers an election on either cluster, and the default transaction timeout. */
    private static final long PATIENCE_MS = 90_000;

    private static final long REREAD_MS = 1_000;
    private static final long OUTAGE_RETRY_MS = 5_000;

    private final LeaderContext mirror;
    private final SourceCluster source;
    private final Flow flow;
    private final SourceConfigs configs;
    private final CurrentOffsets offsets;
    private final Consumer<String> hold;

    /** @param hold makes a topic keep what the source deletes, until an operator accepts the deletion */
    public DeletionReview(LeaderContext mirror, SourceCluster source, SourceConfigs configs, Consumer<String> hold) {
        this.mirror = mirror;
        this.source = source;
        this.flow = mirror.flow();
        this.configs = configs;
        this.offsets = new CurrentOffsets(mirror, source);
        this.hold = hold;
    }

    @Override
    public CompletionStage<Void> review(Deletion deletion) {
        return Flow.attempt(() -> {
            Review review = new Review(deletion, false);
            return review.findMistake()
                    .thenCompose(mistake -> mistake.map(review::saveOrHold).orElseGet(review::keepPurge));
        });
    }

    @Override
    public CompletionStage<Void> notePassedGroups(Deletion deletion) {
        return Flow.attempt(() -> new Review(deletion, false).notePassedGroups());
    }

    @Override
    public CompletionStage<Optional<Mistake>> findMistakeInCopyBack(Deletion deletion) {
        return Flow.attempt(() -> new Review(deletion, true).findMistake());
    }

    @Override
    public CompletionStage<Boolean> keepsPurgeInCopyBack(Deletion deletion) {
        return Flow.attempt(() -> new Review(deletion, true).keepsPurge());
    }

    @Override
    public CompletionStage<Optional<Mistake>> findMistake(Deletion deletion) {
        return Flow.attempt(() -> new Review(deletion, false).findMistake());
    }

    @Override
    public CompletionStage<Boolean> isConsumed(Deletion deletion) {
        return offsets.of(deletion.id().at(), deletion.startOffset(), true)
                .thenApply(groups -> groups.complete() && groups.consumedOffset() >= deletion.endOffset());
    }

    @Override
    public CompletionStage<Boolean> isPurgedByStreams(Deletion deletion) {
        String topic = deletion.id().topic();
        if (!StreamsTopics.isRepartition(topic)) {
            return CompletableFuture.completedFuture(false);
        }
        return offsets.of(deletion.id().at(), deletion.startOffset(), true)
                .thenApply(groups -> groups.offsets().isEmpty()
                        || groups.offsets().keySet().stream().anyMatch(group -> isRepartitionOf(group, topic)));
    }

    @Override
    public CompletionStage<Map<String, Long>> findPurgingApplication(Deletion deletion) {
        return findPurgingApplication(deletion, mirror.executor().elapsedMs());
    }

    private CompletableFuture<Map<String, Long>> findPurgingApplication(Deletion deletion, long beganAtMs) {
        return offsets.of(deletion.id().at(), deletion.startOffset(), true).thenCompose(groups -> {
            Map<String, Long> purging = purgingApplication(groups, deletion.id().topic(), deletion.endOffset());
            boolean known = groups.offsets().keySet().stream()
                    .anyMatch(group -> isRepartitionOf(group, deletion.id().topic()));
            return known && purging.isEmpty() && mirror.executor().elapsedMs() - beganAtMs < COMMIT_WAIT_MS
                    ? flow.delay(REREAD_MS).thenCompose(later -> findPurgingApplication(deletion, beganAtMs))
                    : CompletableFuture.completedFuture(purging);
        });
    }

    private boolean isRepartitionOf(String group, String topic) {
        return StreamsTopics.isRepartitionOf(group, source.prefix().strip(topic));
    }

    private Map<String, Long> purgingApplication(Groups groups, String topic, long endOffset) {
        Map<String, Long> purging = new TreeMap<>(groups.offsets());
        purging.entrySet().removeIf(group -> !isRepartitionOf(group.getKey(), topic) || group.getValue() < endOffset);
        return purging;
    }

    private final class Review {
        private final MirrorPartition id;
        private final long startOffset;
        private final long endOffset;
        private final Deletion deletion;
        private final boolean handedOver;
        private final long beganAtMs = mirror.executor().elapsedMs();

        Review(Deletion deletion, boolean handedOver) {
            this.id = deletion.id();
            // Handed-over records lie above the log's end.
            Removal.Extent extent = Removal.below(deletion.endOffset(), Removal.Reason.SOURCE_DELETION)
                    .extentIn(
                            Math.max(deletion.startOffset(), view().startOffset()),
                            handedOver ? deletion.endOffset() : view().endOffset());
            this.startOffset = extent.startOffset();
            this.endOffset = extent.endOffset();
            this.deletion = deletion;
            this.handedOver = handedOver;
        }

        CompletableFuture<Optional<Mistake>> findMistake() {
            // Other nodes and the bucket are read only if the deletion has passed a group.
            boolean remote = handedOver || (!view().isLocalFrom(0) && !isOnlyCompacted());
            return (remote ? CompletableFuture.completedFuture(true) : losesRecordFrom(startOffset))
                    .thenCompose(loses -> loses ? judge() : ORDINARY);
        }

        CompletableFuture<Void> notePassedGroups() {
            return offsets.of(id.at(), startOffset, true).thenCompose(groups -> {
                Map<String, Long> passed = isPurgeByStreams(groups) ? new TreeMap<>() : passed(groups);
                passed.values().removeIf(offset -> offset < view().startOffset());
                return passed.isEmpty()
                        ? DONE
                        : record(new Mistake(
                                        id,
                                        new Removal.Extent(Collections.min(passed.values()), endOffset),
                                        cause(passed, Collections.min(passed.values())),
                                        passed,
                                        isUndoable())
                                .passedEntry(mirror.executor().nowMs()));
            });
        }

        private boolean isUndoable() {
            return mirror.config().prefix().isEmpty();
        }

        /** Kafka purges no topic that is only compacted, so a wrong policy was reverted. The readers of such a topic often have no group. */
        private CompletableFuture<Optional<Mistake>> judge() {
            if (!isOnlyCompacted() || handedOver || mirror.config().syncs().destructiveConfigs()) {
                return readGroups(!isRepartitionTopic());
            }
            return CompletableFuture.completedFuture(Optional.of(new Mistake(
                    id,
                    new Removal.Extent(startOffset, endOffset),
                    "the source deleted these offsets, although its cleanup.policy is compact",
                    Map.of(),
                    isUndoable())));
        }

        private boolean isOnlyCompacted() {
            return configs.last(id.topic())
                    .filter(onSource -> "compact".equals(onSource.values().get("cleanup.policy")))
                    .isPresent();
        }

        private boolean isRepartitionTopic() {
            return StreamsTopics.isRepartition(id.topic());
        }

        private CompletableFuture<Optional<Mistake>> readGroups(boolean listed) {
            return offsets.of(id.at(), startOffset, listed).thenCompose(groups -> {
                if (isPurgeByStreams(groups)) {
                    return ORDINARY;
                }
                Map<String, Long> passed = passed(groups);
                long waitedMs = mirror.executor().elapsedMs() - beganAtMs;
                // A running consumer soon resets its offset, so the first read that shows a passed group decides.
                boolean certain = !isRepartitionTopic() && !Collections.disjoint(passed.keySet(), groups.current());
                long waitMs = !groups.complete() ? PATIENCE_MS : passed.isEmpty() ? 0 : COMMIT_WAIT_MS;
                if (!listed || (!certain && waitedMs < waitMs)) {
                    return flow.delay(listed ? REREAD_MS : 0).thenCompose(later -> readGroups(true));
                }
                return (passed.isEmpty() ? ORDINARY : confirm(passed))
                        .thenCompose(found -> found.isPresent() || groups.complete()
                                ? CompletableFuture.completedFuture(found)
                                : confirm(
                                        startOffset,
                                        "the source deleted these offsets, and not all of its groups could be read",
                                        Map.of()));
            });
        }

        /** Only its application reads a repartition topic, so another group's old offset does not count. */
        private boolean isPurgeByStreams(Groups groups) {
            return !purgingApplication(groups, id.topic(), endOffset).isEmpty();
        }

        /** Without the source's configs, retention looks like a mistake. An abandoned group then counts once, or it would fill the disk. */
        private Map<String, Long> passed(Groups groups) {
            long lowest = configs.isDenied(id.topic()) ? startOffset : 0;
            Map<String, Long> passed = new TreeMap<>(groups.offsets());
            passed.values().removeIf(offset -> offset < lowest || offset >= endOffset);
            return passed;
        }

        private CompletableFuture<Optional<Mistake>> confirm(Map<String, Long> passed) {
            long firstUnread = Math.max(startOffset, Collections.min(passed.values()));
            return confirm(firstUnread, cause(passed, firstUnread), passed);
        }

        private String cause(Map<String, Long> passed, long firstUnread) {
            return "group " + Texts.named(passed.keySet(), Printable::of) + " had not read offsets " + firstUnread
                    + " to " + (endOffset - 1) + " when the source deleted them";
        }

        /** A mirror that applies destructive configs has not read them since the deletion. */
        private CompletableFuture<Optional<Mistake>> confirm(long firstUnread, String cause, Map<String, Long> passed) {
            CompletableFuture<?> read =
                    mirror.config().syncs().destructiveConfigs() ? configs.read(List.of(id.topic())) : DONE;
            Mistake mistake = new Mistake(id, new Removal.Extent(startOffset, endOffset), cause, passed, isUndoable());
            return read.thenCompose(fresh -> despiteOutage(() -> losesRecordFrom(firstUnread)))
                    .thenApply(loses -> loses ? Optional.of(mistake) : Optional.empty());
        }

        /** A new review would not do, because the passed groups have reset their offsets by then. */
        private CompletableFuture<Boolean> despiteOutage(Supplier<CompletableFuture<Boolean>> read) {
            return flow.iterate(
                            Optional.<Boolean>empty(),
                            Optional::isPresent,
                            unknown -> read.get()
                                    .thenApply(Optional::of)
                                    .exceptionallyCompose(failure -> Causes.of(failure) instanceof NotLocalException
                                                    || Causes.of(failure) instanceof StaleViewException
                                            ? flow.delay(OUTAGE_RETRY_MS).thenApply(later -> unknown)
                                            : CompletableFuture.failedFuture(failure)))
                    .thenApply(Optional::orElseThrow);
        }

        private SourceRetention retention() {
            return configs.last(id.topic())
                    .map(onSource -> SourceRetention.of(onSource.values()))
                    .orElse(SourceRetention.UNLIMITED);
        }

        private CompletableFuture<Boolean> losesRecordFrom(long offset) {
            SourceRetention retention = retention();
            UnexpiredRecords records = new UnexpiredRecords(mirror, deletion, retention);
            return handedOver
                    ? flow.on(records.inRetained(offset))
                    : sourceEnd(retention).thenCompose(end -> flow.on(records.inLog(view(), offset, end)));
        }

        /** Only a limit on the size needs the source's end offset. If it cannot be read, the source's log counts as smaller than it is. */
        private CompletableFuture<Long> sourceEnd(SourceRetention retention) {
            if (deletion.sourceEnd() >= 0 || retention.bytes() < 0) {
                return CompletableFuture.completedFuture(deletion.sourceEnd());
            }
            SourceKey key = SourceKey.of(mirror.cluster().topic(id.topic()).orElseThrow(), id.partition());
            return EndOffsets.read(source, List.of(key))
                    .thenApply(ends -> ends.get(key).offset());
        }

        /**
         * Nothing tells an application's purge from a mistake, so both are kept. Without the source's configs, that would be true of retention too. On a
         * full disk, the records that are not mirrored yet need the space more.
         */
        CompletableFuture<Boolean> keepsPurge() {
            if (!mirror.config().salvage()
                    || !mirror.cluster().supports(Feature.FORMAT_11)
                    || endOffset <= startOffset
                    || isRepartitionTopic()
                    || configs.isDenied(id.topic())
                    || mirror.saved().lacksSpace()) {
                return CompletableFuture.completedFuture(false);
            }
            return losesRecordFrom(startOffset)
                    .thenCompose(loses -> loses && mirror.config().syncs().destructiveConfigs()
                            ? configs.read(List.of(id.topic())).thenCompose(fresh -> losesRecordFrom(startOffset))
                            : CompletableFuture.completedFuture(loses));
        }

        CompletableFuture<Void> keepPurge() {
            return keepsPurge()
                    .thenCompose(keeps -> !keeps
                            ? DONE
                            : flow.on(mirror.local().times(id, endOffset - 1))
                                    .thenCompose(times -> salvage(
                                            purgeWith(times.map(Times::firstMs).orElse(-1L))))
                                    .thenAccept(kept -> {}));
        }

        /** @param newestMs the timestamp of the last purged batch, or -1 */
        private Purpose purgeWith(long newestMs) {
            SourceRetention retention = retention();
            long ageMs = newestMs < 0 ? 0 : Math.max(0, mirror.executor().nowMs() - newestMs);
            long leftMs = retention.ms() < 0 ? Long.MAX_VALUE : Math.max(1, retention.ms() - ageMs);
            return new Purpose(Cause.PURGED, 0, Math.min(Purpose.PURGE_LIFETIME_MS_MAX, leftMs), retention.bytes());
        }

        private CompletableFuture<Void> saveOrHold(Mistake mistake) {
            return salvage(Purpose.of(Cause.UNREAD_DELETED))
                    .thenCompose(file -> record(mistake.entry(mirror.executor().nowMs(), file)))
                    .exceptionallyCompose(failure -> {
                        if (mirror.local().position(id).isEmpty()) {
                            return CompletableFuture.failedFuture(failure); // The next leader reviews the deletion.
                        }
                        hold.accept(id.topic());
                        return record(mistake.heldEntry(mirror.executor().nowMs(), Texts.reason(failure)))
                                .thenCompose(recorded -> CompletableFuture.failedFuture(failure));
                    });
        }

        /** The range must have the markers of its transactions, so the salvage waits for those. */
        private CompletableFuture<Optional<Salvaged>> salvage(Purpose purpose) {
            if (!mirror.config().salvage()) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            // A hold needs an operator, so a brief failure of the bucket must not cause one.
            return flow.retry(PATIENCE_MS, this::requireStable)
                    .thenCompose(stable -> flow.retry(
                            view().isLocalFrom(startOffset) ? 0 : PATIENCE_MS,
                            () -> mirror.local().salvage(id, purpose, startOffset, endOffset)));
        }

        private CompletableFuture<Void> requireStable() {
            long open = mirror.local().openTransaction(id);
            return open < 0 || open >= endOffset
                    ? DONE
                    : CompletableFuture.failedFuture(
                            new IllegalStateException("the transaction at offset " + open + " is still open"));
        }

        private CompletableFuture<Void> record(LedgerEntry entry) {
            return flow.retry(PATIENCE_MS, () -> mirror.ledger().add(entry)).thenAccept(added -> {});
        }

        private LogView view() {
            return mirror.local()
                    .log(id)
                    .orElseThrow(() -> new IllegalStateException("the local log is not open on this node"))
                    .view();
        }
    }
}
