package io.kagami.mirror.leader;

import io.kagami.log.LogView;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.PieceScan;
import io.kagami.mirror.core.cut.TailScan;
import io.kagami.mirror.peer.LeaderCalls.Scan;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.StatusCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads this node's logs for the consistent cut. It keeps no state, so a change of leader does not disturb the coordinator. Used on the mirror's loop
 * only; the reads run on other threads.
 */
final class CutLogs {
    private static final Logger LOG = LoggerFactory.getLogger(CutLogs.class);
    private static final int PIECES_PER_CALL = 50_000;
    private static final long BYTES_PER_SCAN = 512L << 20;

    /** A partition as it was on the loop. */
    private record Job(Scan scan, LeaderLog log, long sourceStart, LogScan unavailable) {}

    private final LeaderContext mirror;
    private final PartitionRegistry partitions;

    CutLogs(LeaderContext mirror, PartitionRegistry partitions) {
        this.mirror = mirror;
        this.partitions = partitions;
    }

    private Cuts truncations(MirrorPartition id) {
        return mirror.journal().cuts(id.topicId(), id.partition());
    }

    CompletionStage<Map<MirrorPartition, LogScan>> scan(List<Scan> scans) {

        List<Job> jobs = scans.stream()
                .flatMap(scan -> partitions.find(scan.partition()).map(part -> job(part, scan)).stream())
                .toList();
        return CompletableFuture.supplyAsync(() -> run(jobs), mirror.pushes().readers());
    }

    /** A log that no fetcher has may be about to be truncated, although its truncations already say so. */
    private Job job(PartitionLifecycle part, Scan scan) {
        PartitionState state = part.state();
        boolean paused = part.phase() == Phase.PAUSED;
        boolean settled = paused
                ? state.origin() == Origin.FETCH
                : part.phase() == Phase.MIRRORING && part.fetch().isAssigned();

        return new Job(
                scan,
                settled ? mirror.local().log(part.id()).orElse(null) : null,
                part.fetch().sourceStart(),
                LogScan.unavailable(truncations(part.id())));
    }

    private static Map<MirrorPartition, LogScan> run(List<Job> jobs) {
        Map<MirrorPartition, LogScan> results = new LinkedHashMap<>();
        LogHeaders headers = new LogHeaders();
        int piecesLeft = PIECES_PER_CALL;
        for (Job job : jobs) {
            LogScan result = job.unavailable();
            try {
                if (job.log() != null && piecesLeft > 0) {
                    result = run(job, headers, piecesLeft);
                }
            } catch (StaleViewException | StorageFault e) {
                // The next round repeats the scan. The log reports its own damage, and the cut names a partition that
                // holds it back.
                LOG.atDebug()
                        .addKeyValue("partition", job.scan().partition())
                        .setCause(e)
                        .log("Cannot scan the log for the cut");
            }
            piecesLeft -= result.pieces().size();
            results.put(job.scan().partition(), result);
        }
        return results;
    }

    private static LogScan run(Job job, LogHeaders headers, int piecesMax) {
        LogView view = job.log().view();
        long highWatermark = job.log().highWatermark();
        long piecesFrom = job.scan().piecesFromOffset();

        boolean skipped = Math.max(piecesFrom, job.scan().fromOffset()) < view.startOffset();
        // Whatever the local cleanup.policy says, the source may have compacted the batches that were copied since the
        // first scan.
        long from = job.scan().fromOffset() < 0
                ? Math.min(piecesFrom, highWatermark)
                : job.scan().fromOffset();
        from = Math.max(from, view.startOffset());
        PieceScan pieces = new PieceScan(from, piecesFrom, piecesMax);
        long end = skipped ? from : headers.read(view, from, highWatermark, BYTES_PER_SCAN, pieces);
        return new LogScan(
                end,
                pieces.pieces(),
                pieces.isSparse() || pieces.endOffset() < end,
                skipped || pieces.isPadded(),
                view.startOffset(),
                job.sourceStart(),
                job.unavailable().truncations());
    }

    CompletionStage<Map<MirrorPartition, CutPlan>> plan(Map<MirrorPartition, PartitionCut> cuts) {
        List<MirrorPartition> ids = List.copyOf(cuts.keySet());
        return Tasks.all(ids.stream()
                        .map(id -> plan(id, cuts.get(id), -1)
                                .exceptionally(failure -> CutPlan.refused(
                                        StatusCode.CUT_LOG_UNREADABLE.of(id, Texts.reason(Causes.of(failure))))))
                        .toList())
                .thenApply(plans ->
                        IntStream.range(0, ids.size()).boxed().collect(Collectors.toMap(ids::get, plans::get)));
    }

    /**
     * Fails if the log cannot be read at the moment.
     *
     * @param mirroredEnd where the stop's own records begin, or -1 if it has appended none
     */
    CompletableFuture<CutPlan> plan(MirrorPartition id, PartitionCut cut, long mirroredEnd) {
        LogView view = partitions
                .find(id)
                .flatMap(part -> mirror.local().log(id))
                .map(LeaderLog::view)
                .orElse(null);
        if (view == null) {
            return CompletableFuture.failedFuture(
                    new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "its log is offline, or its leader is changing"));
        }
        long endOffset = mirroredEnd < 0 ? view.endOffset() : mirroredEnd;
        StatusCode problem = null;
        if (!cut.survives(truncations(id)) || endOffset < cut.endOffset()) {
            problem = StatusCode.CUT_LOG_TRUNCATED;
        } else if (view.startOffset() > cut.endOffset()
                || Math.max(view.replacedTo(), view.removals().endOffset()) > cut.stableOffset()) {
            problem = StatusCode.CUT_LOG_CLEANED;
        }
        if (problem != null) {
            return CompletableFuture.completedFuture(CutPlan.refused(problem.of(id)));
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    TailScan tail = new TailScan(cut);
                    new LogHeaders().read(view, cut.endOffset(), endOffset, Long.MAX_VALUE, tail);
                    return tail.plan(view.startOffset(), endOffset);
                },
                mirror.pushes().readers());
    }
}
