package io.kagami.mirror.cut.leader;

import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.copy.leader.LogHeaders;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.PieceScan;
import io.kagami.mirror.cut.core.TailScan;
import io.kagami.mirror.peer.LeaderCalls.Scan;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads this node's logs for the consistent cut. It needs no state, so a change of leader does not disturb the coordinator. Used on the mirror's loop
 * only; the reads run on other threads.
 */
public final class CutLogs {
    private static final Logger LOG = LoggerFactory.getLogger(CutLogs.class);
    private static final int PIECES_PER_CALL = 50_000;
    private static final long BYTES_PER_SCAN = 512L << 20;

    /** A partition as it was on the loop. */
    private record Job(Scan scan, LeaderLog log, long sourceStart, Cuts truncations) {
        /** Whether records were deleted before they could be scanned. */
        boolean isSkipped() {
            return Math.max(scan.piecesFromOffset(), scan.fromOffset())
                    < log.view().startOffset();
        }

        LogScan result(PieceScan pieces, long endOffset) {
            return new LogScan(
                    endOffset,
                    pieces.pieces(),
                    pieces.isSparse() || pieces.endOffset() < endOffset,
                    isSkipped() || pieces.isPadded(),
                    log.view().startOffset(),
                    sourceStart,
                    truncations);
        }
    }

    private final LeaderContext mirror;
    private final Function<MirrorPartition, Optional<? extends LedPartition>> partitions;

    public CutLogs(LeaderContext mirror, Function<MirrorPartition, Optional<? extends LedPartition>> partitions) {
        this.mirror = mirror;
        this.partitions = partitions;
    }

    private Cuts truncations(MirrorPartition id) {
        return mirror.journal().cuts(id.topicId(), id.partition());
    }

    public CompletionStage<Map<MirrorPartition, LogScan>> scan(List<Scan> scans) {
        Map<MirrorPartition, LogScan> results = new LinkedHashMap<>(2 * scans.size());
        List<Job> reads = new ArrayList<>();
        int piecesLeft = PIECES_PER_CALL;
        for (Scan scan : scans) {
            LedPartition part = partitions.apply(scan.partition()).orElse(null);
            if (part == null) {
                continue;
            }
            LeaderLog log = isSettled(part, scan) && piecesLeft > 0
                    ? mirror.local().log(part.id()).orElse(null)
                    : null;
            Job job = new Job(scan, log, part.fetch().sourceStart(), truncations(part.id()));
            PieceScan known = log == null ? null : recall(part, scan, log);
            results.put(
                    scan.partition(),
                    known == null ? LogScan.unavailable(job.truncations()) : job.result(known, log.highWatermark()));
            if (known != null) {
                piecesLeft -= known.size();
            } else if (log != null) {
                reads.add(job);
            }
        }
        int piecesMax = piecesLeft;
        return reads.isEmpty()
                ? CompletableFuture.completedFuture(results)
                : CompletableFuture.supplyAsync(
                        () -> read(reads, piecesMax, results), mirror.pushes().readers());
    }

    /**
     * A log that no fetcher has may be about to be truncated, although its truncations already say so. The coordinator notices that only if it has
     * scanned the log before. It needs such a scan for the last records of a topic that the source has deleted.
     */
    private boolean isSettled(LedPartition part, Scan scan) {
        if (part.phase() != Phase.MIRRORING) {
            return part.phase() == Phase.PAUSED && part.state().origin() == Origin.FETCH;
        }
        return part.fetch().isAssigned()
                || scan.fromOffset() > 0
                || (scan.fromOffset() == 0 && truncations(part.id()).all().isEmpty());
    }

    /** Null if the log must be read. */
    private static PieceScan recall(LedPartition part, Scan scan, LeaderLog log) {
        long from = scan.fromOffset();
        PieceScan recent = part.fetch().recentPieces().take(from, log.highWatermark());
        if (from < Math.max(scan.piecesFromOffset(), log.view().startOffset())) {
            return null;
        }
        return from == log.highWatermark() ? new PieceScan(from, from, 0) : recent;
    }

