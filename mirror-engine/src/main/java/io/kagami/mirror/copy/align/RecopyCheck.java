package io.kagami.mirror.copy.align;

import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogReader.Chunk;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.DivergenceFinder.Found;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.mirror.status.TruncationPreview.RecopyReason;
import io.kagami.mirror.sync.configs.core.SourceRetention;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * Finds out whether a partition has lost mirrored records since its failover, so that truncating its tail would not make it a copy again. It changes
 * nothing. Used on the mirror's loop only.
 */
final class RecopyCheck {
    private final LeaderContext mirror;
    private final SourceCluster source;
    private final RetentionCheck retention;
    private final DeletionCheck deletions;

    /** @param common where the log still agrees with the source's */
    record Log(MirrorPartition id, Uuid sourceTopicId, Position at, Found.Point common, LastPosition stop) {}

    RecopyCheck(LeaderContext mirror, SourceCluster source, RetentionCheck retention, DeletionCheck deletions) {
        this.mirror = mirror;
        this.source = source;
        this.retention = retention;
        this.deletions = deletions;
    }

    /** The first offset that a complete copy has. */
    static long firstOffset(MirrorContext mirror, MirrorPartition id, Found.Point common) {
        return Math.max(common.sourceStart(), mirror.leftOut(id).endOffset());
    }

    /** The offsets that may differ for this reason. */
    TruncationPreview.Recopy range(Log log, RecopyReason reason) {
        long end = Math.min(
                log.common().end(), reason == RecopyReason.DELETED ? log.at().startOffset() : Long.MAX_VALUE);
        return new TruncationPreview.Recopy(
                log.id().partition(), reason, firstOffset(mirror, log.id(), log.common()), end);
    }

    /**
     * @param restores whether the ledger's findings count too, of which the log itself shows no trace
     * @param failed gets the reason of a retriable failure
     */
    void run(Log log, boolean restores, Consumer<Optional<RecopyReason>> then, Consumer<String> failed) {
        inspect(
                log,
                reason -> {
                    if (reason.isEmpty() && restores) {
                        checkLedger(log, then, failed);
                    } else {
                        then.accept(reason);
                    }
                },
                failed);
    }

    /** Finds the offset below which a recopy must keep the log, because the source may lack its records. It is 0 if there is none. */
    void keptOffset(Log log, Consumer<Long> then, Consumer<String> failed) {
        long sourceStart = log.common().sourceStart();
        afterRestore(
                log.id().topic(),
                restored -> {
                    Optional<LeaderLog> local = mirror.local().log(log.id());
                    if (restored.kept().compacted()
                            && log.at().startOffset() < log.common().end()) {
                        then.accept(log.common().common());
                    } else if (!restored.kept().deleted()
                            || log.at().startOffset()
                                    >= Math.min(sourceStart, log.common().end())) {
                        then.accept(0L);
                    } else if (local.isEmpty()) {
                        failed.accept("the local log is not open");
                    } else {
                        mirror.onLoop(
                                NotLocalException.retry(
                                        () -> batchBoundary(local.get().view(), sourceStart),
                                        mirror.pushes().readers()),
                                then,
                                failure -> failed.accept("the local log cannot be read: " + Texts.reason(failure)));
                    }
                },
                failed);
    }

