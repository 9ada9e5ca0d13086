package io.kagami.mirror.runtime;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LocalPartitions.AppendOutcome;
import io.kagami.mirror.ports.LocalPartitions.EpochEnd;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.Result;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.ClusterAuditor.Seen;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The logs as one node sees them. The leader works on the {@link SimBroker}'s log. A former leader that has not learned of the election still
 * reads and appends, but to a copy that nobody replicates.
 */
final class NodePartitions implements InvocationHandler {
    private final SimNode node;
    private final ClusterWorld world;

    private NodePartitions(SimNode node) {
        this.node = node;
        this.world = node.world;
    }

    static LocalPartitions of(SimNode node) {
        return Proxies.of(LocalPartitions.class, new NodePartitions(node));
    }

    /** Every method of the port takes the partition first. */
    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        MirrorPartition id = (MirrorPartition) arguments[0];
        int tenure = node.settled(id) && !node.crashed ? node.tenure(id) : Leadership.NONE;
        if (tenure == Leadership.NONE) {
            return withoutLog(method);
        }
        if (tenure != world.broker.logs.get(id).tenure) {
            return onFormerLeader(id, world.controller.formerLog(id, tenure), method, arguments);
        }
        Supplier<Object> call = () -> Proxies.invoke(method, world.broker, arguments);
        return switch (method.getName()) {
            case "raiseLeaderEpoch" -> published((CompletionStage<?>) call.get());
            case "closeMirror" -> (boolean) arguments[1] ? release(id) : call.get();
            case "truncateTo" -> {
                world.auditor.truncating(id, (long) arguments[1]);
                yield call.get();
            }
            default -> call.get();
        };
    }

    /** Completes when the change is in this node's metadata. */
    private <T> CompletionStage<T> published(CompletionStage<T> change) {
        return change.thenCompose(value -> {
            CompletableFuture<T> applied = new CompletableFuture<>();
            world.controller.publish();
            node.whenApplied(world.controller.image().index(), () -> applied.complete(value));
            return applied;
        });
    }

    /** A release names the stop that the node knows of. */
    private CompletionStage<Position> release(MirrorPartition id) {
        LocalTopic known = node.image().topics().get(id.topic());
        if (known.desired() != Desired.STOPPED || node.released(id)) {
            return CompletableFuture.completedFuture(SimBroker.positionOf(world.broker.logs.get(id)));
        }
        return known.desiredIndex() == world.broker.topics.get(id.topic()).desiredIndex()
                ? published(world.broker.closeMirror(id, true))
                : notLeader();
    }

    private Object onFormerLeader(MirrorPartition id, SimLog log, Method method, Object[] arguments) {
        return switch (method.getName()) {
            case "position" -> Optional.of(SimBroker.positionOf(log));
            case "endOfEpoch" ->
                log.epochs().endOf((int) arguments[1], log.end).map(end -> new EpochEnd(end.epoch(), end.endOffset()));
            case "lastBatch" -> CompletableFuture.completedFuture(log.lastBatch((long) arguments[1]));
            case "endIfTruncated" -> CompletableFuture.completedFuture(log.endIfCut((long) arguments[1]));
            case "appendMirrored" ->
                CompletableFuture.completedFuture(append(id, log, (long) arguments[1], (ByteBuffer) arguments[2]));
            // The broker does not check who asks for a new epoch.
            case "raiseLeaderEpoch" ->
                published(world.broker
                        .raiseLeaderEpoch(id, (int) arguments[1])
                        .thenApply(raised -> SimBroker.positionOf(log)));
            default -> withoutLog(method);
        };
    }

    private AppendOutcome append(MirrorPartition id, SimLog log, long expectedEndOffset, ByteBuffer batches) {
        if (log.end != expectedEndOffset) {
            return new AppendOutcome(Result.STALE, SimBroker.positionOf(log));
        }
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            byte[] bytes = new byte[BatchHeader.sizeInBytes(batches, at)];
            batches.get(at, bytes);
            Batch batch = world.source.find(id.topicId(), id.partition(), BatchHeader.baseOffset(batches, at), bytes);
            log.batches.put(batch.base(), batch);
            log.end = batch.next();
        }
        world.auditor.count(Seen.APPEND_BY_FORMER_LEADER);
        return new AppendOutcome(Result.APPENDED, SimBroker.positionOf(log));
    }

    private Object withoutLog(Method method) {
        return switch (method.getName()) {
            case "position", "pendingWrites", "endOfEpoch" -> Optional.empty();
            case "openTransaction" -> -1L;
            case "blockedMs" -> 0L;
            case "sourceEnd" -> null;
            case "replicasApart" -> List.of(node.id);
            default -> notLeader();
        };
    }

    private <T> CompletionStage<T> notLeader() {
        CompletableFuture<T> failed = new CompletableFuture<>();
        world.sim.after(
                1 + world.sim.latency(5),
                () -> failed.completeExceptionally(new IllegalStateException("this node does not lead the partition")));
        return failed;
    }
}