    /** Replaces the results of the logs that it can read. */
    private static Map<MirrorPartition, LogScan> read(
            List<Job> jobs, int piecesMax, Map<MirrorPartition, LogScan> results) {
        LogHeaders headers = new LogHeaders();
        int piecesLeft = piecesMax;
        for (Job job : jobs) {
            if (piecesLeft <= 0) {
                break;
            }
            try {
                LogScan result = read(job, headers, piecesLeft);
                piecesLeft -= result.pieces().size();
                results.put(job.scan().partition(), result);
            } catch (StaleViewException | StorageFault | NotLocalException e) {
                // The next round repeats the scan. The log reports its own damage, and the cut names a partition that
                // holds it back.
                LOG.atDebug()
                        .addKeyValue("partition", job.scan().partition())
                        .setCause(e)
                        .log("Cannot scan the log for the cut");
            }
        }
        return results;
    }

    private static LogScan read(Job job, LogHeaders headers, int piecesMax) {
        LogView view = job.log().view();
        long highWatermark = job.log().highWatermark();
        long piecesFrom = job.scan().piecesFromOffset();
        // Whatever the local cleanup.policy says, the source may have compacted the batches that were copied since the
        // first scan.
        long from = job.scan().fromOffset() < 0
                ? Math.min(piecesFrom, highWatermark)
                : job.scan().fromOffset();
        from = Math.max(from, view.startOffset());
        PieceScan pieces = new PieceScan(from, piecesFrom, piecesMax);
        return job.result(
                pieces, job.isSkipped() ? from : headers.read(view, from, highWatermark, BYTES_PER_SCAN, pieces));
    }

    public CompletionStage<Map<MirrorPartition, CutPlan>> plan(Map<MirrorPartition, PartitionCut> cuts) {
        List<MirrorPartition> ids = List.copyOf(cuts.keySet());
        return Tasks.all(ids.stream()
                        .map(id -> plan(id, cuts.get(id), -1)
                                .exceptionally(failure -> CutPlan.refused(StatusCode.CUT_LOG_UNREADABLE.of(
                                        "partition", id, "reason", Texts.reason(failure)))))
                        .toList())
                .thenApply(plans ->
                        IntStream.range(0, ids.size()).boxed().collect(Collectors.toMap(ids::get, plans::get)));
    }

    /**
     * Fails if the log cannot be read at the moment.
     *
     * @param mirroredEnd where the stop's own records begin, or -1 if it has appended none
     */
    public CompletableFuture<CutPlan> plan(MirrorPartition id, PartitionCut cut, long mirroredEnd) {
        LogView view = partitions
                .apply(id)
                .flatMap(part -> mirror.local().log(id))
                .map(LeaderLog::view)
                .orElse(null);
        if (view == null) {
            return CompletableFuture.failedFuture(PartitionLeaders.notOpen(id));
        }
        long endOffset = mirroredEnd < 0 ? view.endOffset() : mirroredEnd;
        // Nothing holds back the cleaning of a log that was created after the cut. That matters only if it has a commit
        // to drop.
        boolean empty = cut.endOffset() == 0;
        boolean compacted = Math.max(view.replacedTo(), view.removals().endOffset()) > cut.stableOffset();
        CutPlan cleaned = CutPlan.refused(StatusCode.CUT_LOG_CLEANED.of("partition", id));
        if (!cut.survives(truncations(id)) || endOffset < cut.endOffset()) {
            return CompletableFuture.completedFuture(CutPlan.refused(StatusCode.CUT_LOG_TRUNCATED.of("partition", id)));
        } else if (!empty && (compacted || view.startOffset() > cut.endOffset())) {
            return CompletableFuture.completedFuture(cleaned);
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    TailScan tail = new TailScan(cut);
                    new LogHeaders().readAll(view, Math.max(cut.endOffset(), view.startOffset()), endOffset, tail);
                    CutPlan plan = tail.plan(view.startOffset(), endOffset);
                    return compacted && plan.commits() > 0 ? cleaned : plan;
                },
                mirror.pushes().readers(view, cut.endOffset()));
    }
}
