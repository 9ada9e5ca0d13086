package io.kagami.broker.transaction;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.network.peer.Peers;
import io.kagami.broker.node.Clocks;
import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.shard.CoordinatorTimerLoop;
import io.kagami.broker.partition.shard.ShardedTopic;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnAnswer;
import io.kagami.broker.transaction.core.TxnLimits;
import io.kagami.broker.transaction.core.TxnShard;
import io.kagami.broker.transaction.core.TxnShard.Producer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * The transaction coordinator: the shards of {@code __transaction_state} that this broker leads, found by transactional id. Thread-safe, nothing blocks. Closing it
 * ends its timer thread; do so before the group coordinator and the partitions close.
 */
public final class TxnCoordinator implements AutoCloseable {
    private static final long LOOK_FOR_PARTITIONS_MS = 250;
    private static final long EXPIRY_MS_MAX = 3_600_000;
    private static final long EXPIRY_MS_MIN = 500;

    private final CoordinatorTimerLoop timers = new CoordinatorTimerLoop("transaction-timer");
    private final ShardedTopic<TxnHost> shards;
    private final long expireEveryMs;
    private final LocalMarkers localMarkers;
    private final TxnVerifier verifier;
    private final Supplier<MarkerRepair> repair;
    /** Set before the first shard is made. */
    private volatile MarkerRepair found;

    /** Answers nothing before {@link #open}. */
    public TxnCoordinator(
            Cluster cluster,
            Partitions partitions,
            Peers peers,
            GroupCoordinator groups,
            TxnTopic topic,
            TxnLimits limits,
            Clocks clocks) {
        this.expireEveryMs = Math.clamp(limits.expirationMs() / 10, EXPIRY_MS_MIN, EXPIRY_MS_MAX);
        CurrentImage currentImage = new CurrentImage(cluster);
        VerificationGuards guards = new VerificationGuards();
        this.localMarkers = new LocalMarkers(partitions, groups, guards, clocks.wall());
        TxnMarkers markers = new TxnMarkers(cluster, currentImage, localMarkers, peers, timers);
        this.repair = () -> MarkerRepair.find(cluster, partitions, markers);
        this.shards = new ShardedTopic<>(
                cluster,
                partitions,
                TxnTopic.NAME,
                topic.asMade(),
                (partition, tenure) ->
                        new TxnHost(partition, tenure, groups.memory(), limits, markers, found, clocks, timers));
        this.verifier = new TxnVerifier(cluster, currentImage, partitions, shards, guards, peers);
    }

    /**
     * Starts to load what is there; to be called once, when it is known which partitions are mirrored: those take no markers. Waits for partitions with
     * open transactions to say which these are.
     */
    public void open() {
        found = repair.get();
        timers.every(LOOK_FOR_PARTITIONS_MS, shards::openAll);
        timers.every(expireEveryMs, () -> shards.open().forEach(TxnHost::expire));
        shards.follow();
        shards.openAll();
    }

    /** Makes sure that the topic exists; completes when its metadata is there. */
    public CompletionStage<Void> ensureTopic() {
        return shards.ensure();
    }

    /** The broker that coordinates the id, or -1. */
    public int leaderOf(String transactionalId) {
        return shards.leaderOf(transactionalId);
    }

    /** Fails with {@link ShardUnavailable}, also when there is no shard. */
    public CompletionStage<TxnAnswer> change(String transactionalId, TxnHost.Event event) {
        try {
            return shards.hostOf(transactionalId).change(TxnAnswer.class, event);
        } catch (ShardUnavailable e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** As {@link #change}; when it went well the answer comes as soon as the transaction has ended everywhere, if that does not take long. */
    public CompletionStage<TxnAnswer> end(String transactionalId, TxnHost.Event event) {
        try {
            TxnHost host = shards.hostOf(transactionalId);
            return host.change(TxnAnswer.class, event)
                    .thenCompose(answer -> answer.ok()
                            ? host.settled(transactionalId).thenApply(ended -> answer)
                            : CompletableFuture.completedFuture(answer));
        } catch (ShardUnavailable e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Runs {@code then} on the partition's loop if the partition belongs to the producer's transaction, whose marker is then behind what {@code then}
     * appends or submits to the group shard. Fails with the exception of the error otherwise. The coordinator may be on another broker.
     *
     * @param joins the partition becomes part of the transaction (KIP-890); false: it must be already
     */
    public <T> CompletionStage<T> within(
            Producer who, TopicPartition at, boolean joins, Supplier<CompletionStage<T>> then) {
        return verifier.within(who, at, joins, then);
    }

    /** See {@link TxnShard#onAbort}; fails as {@link #change}. */
    CompletionStage<TxnAnswer> abort(int shardId, Set<Long> producerIds) {
        return shards.host(shardId)
                .map(host ->
                        host.change(TxnAnswer.class, (shard, token, now) -> shard.onAbort(token, producerIds, now)))
                .orElseGet(() -> CompletableFuture.completedFuture(TxnAnswer.refused(Errors.NOT_COORDINATOR)));
    }

    /** What is known of an id; fails as {@link #change}. */
    public CompletionStage<Optional<Txn>> find(String transactionalId) {
        try {
            return shards.hostOf(transactionalId)
                    .read(Found.class, shard -> new Found(Optional.ofNullable(shard.get(transactionalId))))
                    .thenApply(Found::txn);
        } catch (ShardUnavailable e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private record Found(Optional<Txn> txn) {}

    /** The hosts of all partitions that this broker leads. */
    public List<TxnHost> all() {
        return shards.all();
    }

    /** Another coordinator or an operator ends a transaction in a partition that this broker leads. Completes when the marker is committed. */
    public CompletionStage<Errors> mark(Marker marker, TopicPartition at) {
        return localMarkers.write(marker, at);
    }

    /** Of partitions of its topic that cannot be read, a sentence each. Any thread. */
    public List<String> troubles() {
        return shards.troubles();
    }

    public Map<TopicPartition, ShardSize> shardSizes() {
        return shards.sizes();
    }

    @Override
    public void close() {
        timers.close();
        shards.close();
    }
}
