package io.kagami.mirror.cut.leader;

import io.kagami.log.StorageFault;
import io.kagami.mirror.Failpoint;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.Alignment;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.LeaderEvents;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * The steps that a consistent failover adds to one partition's stop. They do nothing in any other stop. Both can be repeated, also by another leader,
 * because the coordinator keeps the cut until all receipts are written. Used on the mirror's loop only.
 */
public final class CutSteps {
    /**
     * What all partitions of a mirror use.
     *
     * @param positions the position that a partition has stored for a stop ID
     */
    public record Shared(
            LeaderContext mirror,
            CutLogs logs,
            Alignment alignment,
            BiFunction<MirrorPartition, Long, Optional<LastPosition>> positions,
            LeaderEvents events) {}

    private final Shared shared;
    private final Flow flow;
    private final LedPartition part;
    private final MirrorPartition id;
    private final long stopId;
    private final long action;
    private boolean due;
    /** Null unless the log has been taken to it. */
    private PartitionCut cut;

    public CutSteps(Shared shared, LedPartition part, LocalTopic topic) {
        this.shared = shared;
        this.flow = new Flow(shared.mirror().executor());
        this.part = part;
        this.id = part.id();
        this.stopId = topic.desiredIndex();
        this.action = part.action();
        this.due = topic.role().lastStop().isConsistent();
    }

    /**
     * Salvages and truncates what lies beyond the cut, and fences the offset syncs that are still on their way. It must follow the close of the log,
     * and precede the stop's position.
     */
    public CompletableFuture<?> truncate() {
        if (!due) {
            return CompletableFuture.completedFuture(null);
        }
        return shared.events()
                .cutOf(id)
                .thenCompose(found -> found.map(this::truncate)
                        .orElseGet(() -> missed(StatusCode.CUT_OMITS_TOPICS.of("names", id.topic()))))
                .thenCompose(done -> flow.on(shared.mirror().groups().fenceCommits(id)))
                .thenRun(() -> due = false);
    }

    private CompletableFuture<Void> truncate(PartitionCut found) {
        long mirroredEnd = shared.positions()
                .apply(id, stopId)
                .map(LastPosition::endOffset)
                .orElse(-1L);
        return flow.on(shared.logs().plan(id, found, mirroredEnd)).thenCompose(plan -> {
            if (plan.problem() != null) {
                return missed(plan.problem());
            }
            cut = found;
            return plan.truncationOffset() < 0 ? CompletableFuture.completedFuture(null) : remove(plan);
        });
    }

    private CompletableFuture<Void> remove(CutPlan plan) {
        return shared.alignment()
                .truncateToCut(part.alignment(), plan, stopId, () -> part.action() == action)
                .thenRun(() -> Failpoint.reached("stop:cut-truncated"))
                .exceptionallyCompose(failure -> {
                    // A full disk must neither hold up the failover nor cost the records that cannot be kept.
                    if (!(Causes.of(failure) instanceof StorageFault)
                            || !shared.mirror().saved().lacksSpace()) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    cut = null;
                    return missed(StatusCode.TRUNCATION_FAILED.of("reason", Texts.reason(failure)));
                });
    }

    /** The stop has been recorded and must finish, so the log stays as it is. */
    private CompletableFuture<Void> missed(Notice problem) {
        return flow.on(shared.events().cutMissed(problem));
    }

    /** Commits the kept transactions whose markers were truncated. It must precede the abort of the open ones. */
    public CompletionStage<?> commit(int leaderEpoch) {
        return cut == null || cut.committed().isEmpty()
                ? CompletableFuture.completedFuture(null)
                : shared.mirror().local().commitOpen(id, leaderEpoch, cut);
    }
}
