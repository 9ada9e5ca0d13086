package io.kagami.mirror.peer;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.loop.Batcher;
import io.kagami.mirror.loop.Pending;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.status.Notice;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes the events of this node's partitions to the coordinator's {@link CoordinatorCalls}. Used on the mirror's loop only. */
public final class LeaderEvents {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderEvents.class);
    private static final long TIMEOUT_MS = 60_000;

    /** The partitions that begin to mirror within this time share one hint. */
    private static final long ANNOUNCE_MS = 50;

    private final MirrorContext mirror;
    private final CoordinatorLink link;
    private final Runnable onMirroring;
    /** Topics whose hint is in flight; it is not sent again meanwhile. */
    private final Set<String> unknown = new HashSet<>();

    private boolean announcing;
    private final Batcher<Pending<FinalLog, Void>> stopping;
    private final Batcher<String> writable;

    private final Batcher<Pending<MirrorPartition, Optional<PartitionCut>>> cuts;
    private final Batcher<Pending<MirrorPartition, Optional<OffsetGap>>> gaps;
    private final Batcher<Pending<MirrorPartition, Optional<LogRewrite>>> rewrites;

    public LeaderEvents(MirrorContext mirror, CoordinatorLink link, Runnable onMirroring) {
        this.mirror = mirror;
        this.link = link;
        this.onMirroring = onMirroring;
        this.stopping = Batcher.lingering(mirror.executor(), this::sendStopping);
        this.cuts = Batcher.lingering(mirror.executor(), batch -> lookUp(batch, CoordinatorCalls::cutOf));
        this.gaps = Batcher.lingering(mirror.executor(), batch -> lookUp(batch, CoordinatorCalls::gapsOf));
        this.rewrites = Batcher.lingering(mirror.executor(), batch -> lookUp(batch, CoordinatorCalls::rewritesOf));
        this.writable =
                Batcher.lingering(mirror.executor(), topics -> hint(coordinator -> coordinator.writable(topics)));
    }

    public void mirroringStarted() {
        onMirroring.run();
        if (!announcing) {
            announcing = true;
            mirror.executor()
                    .after(
                            ANNOUNCE_MS,
                            () -> hint(CoordinatorCalls::mirroringStarted).thenRun(() -> announcing = false));
        }
    }

    public void topicUnknown(String topic) {
        if (unknown.add(topic)) {
            hint(coordinator -> coordinator.topicUnknown(topic)).thenRun(() -> unknown.remove(topic));
        }
    }

    public void writable(String topic) {
        writable.add(topic);
    }

    /** A lost hint only delays what the coordinator also does periodically. */
    private CompletableFuture<Void> hint(Function<CoordinatorCalls, CompletionStage<Void>> event) {
        return Stages.accept(
                call(event),
                done -> {},
                failure -> LOG.atDebug()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("An event did not reach the coordinator"));
    }

    private <T> CompletableFuture<T> call(Function<CoordinatorCalls, CompletionStage<T>> event) {
        return mirror.flow().on(link.call(TIMEOUT_MS, true, event));
    }

    /** Completes on the loop. */
    public CompletableFuture<Void> beforeWritable(PartitionStatus partition, long mirroredEnd) {
        return Pending.enqueue(FinalLog.of(partition, mirroredEnd), stopping::add);
    }

    private void sendStopping(List<Pending<FinalLog, Void>> batch) {
        Pending.serve(
                batch, call(coordinator -> coordinator.beforeWritable(Pending.requests(batch))), (done, log) -> null);
    }

    /** Completes on the loop. */
    public CompletableFuture<Optional<PartitionCut>> cutOf(MirrorPartition id) {
        return Pending.enqueue(id, cuts::add);
    }

    /** Completes on the loop. */
    public CompletableFuture<Optional<OffsetGap>> gapOf(MirrorPartition id) {
        return Pending.enqueue(id, gaps::add);
    }

    /** Completes on the loop. */
    public CompletableFuture<Optional<LogRewrite>> rewriteOf(MirrorPartition id) {
        return Pending.enqueue(id, rewrites::add);
    }

    private <T> void lookUp(
            List<Pending<MirrorPartition, Optional<T>>> batch,
            BiFunction<CoordinatorCalls, List<MirrorPartition>, CompletionStage<Map<MirrorPartition, T>>> call) {
        Pending.serve(
                batch,
                call(coordinator -> call.apply(coordinator, Pending.requests(batch))),
                (found, id) -> Optional.ofNullable(found.get(id)));
    }

    public CompletionStage<Void> cutMissed(Notice problem) {
        return link.call(TIMEOUT_MS, true, coordinator -> coordinator.cutMissed(problem));
    }

    public CompletionStage<Void> beforePadding(MirrorPartition id, long startOffset, long endOffset) {
        return link.call(TIMEOUT_MS, true, coordinator -> coordinator.beforePadding(id, startOffset, endOffset));
    }

    public CompletionStage<Void> beforeRepair(MirrorPartition id) {
        return link.call(TIMEOUT_MS, true, coordinator -> coordinator.beforeRepair(id));
    }
}
