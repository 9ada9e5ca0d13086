package io.kagami.mirror.failover.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.StopReport;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Stores where each stop ended mirroring, and reads that back for receipts. Used on the mirror's loop only. */
public final class StopPositions {
    /** Replaces the cluster id for a log that is not known to come from the source. */
    private static final String NO_SOURCE = "";

    private static final String UNALIGNED =
            "the log was not aligned with the source, so its last mirrored offset can include records that the source never had";

    private final LeaderContext mirror;
    private final SourceCluster source;

    public StopPositions(LeaderContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /** A partition that is stopped before its first alignment has mirrored nothing, so its position must not replace that of the previous stop. */
    CompletionStage<LastPosition> store(LedPartition part, Position log, LastPosition position) {
        MirrorPartition id = part.id();
        boolean fromSource = !Lifecycle.neverAligned(part.state()) || log.startOffset() == log.endOffset();
        boolean resumed = ofStop(sourceId(), id, position.stopId()).isPresent();
        return mirror.journal()
                .putLastPosition(
                        resumed || fromSource ? sourceId() : NO_SOURCE,
                        id.topicId(),
                        id.partition(),
                        position.withStartOffset(log.startOffset()));
    }

    /** Reports the previous stop's position if this stop has stored none, unless its own may have been lost. */
    public CompletableFuture<StopReport> report(LedPartition part, StopReport.Before before, long stopId) {
        MirrorPartition id = part.id();
        Optional<CopyBack> handover = mirror.pushes().retained().copyBack(id);
        boolean rolledBack = Lifecycle.wasRolledBack(part.state());
        LastPosition position = stored(id, stopId)
                .or(() -> rolledBack ? Optional.empty() : last(sourceId(), id))
                .map(stored -> handover.map(copy -> copy.extend(stored)).orElse(stored))
                .orElse(null);
        if (position == null) {
            return completedFuture(
                    new StopReport(id, null, null, rolledBack ? part.state().errorMessage() : null, before));
        }
        boolean unaligned =
                source.pinned() != null && ofStop(NO_SOURCE, id, stopId).isPresent();
        return Stages.map(
                mirror.flow().on(mirror.local().stopMarks(id, position.endOffset())),
                marks -> new StopReport(id, position, marks, unaligned ? UNALIGNED : null, before),
                failure -> new StopReport(
                        id, position, null, "the destination log cannot be read: " + Texts.reason(failure), before));
    }

    /** The position of this stop, once a leader has stored it. */
    Optional<LastPosition> stored(MirrorPartition id, long stopId) {
        return ofStop(sourceId(), id, stopId).or(() -> ofStop(NO_SOURCE, id, stopId));
    }

    private Optional<LastPosition> ofStop(String clusterId, MirrorPartition id, long stopId) {
        return last(clusterId, id).filter(position -> position.stopId() == stopId);
    }

    private Optional<LastPosition> last(String clusterId, MirrorPartition id) {
        return mirror.journal().lastPosition(clusterId, id.topicId(), id.partition());
    }

    private String sourceId() {
        return Objects.requireNonNullElse(source.pinned(), NO_SOURCE);
    }
}
