package io.kagami.mirror.leader;

import io.kagami.log.LogView;
import io.kagami.log.core.Removal;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.align.LedgerEntry;
import io.kagami.mirror.core.align.Salvaged;
import io.kagami.mirror.core.config.SourceRetention;
import io.kagami.mirror.leader.CurrentOffsets.Groups;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.protocol.Printable;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Tells a mistaken deletion on the source from retention and from an ordinary purge. A mistake has removed a record that the source's retention
 * would keep and that a group has not read. The whole deleted range is then salvaged and added to the ledger. If that is impossible, the topic's
 * log start is held. Used on the mirror's loop only.
 */
public final class DeletionReview implements DeletionCheck {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
    private static final CompletableFuture<Optional<String>> ORDINARY =
            CompletableFuture.completedFuture(Optional.empty());

    /** Kafka Streams can purge before the marker of its offsets has reached the group coordinator. */
    private static final long COMMIT_WAIT_MS = 3_000;

    /** It covers an election on either cluster, and the default transaction timeout. */
    private static final long PATIENCE_MS = 90_000;

    private static final long REREAD_MS = 1_000;

    private final LeaderContext mirror;
    private final Flow flow;
    private final SourceConfigs configs;
    private final CurrentOffsets offsets;
    private final Consumer<String> hold;

    /** @param hold makes a topic keep what the source deletes, until an operator accepts the deletion */
    public DeletionReview(LeaderContext mirror, SourceCluster source, SourceConfigs configs, Consumer<String> hold) {
        this.mirror = mirror;
        this.flow = new Flow(mirror.executor());
        this.configs = configs;
        this.offsets = new CurrentOffsets(mirror, source);
        this.hold = hold;
    }

    @Override
    public CompletionStage<Void> review(Deletion deletion) {
        return Flow.attempt(() -> {
            Review review = new Review(deletion, false);
            return review.findMistake()
                    .thenCompose(mistake -> mistake.map(review::saveOrHold).orElse(DONE));
        });
    }

    @Override
    public CompletionStage<Optional<String>> findMistakeInCopyBack(Deletion deletion) {
        return Flow.attempt(() -> new Review(deletion, true).findMistake());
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

        /** Returns the description of the mistake, if it is one. */
        CompletableFuture<Optional<String>> findMistake() {
            // A copy-back reads other nodes, so it needs them only if the deletion has passed a group.
            return (handedOver ? CompletableFuture.completedFuture(true) : losesRecordFrom(startOffset))
                    .thenCompose(loses -> loses ? readGroups(!isRepartitionTopic()) : ORDINARY);
        }

        private boolean isRepartitionTopic() {
            return id.topic().endsWith("-repartition");
        }

        private CompletableFuture<Optional<String>> readGroups(boolean listed) {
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
                return passed.isEmpty() ? ORDINARY : confirm(passed);
            });
        }

        /** Only its application reads a repartition topic, so another group's old offset does not count. */
        private boolean isPurgeByStreams(Groups groups) {
            return isRepartitionTopic()
                    && groups.offsets().entrySet().stream()
                            .anyMatch(group ->
                                    id.topic().startsWith(group.getKey() + "-") && group.getValue() >= endOffset);
        }

        /** Without the source's configs, retention looks like a mistake. An abandoned group then counts once, or it would fill the disk. */
        private Map<String, Long> passed(Groups groups) {
            long lowest = configs.isDenied(id.topic()) ? startOffset : 0;
            Map<String, Long> passed = new TreeMap<>(groups.offsets());
            passed.values().removeIf(offset -> offset < lowest || offset >= endOffset);
            return passed;
        }

        /** A mirror that applies destructive configs has not read them since the deletion. */
        private CompletableFuture<Optional<String>> confirm(Map<String, Long> passed) {
            long firstUnread = Math.max(startOffset, Collections.min(passed.values()));
            CompletableFuture<?> read = mirror.config().syncs().destructiveConfigs()
                    ? Stages.<SourceConfigs.Found>of(found -> configs.read(List.of(id.topic()), found::complete))
                    : DONE;
            String cause = "group " + Texts.named(passed.keySet(), Printable::of) + " had not read offsets "
                    + firstUnread + " to " + (endOffset - 1) + " when the source deleted them";
            return read.thenCompose(fresh -> losesRecordFrom(firstUnread))
                    .thenApply(loses -> loses ? Optional.of(cause) : Optional.empty());
        }

        private CompletableFuture<Boolean> losesRecordFrom(long offset) {
            SourceRetention retention = configs.last(id.topic())
                    .map(onSource -> SourceRetention.of(onSource.values()))
                    .orElse(SourceRetention.UNLIMITED);
            UnexpiredRecords records = new UnexpiredRecords(mirror, deletion, retention);
            return flow.on(handedOver ? records.inRetained(offset) : records.inLog(view(), offset));
        }

        private CompletableFuture<Void> saveOrHold(String cause) {
            if (!mirror.cluster().hasFormat9()) {
                hold.accept(id.topic());
                throw new IllegalStateException(cause + ", and they can be salvaged only when all nodes are upgraded");
            }
            return salvage()
                    .thenCompose(file -> record(endOffset, cause + (file.isPresent() ? "" : "; not salvaged"), file))
                    .exceptionallyCompose(failure -> {
                        if (mirror.local().position(id).isEmpty()) {
                            return CompletableFuture.failedFuture(failure); // The next leader reviews the deletion.
                        }
                        hold.accept(id.topic());
                        String action = cause + "; the destination holds them, because the salvage failed: "
                                + Texts.reason(failure);
                        return record(~endOffset, action, Optional.empty())
                                .thenCompose(recorded -> CompletableFuture.failedFuture(failure));
                    });
        }

        /** The file must have the markers of its transactions, so the salvage waits for those. */
        private CompletableFuture<Optional<Salvaged>> salvage() {
            if (!mirror.config().salvage()) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            return flow.retry(PATIENCE_MS, this::requireStable)
                    .thenCompose(stable -> flow.on(mirror.local().salvage(id, startOffset, endOffset)));
        }

        private CompletableFuture<Void> requireStable() {
            long open = mirror.local().openTransaction(id);
            return open < 0 || open >= endOffset
                    ? DONE
                    : CompletableFuture.failedFuture(
                            new IllegalStateException("the transaction at offset " + open + " is still open"));
        }

        private CompletableFuture<Void> record(long mark, String action, Optional<Salvaged> file) {
            LedgerEntry entry = id.ledgerEntry(
                    mirror.executor().nowMs(),
                    LedgerEntry.Kind.UNREAD_DELETED,
                    startOffset,
                    endOffset - 1,
                    mark,
                    file.map(Salvaged::bytes).orElse(-1L),
                    action + "; see docs/mirror/undo.md",
                    file.orElse(null));
            return flow.retry(PATIENCE_MS, () -> mirror.ledger().add(entry)).thenAccept(added -> {});
        }

        private LogView view() {
            return mirror.local()
                    .log(id)
                    .orElseThrow(() -> new IllegalStateException("the destination log is not open on this node"))
                    .view();
        }
    }
}
