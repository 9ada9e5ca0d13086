package io.kagami.broker.partition.shard;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.Leaderless;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Calls the leader of a partition of an internal topic, and its successor if it fails. The calls must be safe to repeat. Thread-safe. */
public final class ShardRouter<T> {
    private static final long CALL_TIMEOUT_MS = 15_000;
    private static final long RETRY_MS = 100;
    /** Covers a broker session and an election. */
    private static final long PATIENCE_MS = 12_000;

    private static final Executor LATER = Tasks.delayed(RETRY_MS);
    private static final Set<Errors> RETRIABLE = EnumSet.of(
            Errors.NOT_COORDINATOR,
            Errors.COORDINATOR_LOAD_IN_PROGRESS,
            Errors.COORDINATOR_NOT_AVAILABLE,
            Errors.BROKER_NOT_AVAILABLE);

    private final Cluster cluster;
    private final NodeCalls calls;
    private final String topic;
    private final Class<T> api;

    /** @param local serves the partitions that this broker leads */
    public ShardRouter(Cluster cluster, NodeCalls calls, String topic, Class<T> api, T local) {
        this.cluster = cluster;
        this.calls = calls;
        this.topic = topic;
        this.api = api;
        calls.serve(api, key -> local);
    }

    public <R> CompletableFuture<R> call(int shard, Function<T, CompletionStage<R>> work) {
        CompletableFuture<R> result = new CompletableFuture<>();
        attempt(shard, work, result, Platform.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS));
        return result;
    }

    public <R> CompletableFuture<R> callOnce(int shard, Function<T, CompletionStage<R>> work) {
        return CompletableFuture.completedFuture(shard)
                .thenCompose(number -> work.apply(calls.on(leader(number), api, "", CALL_TIMEOUT_MS)));
    }

    private <R> void attempt(
            int shard, Function<T, CompletionStage<R>> work, CompletableFuture<R> result, long deadlineNanos) {
        callOnce(shard, work).whenComplete((value, failure) -> {
            Throwable cause = Causes.of(failure);
            if (failure == null) {
                result.complete(value);
            } else if (!(cause instanceof Refused refused) || !isRetriable(Errors.forCode(refused.errorCode()))) {
                result.completeExceptionally(cause);
            } else if (Platform.nanoTime() - deadlineNanos < 0) {
                LATER.execute(() -> attempt(shard, work, result, deadlineNanos));
            } else {
                String quorum = cluster.quorum().problem();
                result.completeExceptionally(new Refused(
                        Errors.LEADER_NOT_AVAILABLE.code(),
                        topic + "-" + shard + " is not available: " + cause.getMessage()
                                + (quorum.isEmpty() ? "" : ". " + quorum)));
            }
        });
    }

    /** On a single node no other leader can take over a shard whose disk has failed, so a retry would only delay a failover. */
    private boolean isRetriable(Errors error) {
        return cluster.image().brokers().singleNode()
                ? error == Errors.COORDINATOR_LOAD_IN_PROGRESS
                : RETRIABLE.contains(error);
    }

    private int leader(int shard) {
        TopicImage image = cluster.image().topics().get(topic);
        PartitionImage partition = image == null || shard >= image.partitions() ? null : image.partition(shard);
        if (partition != null && partition.ledBy(cluster.nodeId())) {
            return cluster.nodeId();
        }
        if (partition == null || partition.leader() == PartitionImage.NO_LEADER) {
            String remedy = partition == null
                    ? ""
                    : Leaderless.remedy(List.of(partition), cluster.image().brokers());
            throw new Refused(
                    Errors.NOT_COORDINATOR.code(), "it has no leader" + (remedy.isEmpty() ? "" : ". " + remedy));
        }
        return partition.leader();
    }
}
