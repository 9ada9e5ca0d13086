package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/** Writes one leader's {@link PushProgress} to the metadata, one change at a time. Used on the mirror's loop only. */
final class ProgressStore {
    private final PushContext context;
    private final MirrorPartition id;
    private final int electedEpoch;
    private final long pushId;
    private PushProgress last;

    /** A restarted single node keeps its elected epoch, so the stored owner alone does not show that this process is meant. */
    private boolean claimed;

    private boolean busy;

    ProgressStore(PushContext context, MirrorPartition id, int electedEpoch, Push push) {
        this.context = context;
        this.id = id;
        this.electedEpoch = electedEpoch;
        this.pushId = push.id();
        this.last = push.partitions().get(id.partition());
    }

    /** From the current metadata, or the last that had this push. */
    PushProgress stored() {
        context.mirror()
                .pushes()
                .find(id.topic())
                .filter(topic -> topic.push().id() == pushId)
                .ifPresentOrElse(topic -> last = topic.push().partitions().get(id.partition()), () -> claimed = false);
        return last;
    }

    boolean isOwner() {
        return stored().owner() == electedEpoch && stored().failure() == null && claimed;
    }

    boolean isBusy() {
        return busy;
    }

    /** Takes the next generation. */
    CompletableFuture<PushProgress> claim(PushProgress progress) {
        claimed = true;
        return update(progress.ownedBy(progress.generation() + 1, electedEpoch));
    }

    /** Declares that no write is in flight, so that a successor need not wait. */
    CompletableFuture<PushProgress> release(PushProgress progress) {
        return update(progress.ownedBy(progress.generation(), PushProgress.NO_OWNER));
    }

    /** @param unanswered whether a write may still be in flight */
    CompletableFuture<PushProgress> fail(PushProgress failed, boolean unanswered) {
        // An earlier attempt with an unknown outcome may have stored it.
        return stored().failure() != null
                ? completedFuture(last)
                : update(failed.ownedBy(failed.generation() + 1, unanswered ? failed.owner() : PushProgress.NO_OWNER));
    }

    CompletableFuture<PushProgress> update(PushProgress progress) {
        busy = true;
        return context.flow()
                .on(context.mirror().pushes().store(id, pushId, electedEpoch, progress))
                .whenComplete((accepted, failure) -> busy = false)
                .thenApply(accepted -> {
                    if (!accepted) {
                        throw new Refused(
                                Errors.NOT_LEADER_OR_FOLLOWER.code(), "the partition's leader or copy has changed");
                    }
                    return progress;
                });
    }
}