    /** The offset itself, or the end of the batch that it would split. It blocks on the disk. */
    private static long batchBoundary(LogView view, long offset) {
        try (Chunk chunk =
                new LogReader(view, Check.COLD, 1).read(offset - 1, offset).orThrow()) {
            return chunk.isEmpty() ? offset : BatchHeader.lastOffset(chunk.bytes(), 0) + 1;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Finds whether the log outlasts a retention gap at the start of mirroring. */
    void keepsDeleted(String topic, Consumer<Boolean> then, Consumer<String> failed) {
        afterRestore(topic, restored -> then.accept(restored.kept().deleted()), failed);
    }

    private void afterRestore(String topic, Consumer<RetentionCheck.Restored> then, Consumer<String> failed) {
        mirror.whenDone(retention.afterRestore(topic), then, failure -> failed.accept(Texts.reason(failure)));
    }

    /** Finds the mirrored offsets that both clusters have deleted since the failover, unless they are known to be expired or purged. */
    void findLost(Log log, Consumer<Optional<TruncationPreview.Recopy>> then, Consumer<String> failed) {
        Long from = log.stop().startOffset();
        long end = Math.min(
                log.stop().endOffset(),
                Math.min(log.at().startOffset(), log.common().sourceStart()));
        if (from == null || from >= end) {
            then.accept(Optional.empty());
            return;
        }
        Optional<TruncationPreview.Recopy> lost =
                Optional.of(new TruncationPreview.Recopy(log.id().partition(), RecopyReason.LOST, from, end));
        DeletionCheck.Deletion deletion = new DeletionCheck.Deletion(log.id(), from, end, -1);
        afterRestore(
                log.id().topic(),
                restored -> mirror.onLoop(
                        Flow.attempt(() -> deletions
                                .isPurgedByStreams(deletion)
                                .thenCompose(purged -> purged
                                        ? CompletableFuture.completedFuture(true)
                                        : wouldBeDeleted(log, deletion, restored))),
                        deleted -> then.accept(deleted ? Optional.empty() : lost),
                        failure -> failed.accept("the deleted records cannot be checked: " + Texts.reason(failure))),
                failed);
    }

    /** A topic with a hold or with a retention of its own follows no purge of the source. */
    private CompletableFuture<Boolean> wouldBeDeleted(
            Log log, DeletionCheck.Deletion deletion, RetentionCheck.Restored restored) {
        DestinationConfigs configs = restored.configs();
        if (!configs.value("cleanup.policy").contains("delete")) {
            return CompletableFuture.completedFuture(false);
        }
        SourceRetention limits = new SourceRetention(
                Long.parseLong(configs.value("retention.ms")), Long.parseLong(configs.value("retention.bytes")));
        return new ExpiryCheck(mirror, source, log, limits)
                .isExpiredBelow(deletion.endOffset())
                .thenCompose(expired -> expired || restored.kept().deleted()
                        ? CompletableFuture.completedFuture(expired)
                        : deletions.isConsumed(deletion));
    }

    private void checkLedger(Log log, Consumer<Optional<RecopyReason>> then, Consumer<String> failed) {
        long first = firstOffset(mirror, log.id(), log.common());
        mirror.whenDone(
                mirror.ledger().defects(List.of(log.id().topicId()), Wait.PATIENTLY),
                defects -> then.accept(defects.stream()
                        .filter(entry -> entry.isFinding()
                                && entry.partition() == log.id().partition()
                                && entry.lastOffset() >= first
                                && Math.max(first, entry.firstOffset())
                                        < log.common().end())
                        .findAny()
                        .map(entry -> RecopyReason.RECORDED)),
                failure -> failed.accept("the loss ledger cannot be read: " + Texts.reason(failure)));
    }

    private void inspect(Log log, Consumer<Optional<RecopyReason>> then, Consumer<String> failed) {
        long common = log.common().common();
        if (firstOffset(mirror, log.id(), log.common()) >= common) {
            then.accept(Optional.empty());
        } else if (log.at().startOffset() >= common && hasDeleted(log)) {
            then.accept(Optional.of(RecopyReason.DELETED));
        } else if (hasDeleted(log) || mayBeCompacted(log.id())) {
            mirror.onLoop(
                    mirror.local().stopMarks(log.id(), common),
                    marks -> {
                        // Compaction removes a transaction that the stop has aborted, even if the source commits it.
                        boolean written = common < log.at().endOffset()
                                && (marks.endOffset() != log.at().endOffset()
                                        || !marks.aborted().isEmpty());
                        afterRestore(
                                log.id().topic(),
                                restored -> decide(log, written, restored.configs(), then, failed),
                                failed);
                    },
                    failure -> failed.accept("the local log cannot be read: " + Texts.reason(failure)));
        } else {
            then.accept(Optional.empty());
        }
    }

    /** A log start offset that moved while the partition was mirrored has a digest. */
    private boolean hasDeleted(Log log) {
        return log.at().startOffset() > firstOffset(mirror, log.id(), log.common())
                && mirror.local().startDigest(log.id()).isEmpty();
    }

    /** Each replica compacts at its own times, so an intact log on the leader proves nothing. */
    private boolean mayBeCompacted(MirrorPartition id) {
        return mirror.compacted(id.topic()) || mirror.local().wasCompacted(id);
    }

    private void decide(
            Log log,
            boolean written,
            DestinationConfigs configs,
            Consumer<Optional<RecopyReason>> then,
            Consumer<String> failed) {
        boolean compacts = mirror.compacted(configs.overrides());
        long stoppedMs = mirror.executor().nowMs() - log.stop().stoppedAtMs();
        if (mayBeCompacted(log.id()) && (written || !compacts)) {
            then.accept(Optional.of(RecopyReason.COMPACTED));
        } else if (compacts && stoppedMs > Long.parseLong(configs.value("delete.retention.ms"))) {
            then.accept(Optional.of(RecopyReason.TOMBSTONES_EXPIRED));
        } else if (hasDeleted(log)) {
            checkExpired(
                    log,
                    written,
                    configs,
                    expired -> then.accept(expired ? Optional.empty() : Optional.of(RecopyReason.DELETED)),
                    failed);
        } else {
            then.accept(Optional.empty());
        }
    }

    /** The two clusters delete whole segments with different boundaries, so either can still have expired records that the other lacks. */
    private void checkExpired(
            Log log, boolean written, DestinationConfigs configs, Consumer<Boolean> then, Consumer<String> failed) {
        boolean deletes = configs.value("cleanup.policy").contains("delete");
        long retentionBytes = Long.parseLong(configs.value("retention.bytes"));
        long retentionMs = Long.parseLong(configs.value("retention.ms"));
        long nowMs = mirror.executor().nowMs();
        if (deletes && !written && retentionBytes >= 0 && log.at().sizeInBytes() >= retentionBytes) {
            then.accept(true);
        } else if (!deletes || retentionMs < 0 || retentionMs > nowMs) {
            then.accept(false);
        } else {
            SourceKey key = new SourceKey(
                    log.id().topic(), log.sourceTopicId(), log.id().partition());
            mirror.whenDone(EndOffsets.readCommitted(source, List.of(key), nowMs - retentionMs), offsets -> {
                EndOffsets.End retained = offsets.get(key);
                if (retained.error() == null) {
                    then.accept(retained.offset() < 0
                            || retained.offset() >= log.at().startOffset());
                } else {
                    failed.accept(retained.error());
                }
            });
        }
    }
}
