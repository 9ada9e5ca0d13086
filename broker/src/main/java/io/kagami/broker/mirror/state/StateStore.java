package io.kagami.broker.mirror.state;

import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoredKeys;
import io.kagami.broker.mirror.core.StoredState;
import io.kagami.broker.mirror.shard.ShardBatcher;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.mirror.state.StateCalls.Change;
import io.kagami.broker.mirror.state.StateCalls.Completeness;
import io.kagami.broker.mirror.state.StateCalls.Proposal;
import io.kagami.broker.mirror.state.StateCalls.Rows;
import io.kagami.broker.mirror.state.StateCalls.StopPosition;
import io.kagami.broker.mirror.state.StateCalls.Write;
import io.kagami.broker.mirror.state.StateCalls.Writer;
import io.kagami.broker.mirror.state.StateCalls.Written;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.broker.partition.shard.ShardRouter;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.ports.FailoverStore;
import io.kagami.mirror.ports.LagStore;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.MirrorJournal.Fenced;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * {@code __mirror_state} as this broker's mirrors use it. Writes go to the leader of their shard. Reads come from a copy of what belongs to the
 * partitions that this broker leads and the mirrors that it coordinates, which nobody else writes. Thread-safe; nothing blocks.
 */
public final class StateStore implements MirrorJournal, SyncedOffsets, AutoCloseable {
    /** Each shard in a round of writes costs an fsync on all its replicas, so the pause after the round grows with their number. */
    private static final long PAUSE_PER_SHARD_MS = 20;

    private static final long PAUSE_MAX_MS = 500;
    /** A small cluster has few writes to collect, and pauses less. */
    private static final int PARTITIONS_PER_PAUSE_MS = 20;

    private static final long RESTORE_TIMEOUT_MS = 30_000;

    /** The copy of one partition's records, and the elected epoch in which they were read. */
    private record Claim(int electedEpoch, Rows rows) {}

    /** What a node that has found a loss in a shard asks of every broker. */
    interface CopyCalls {
        CompletionStage<Void> restore(int shard);
    }

    private final Cluster cluster;
    private final NodeCalls calls;
    private final InternalTopic topic;
    private final StateShards local;
    private final ShardRouter<StateCalls> router;
    private final ShardBatcher<PartitionId, Rows> readRounds;
    private final ShardBatcher<Write, Written> writeRounds;
    private final CurrentImage currentImage;
    private final CoordinatorMemory memory;
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();
    private final Map<PartitionId, Claim> claims = new ConcurrentHashMap<>();
    /** By mirror. */
    private final Map<String, OffsetMap<StoreKey.OfSynced, ?, Long>> offsets = new ConcurrentHashMap<>();

    public StateStore(ShardContext node, InternalTopic topic, CoordinatorMemory memory) {
        this.memory = memory;
        this.cluster = node.cluster();
        this.calls = node.calls();
        this.topic = topic;
        this.local = new StateShards(node, topic, this::count);
        this.router = new ShardRouter<>(cluster, node.calls(), topic.name(), StateCalls.class, local);
        this.readRounds = new ShardBatcher<>(this::readAll, shards -> pauseMs(1));
        this.writeRounds = new ShardBatcher<>(
                (number, writes) -> router.call(number, shard -> shard.writeAll(number, writes)), this::pauseMs);
        this.currentImage = new CurrentImage(cluster);
        calls.serve(CopyCalls.class, key -> this::restoreCopies);
    }

    private long pauseMs(int shards) {
        return Math.min(
                Math.min(PAUSE_MAX_MS, shards * PAUSE_PER_SHARD_MS),
                cluster.image().partitions() / PARTITIONS_PER_PAUSE_MS);
    }

    /** Loads the shards that this broker leads at startup. A member of a larger cluster starts fenced and leads none. */
    public void start() {
        cluster.listen(this::onImage);
        local.loaded().thenRun(() -> loaded.complete(null));
    }

