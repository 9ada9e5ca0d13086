package io.kagami.mirror.copy.align;

import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.sync.configs.core.SourceRetention;
import io.kagami.protocol.client.admin.OffsetQuery;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Finds whether retention would have removed mirrored records that neither cluster has any longer. They are older than the stop and than the
 * remaining records, so those decide. Called on the mirror's loop.
 */
record ExpiryCheck(LeaderContext mirror, SourceCluster source, RecopyCheck.Log log, SourceRetention retention) {
    /** Completes with false if that is unknown. */
    CompletableFuture<Boolean> isExpiredBelow(long offset) {
        long keptFromMs = retention.keptFromMs(mirror.executor().nowMs());
        if (log.stop().stoppedAtMs() < keptFromMs) {
            return CompletableFuture.completedFuture(true);
        }
        LogView view = mirror.local()
                .log(log.id())
                .orElseThrow(() -> new IllegalStateException("the local log is not open"))
                .view();
        return sourceOffset(OffsetQuery.LAST_STABLE.timestamp())
                .thenCompose(sourceEnd -> mirror.flow()
                        .on(NotLocalException.retry(
                                () -> (retention.bytes() >= 0
                                                && retention.couldLeave(estimateBytes(view, sourceEnd - offset)))
                                        || beginsExpired(view, keptFromMs),
                                mirror.pushes().readers()))
                        .thenCompose(expired -> expired || keptFromMs < 0
                                ? CompletableFuture.completedFuture(expired)
                                : sourceOffset(keptFromMs)
                                        .thenApply(kept -> (kept < 0 ? sourceEnd : kept)
                                                > log.common().sourceStart())));
    }

    /** The records that were written since the stop are the sample only if no mirrored one remains. It blocks on the disk. */
    private long estimateBytes(LogView view, long offsets) {
        long end = hasMirrored(view) ? Math.min(view.endOffset(), log.stop().endOffset()) : view.endOffset();
        double bytes = (double) (view.sizeFrom(view.startOffset()) - view.sizeFrom(end));
        return Math.round(offsets * bytes / Math.max(1, end - view.startOffset()));
    }

    /** It blocks on the disk. */
    private boolean beginsExpired(LogView view, long keptFromMs) {
        if (keptFromMs < 0 || !hasMirrored(view)) {
            return false;
        }
        return LogReader.expiredOffset(view, keptFromMs) > view.startOffset();
    }

    private boolean hasMirrored(LogView view) {
        return view.startOffset() < log.stop().endOffset();
    }

    private CompletableFuture<Long> sourceOffset(long timestamp) {
        SourceKey key =
                new SourceKey(log.id().topic(), log.sourceTopicId(), log.id().partition());
        return EndOffsets.readCommitted(source, List.of(key), timestamp).thenApply(offsets -> {
            EndOffsets.End found = offsets.get(key);
            if (found.error() != null) {
                throw new IllegalStateException(found.error());
            }
            return found.offset();
        });
    }
}
