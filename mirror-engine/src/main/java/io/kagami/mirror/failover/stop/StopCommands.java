package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.copy.start.Discovery;
import io.kagami.mirror.forward.coordinator.Switchovers;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.Syncs;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;

/** Runs stop commands: writes one metadata record for all topics of a command, and responds when each has its receipt. Used on the mirror's loop only. */
public final class StopCommands {
    private final MirrorContext mirror;
    private final StopRun.Shared shared;
    private final List<StopRun> running = new ArrayList<>();

    /** The topics whose recopy has been proposed, once for each proposal in flight. */
    private final List<String> proposedRecopies = new ArrayList<>();

    public StopCommands(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Discovery discovery,
            Syncs syncs,
            Assessor assessor,
            Receipts receipts,
            Switchovers switchovers) {
        this.mirror = mirror;
        this.shared = new StopRun.Shared(mirror, source, leaders, discovery, syncs, assessor, receipts, switchovers);
    }

    /** @throws Refused if the request is invalid */
    public Runnable command(Operation operation) {
        StopRun run = new StopRun(
                shared, new PendingStop(mirror, shared.source(), operation), () -> Set.copyOf(proposedRecopies));
        return () -> {
            running.add(run);
            mirror.onLoop(Flow.attempt(run::start), ended -> running.remove(run), failure -> {
                running.remove(run);
                operation.fail(failure);
            });
        };
    }

    /** Returns the topics of the drains that had any of these. */
    public Set<String> cancelDrains(Set<String> topics) {
        Set<String> cancelled = new TreeSet<>();
        running.forEach(run -> cancelled.addAll(run.cancelDrain(topics)));
        return cancelled;
    }

    /** Until the proposal has ended, only a forced failover stops these topics. */
    public void onRecopyProposed(List<String> topics, CompletionStage<Void> proposal) {
        proposedRecopies.addAll(topics);
        Runnable forget = () -> topics.forEach(proposedRecopies::remove);
        mirror.onLoop(proposal, done -> forget.run(), failure -> forget.run());
    }

    public void onReceipt(String topic) {
        running.forEach(run -> run.onReceipt(topic));
    }
}