    private void onImage(ClusterImage before, ClusterImage after) {
        List<TopicChange> changes = TopicChange.between(before, after);
        local.onChanges(changes);
        for (TopicChange change : changes) {
            if (change.before() != null) {
                dropLostClaims(change.before());
            }
        }
        offsets.keySet().retainAll(after.mirrors().keySet());
        if (StoredKeys.anyEnded(changes)) {
            offsets.values().forEach(copy -> copy.keySet().removeIf(key -> !StoredKeys.isCurrent(after, key)));
        }
        IntStream.range(0, topic.partitions()).forEach(this::count);
    }

    private void count(int shard) {
        memory.settleMirrors(
                new TopicPartition(topic.name(), shard),
                () -> local.table(shard)
                        .map(table -> SyncedFootprint.ofShard(cluster.image(), shard, table, offsets))
                        .orElse(0L));
    }

    /** A mirror's copy counts with the shard whose leader is its coordinator. */
    private void countCopy(String mirror) {
        if (topic.partitions() > 0) {
            count(cluster.image().coordinatorShardNumber(mirror));
        }
    }

    @Override
    public Predicate<String> room() {
        return SyncedFootprint.within(memory.syncedRoom());
    }

    private void dropLostClaims(TopicImage topic) {
        for (int partition = 0; partition < topic.partitions(); partition++) {
            dropUnlessLed(new PartitionId(topic.id(), partition));
        }
    }

    /** Also drops the claim of an earlier election, because one change can hide a loss of the leadership. */
    private void dropUnlessLed(PartitionId id) {
        claims.computeIfPresent(
                id,
                (key, claim) -> cluster.image()
                                .partition(id)
                                .filter(led ->
                                        led.ledBy(cluster.nodeId()) && led.electedEpoch() == claim.electedEpoch())
                                .isPresent()
                        ? claim
                        : null);
    }

    @Override
    public CompletionStage<Void> loaded() {
        return loaded;
    }

    public LagStore lags() {
        return new StoredLags(cluster, local);
    }

    public FailoverStore failovers() {
        return new StoredFailovers(cluster, local);
    }

    private static PartitionId idOf(MirrorPartition partition) {
        return new PartitionId(partition.topicId(), partition.partition());
    }

    public CompletableFuture<Optional<PartitionState>> readState(PartitionId id) {
        return read(id).thenApply(rows -> Optional.ofNullable(rows.state()).map(StoredState::state));
    }

    /** From the shard's leader. */
    public CompletableFuture<Rows> read(PartitionId id) {
        if (topic.partitions() == 0) {
            return CompletableFuture.completedFuture(Rows.NONE);
        }
        // A single node reads from memory, within this call.
        return cluster.image().brokers().singleNode()
                ? readAll(local.shardOf(id), List.of(id)).thenApply(rows -> rows.get(0))
                : readRounds.submit(local.shardOf(id), id);
    }

    private CompletableFuture<List<Rows>> readAll(int number, List<PartitionId> ids) {
        return router.call(number, shard -> shard.readAll(number, ids));
    }

