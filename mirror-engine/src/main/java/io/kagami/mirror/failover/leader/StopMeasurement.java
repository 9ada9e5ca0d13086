package io.kagami.mirror.failover.leader;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.SourceEnd;
import io.kagami.mirror.status.StopReport;
import java.util.Optional;

/** Records how far one partition was behind when its stop began. Used on the mirror's loop only. */
public final class StopMeasurement {
    private final LeaderContext mirror;
    private final SourceCluster source;
    private final PartitionFetch fetch;
    private StopReport.Before result = StopReport.Before.UNKNOWN;
    private String failure;
    /** The stop that was measured; 0 before the first. */
    private long stopId;

    public StopMeasurement(LeaderContext mirror, SourceCluster source, PartitionFetch fetch) {
        this.source = source;
        this.mirror = mirror;
        this.fetch = fetch;
    }

    public StopReport.Before result() {
        return result;
    }

    /** @param before the state before STOPPING, or null */
    public void onStopping(PartitionState before) {
        // The remedy no longer applies once the partition is stopped.
        failure =
                before == null || before.error() == null ? null : before.error().cause();
    }

    /** Must run before the partition leaves its fetcher. A stop that is resumed keeps its first measurement. */
    public void measure(Optional<SourceEnd> polled) {
        long current = mirror.cluster()
                .topic(fetch.id().topic())
                .map(LocalTopic::desiredIndex)
                .orElse(0L);
        if (stopId != current) {
            stopId = current;
            StopFigures figures = mirror.local()
                    .position(fetch.id())
                    .map(log -> figures(log, polled))
                    .orElse(StopFigures.UNKNOWN);
            result = new StopReport.Before(figures, fetch.isCurrent(), failure);
        }
    }

    private StopFigures figures(Position log, Optional<SourceEnd> polled) {
        // A poll proves a backlog, but not its absence: a diverged log can have the same end offset.
        SourceEnd end = polled.filter(newer -> newer.offset() > log.endOffset()).orElseGet(fetch::fetchedEnd);
        long offsets = log.endOffset() - log.startOffset();
        double bytesPerOffset = offsets == 0 ? -1 : (double) log.sizeInBytes() / offsets;
        // A source that has lost handed-over records may have others at the offsets that the stop restores.
        if (end.offset() < 0 || (failure != null && mirror.handedOverOffset(fetch.id()) >= 0)) {
            return new StopFigures(-1, -1, -1, bytesPerOffset, false);
        }
        long caughtUpAtMs = fetch.caughtUpAtMs();
        boolean wasCaughtUp = log.endOffset() >= end.offset();
        // A failed or paused partition has not fetched since the measurement.
        boolean caughtUp = wasCaughtUp && failure == null && fetch.isWanted();
        // Unless the partition has failed, the coordinator replaces silent figures if the source responds.
        boolean silent = !fetch.isCurrent() && (failure == null || !source.isReachable());
        return new StopFigures(
                wasCaughtUp && !caughtUp ? -1 : end.offset(),
                end.measuredAtMs(),
                caughtUp ? Math.max(caughtUpAtMs, end.measuredAtMs()) : caughtUpAtMs,
                bytesPerOffset,
                silent);
    }
}