    @Override
    public CompletionStage<Void> load(MirrorPartition partition) {
        PartitionId id = idOf(partition);
        PartitionImage led = cluster.image()
                .partition(id)
                .filter(image -> image.ledBy(cluster.nodeId()))
                .orElse(null);
        if (led == null) {
            return refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "this node does not lead " + partition);
        }
        return read(id).thenAccept(rows -> {
            claims.merge(
                    id,
                    new Claim(led.electedEpoch(), rows),
                    (known, fresh) ->
                            new Claim(Math.max(known.electedEpoch(), fresh.electedEpoch()), newer(known.rows(), rows)));
            // The leadership may have ended during the read.
            dropUnlessLed(id);
        });
    }

    /** Stores again what the running nodes know of a shard whose log has lost records. Its leader may have loaded it after the loss. */
    public CompletionStage<Void> rewrite(int number) {
        Brokers brokers = cluster.image().brokers();
        return Tasks.all(Stream.concat(
                                Stream.of(cluster.nodeId()),
                                brokers.all().stream().map(BrokerImage::id).filter(brokers::isActive))
                        .distinct()
                        .map(node -> calls.on(node, CopyCalls.class, "", RESTORE_TIMEOUT_MS)
                                .restore(number)
                                .toCompletableFuture())
                        .toList())
                .thenCompose(restored -> router.call(number, shard -> shard.rewrite(number)));
    }

    private CompletionStage<Void> restoreCopies(int number) {
        Map<Writer, Rows> copies = new HashMap<>();
        claims.forEach((id, claim) -> {
            Rows rows = rows(id.topicId(), id.partition());
            if (local.shardOf(id) == number && !rows.equals(Rows.NONE)) {
                copies.put(new Writer(id, cluster.nodeId(), claim.electedEpoch()), rows);
            }
        });
        return router.call(number, shard -> shard.restore(number, copies));
    }

    private static Rows newer(Rows known, Rows fresh) {
        return fresh.version() >= known.version() ? fresh : known;
    }

    /** Empty of content unless the partition is loaded. */
    private Rows rows(Uuid topicId, int partition) {
        Claim claim = claims.get(new PartitionId(topicId, partition));
        boolean current = claim != null
                && cluster.image()
                        .topic(topicId)
                        .filter(image -> image.incarnation() == claim.rows().incarnation())
                        .isPresent();
        return current ? claim.rows() : Rows.NONE;
    }

    @Override
    public Optional<PartitionState> state(MirrorPartition partition) {
        Rows rows = rows(partition.topicId(), partition.partition());
        return rows.state() != null && partition.mirror().equals(rows.mirror())
                ? Optional.of(rows.state().state())
                : Optional.empty();
    }

    /** Null unless the partition is loaded here and has a state. */
    public Phase phase(TopicImage image, int partition) {
        return image.mirror() == null
                ? null
                : state(new MirrorPartition(image.mirror(), image.name(), image.id(), partition))
                        .map(PartitionState::phase)
                        .orElse(null);
    }

    @Override
    public Optional<LastPosition> lastPosition(String sourceClusterId, Uuid topicId, int partition) {
        return position(rows(topicId, partition), sourceClusterId);
    }

    /** The cluster id is null for a source that has none. */
    private static Optional<LastPosition> position(Rows rows, String sourceClusterId) {
        return Optional.ofNullable(sourceClusterId).map(rows.positions()::get);
    }

    @Override
    public Cuts cuts(Uuid topicId, int partition) {
        return rows(topicId, partition).cuts();
    }

    /** A node that was paused could otherwise respond with the records that it had as a shard's former leader. */
    @Override
    public CompletionStage<KnownCommon.Memory> readMemory(String clusterId, Uuid topicId, int partition) {
        return loaded.thenCompose(done -> currentImage.get())
                .thenCompose(image -> read(new PartitionId(topicId, partition)))
                .thenApply(rows -> new KnownCommon.Memory(position(rows, clusterId), rows.cuts()));
    }

    private CompletionStage<Written> write(Writer writer, Change change) {
        PartitionId id = writer.partition();
        long incarnation =
                cluster.image().topic(id.topicId()).map(TopicImage::incarnation).orElse(-1L);
        return topic.ensure()
                .thenCompose(exists -> writeRounds.submit(local.shardOf(id), new Write(writer, incarnation, change)))
                .thenApply(written -> {
                    if (written.rows() == null) {
                        throw new Refused(written.error(), written.message());
                    }
                    claims.computeIfPresent(
                            id,
                            (key, claim) -> new Claim(
                                    claim.electedEpoch(),
                                    newer(
                                            claim.rows(),
                                            change.state() == null
                                                    ? written.rows().keepingStateOf(claim.rows())
                                                    : written.rows())));
                    if (written.error() != 0) {
                        throw new Fenced(written.error(), written.message());
                    }
                    return written;
                });
    }

    private CompletionStage<Rows> write(Uuid topicId, int partition, Change change) {
        return asLeader(new PartitionId(topicId, partition), writer -> write(writer, change))
                .thenApply(Written::rows);
    }

    private <T> CompletionStage<T> asLeader(PartitionId id, Function<Writer, CompletionStage<T>> work) {
        Claim claim = claims.get(id);
        return claim == null
                ? refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "this node no longer leads the partition")
                : work.apply(new Writer(id, cluster.nodeId(), claim.electedEpoch()));
    }

    @Override
    public CompletionStage<PartitionState> propose(
            MirrorPartition partition, PartitionState next, int expectedStateEpoch) {
        int leaderEpoch = cluster.image()
                .partition(idOf(partition))
                .map(PartitionImage::leaderEpoch)
                .orElse(-1);
        return asLeader(idOf(partition), writer -> propose(writer, partition, next, expectedStateEpoch, leaderEpoch));
    }

    private CompletionStage<PartitionState> propose(
            Writer writer, MirrorPartition partition, PartitionState next, int expectedStateEpoch, int leaderEpoch) {
        TopicImage image = cluster.image().topic(partition.topicId()).orElse(null);
        if (image == null || partition.partition() < 0 || partition.partition() >= image.partitions()) {
            return refused(Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "There is no partition " + partition + ".");
        }
        if (!partition.mirror().equals(image.mirror())) {
            return refused(
                    MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(),
                    "Topic '" + image.name() + "' does not belong to the mirror '" + partition.mirror() + "'.");
        }
        return write(writer, Change.of(new Proposal(partition.mirror(), next, leaderEpoch, expectedStateEpoch)))
                .thenApply(Written::accepted);
    }

    private static <T> CompletionStage<T> refused(short error, String message) {
        return CompletableFuture.failedFuture(new Refused(error, message));
    }

    @Override
    public CompletionStage<LastPosition> putLastPosition(
            String sourceClusterId, Uuid topicId, int partition, LastPosition position) {
        return write(topicId, partition, Change.of(new StopPosition(sourceClusterId, position)))
                .thenApply(rows -> position(rows, sourceClusterId)
                        .orElseThrow(() -> new Refused(
                                Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "The partition no longer exists.")));
    }

    @Override
    public CompletionStage<Void> lowerPositions(Uuid topicId, int partition, long endOffset) {
        return write(topicId, partition, Change.truncation(endOffset)).thenApply(rows -> null);
    }

    @Override
    public CompletionStage<Void> load(String mirror) {
        OffsetMap<StoreKey.OfSynced, ?, Long> copy = StoreKey.OfSynced.newMap();
        return CompletableFuture.allOf(IntStream.range(0, topic.partitions())
                        .mapToObj(number -> loadOffsets(number, mirror, copy))
                        .toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    copy.keySet().removeIf(key -> !StoredKeys.isCurrent(cluster.image(), key));
                    offsets.put(mirror, copy);
                    countCopy(mirror);
                });
    }

    private CompletableFuture<Void> loadOffsets(int number, String mirror, Map<StoreKey.OfSynced, Long> into) {
        return router.call(number, shard -> shard.readOffsetsByGroup(number, mirror))
                .thenAccept(groups -> groups.forEach(
                        (group, rows) -> rows.forEach((key, offset) -> into.put(key.withGroup(group), offset))));
    }

    /** Empty when the topic is gone. */
    private Optional<StoreKey.OfSynced> storeKey(String mirror, Key key) {
        return cluster.image()
                .topic(key.topicId())
                .map(image -> new StoreKey.OfSynced(
                        mirror, key.group(), key.topicId(), image.incarnation(), key.partition()));
    }

    @Override
    public OptionalLong last(String mirror, Key key) {
        Long value;
        if (key.group() == null) {
            Rows rows = rows(key.topicId(), key.partition());
            value = mirror.equals(rows.mirror()) ? rows.completeness() : null;
        } else {
            value = storeKey(mirror, key).map(copyOf(mirror)::get).orElse(null);
        }
        return value == null ? OptionalLong.empty() : OptionalLong.of(value);
    }

    @Override
    public Stream<Key> groupKeys(String mirror) {
        return copyOf(mirror).keySet().stream().map(key -> new Key(key.group(), key.topicId(), key.partition()));
    }

    /** An empty map of its own unless the mirror is loaded. */
    private Map<StoreKey.OfSynced, Long> copyOf(String mirror) {
        return Objects.requireNonNullElseGet(offsets.get(mirror), StoreKey.OfSynced::newMap);
    }

    @Override
    public CompletionStage<Void> put(String mirror, Map<Key, Long> values) {
        return topic.ensure().thenCompose(exists -> {
            List<CompletableFuture<?>> writes = new ArrayList<>();
            Map<Integer, Map<StoreKey.OfSynced, Long>> byShard = new HashMap<>();
            values.forEach((key, value) -> storeKey(mirror, key).ifPresent(stored -> {
                if (key.group() == null) {
                    writes.add(write(key.topicId(), key.partition(), Change.of(new Completeness(stored, value)))
                            .toCompletableFuture());
                } else {
                    byShard.computeIfAbsent(stored.shard(topic.partitions()), number -> new HashMap<>())
                            .put(stored, value);
                }
            }));
            Map<StoreKey.OfSynced, Long> copy = copyOf(mirror);
            byShard.forEach((number, some) ->
                    writes.add(router.call(number, shard -> shard.putOffsets(number, cluster.nodeId(), mirror, some))
                            .thenRun(() -> copy.putAll(some))));
            return counted(mirror, writes);
        });
    }

    private CompletableFuture<Void> counted(String mirror, List<CompletableFuture<?>> writes) {
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
                .whenComplete((done, failure) -> countCopy(mirror));
    }

    @Override
    public CompletionStage<Void> remove(String mirror, List<Key> keys) {
        Map<StoreKey.OfSynced, Long> copy = copyOf(mirror);
        List<CompletableFuture<?>> writes = new ArrayList<>();
        keys.stream()
                .flatMap(key -> storeKey(mirror, key).stream())
                .collect(Collectors.groupingBy(stored -> stored.shard(topic.partitions())))
                .forEach((number, some) -> writes.add(
                        router.call(number, shard -> shard.removeOffsets(number, cluster.nodeId(), mirror, some))
                                .thenRun(() -> some.forEach(copy::remove))));
        return counted(mirror, writes);
    }

    /**
     * See {@link OffsetRetention}. In a cluster, the group's coordinator does not know which groups are synced, so it keeps the offsets of all of
     * them while the partition is mirrored, until the mirror's coordinator asks it to expire them.
     */
    public long retentionStartMs(String group, String topicName, int partition) {
        TopicImage image = cluster.image().topics().get(topicName);
        if (image == null || partition >= image.partitions()) {
            return OffsetRetention.NO_DELAY;
        }
        Mirroring mirroring = image.partition(partition).mirroring();
        boolean singleNode = cluster.image().brokers().singleNode();
        if (!loaded.isDone()
                || (mirroring.readOnly()
                        && (!singleNode
                                || local.hasHere(new StoreKey.OfSynced(
                                        image.mirror(), group, image.id(), image.incarnation(), partition))))) {
            return OffsetRetention.NOT_STARTED;
        }
        // Positions also exist for stops from before releases were recorded.
        return local.rowsHere(new PartitionId(image.id(), partition)).stream()
                .flatMap(rows -> rows.positions().values().stream())
                .mapToLong(LastPosition::stoppedAtMs)
                .max()
                .orElse(mirroring.releasedAtMs() < 0 ? OffsetRetention.NO_DELAY : mirroring.releasedAtMs());
    }

    /** Before the partitions close. What is being written still ends. */
    @Override
    public void close() {
        writeRounds.flush();
        local.close();
    }
}
