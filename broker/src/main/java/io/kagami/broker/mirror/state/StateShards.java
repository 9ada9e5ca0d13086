package io.kagami.broker.mirror.state;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.cluster.InternalTopic;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.mirror.FencedWrite;
import io.kagami.broker.core.mirror.StateTable;
import io.kagami.broker.core.mirror.StoreKey;
import io.kagami.broker.core.mirror.StoreRow;
import io.kagami.broker.core.mirror.StoredKeys;
import io.kagami.broker.mirror.ports.ClusterLeadership;
import io.kagami.broker.mirror.shard.GroupCommit;
import io.kagami.broker.mirror.shard.LedShards;
import io.kagami.broker.mirror.shard.LedShards.Shard;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.mirror.state.StateCalls.Rows;
import io.kagami.log.disk.SpaceFloor.Writer;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the partitions of {@code __mirror_state} that this broker leads, and deletes their obsolete records. Thread-safe; nothing blocks. */
final class StateShards implements StateCalls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StateShards.class);

    private final Cluster cluster;
    private final ClusterLeadership leadership;
    private final InternalTopic topic;
    private final InstantSource clock;
    private final Executor later;
    private final LedShards<Writes, Held> shards;
    private volatile boolean closed;

    /** What one partition holds; a new table takes the place of the old when the log has to be read again. */
    private static final class Held implements GroupCommit.Contents<Writes> {
        private final Set<String> sources = ConcurrentHashMap.newKeySet();
        private volatile StateTable shown = emptyTable();
        private volatile long version;
        private StateTable reading = shown;

        Held(int electedEpoch) {
            version = (long) electedEpoch << Integer.SIZE;
        }

        private static StateTable emptyTable() {
            return new StateTable(
                    new ConcurrentHashMap<>(),
                    new ConcurrentHashMap<>(),
                    new ConcurrentHashMap<>(),
                    new ConcurrentHashMap<>());
        }

        @Override
        public void clear() {
            reading = emptyTable();
        }

        @Override
        public void replay(long offset, byte[] key, byte[] value) {
            reading.replay(key, value);
        }

        @Override
        public void loaded() {
            reading.positions().keySet().forEach(key -> sources.add(key.sourceClusterId()));
            shown = reading;
            changed();
        }

        @Override
        public Writes begin() {
            return new Writes(this, shown.begin());
        }

        /** On the log's loop, the only writer. */
        void changed() {
            long next = version + 1;
            version = next;
        }
    }

    private record Writes(Held held, StateTable.Batch batch) implements GroupCommit.Batch {
        @Override
        public List<StoreRow> rows() {
            return batch.rows();
        }

        @Override
        public long bytes() {
            return batch.groupBytes();
        }

        @Override
        public void apply(long baseOffset) {
            batch.apply();
            held.changed();
        }
    }

    StateShards(ShardContext node, InternalTopic topic) {
        this.cluster = node.cluster();
        this.leadership = new ClusterLeadership(cluster);
        this.topic = topic;
        this.clock = node.clock();
        this.later = node.later();
        this.shards = new LedShards<>(node, topic, Held::new, this::forgetObsolete);
    }

    void onImage(ClusterImage before, ClusterImage after) {
        if (before.topics() != after.topics()) {
            shards.follow();
        }
        if (StoredKeys.anyEnded(before, after)) {
            shards.all().stream().filter(Shard::isLoaded).forEach(this::forgetObsolete);
        }
    }

    /** Completes when the shards that are open now are loaded. */
    CompletableFuture<Void> loaded() {
        return CompletableFuture.allOf(
                shards.all().stream().map(shard -> shard.commits().loaded()).toArray(CompletableFuture<?>[]::new));
    }

    /** Requires that the topic exists. All records of a partition are in one shard. */
    int shardOf(PartitionId id) {
        return new StoreKey.OfCuts(id.topicId(), 0, id.partition()).shard(topic.partitions());
    }

    /** What is stored, if this broker has it at hand. */
    Optional<Rows> rowsHere(PartitionId id) {
        return loadedShard(id).map(shard -> rows(shard.contents(), id));
    }

    boolean hasHere(StoreKey.OfSynced key) {
        return loadedShard(new PartitionId(key.topicId(), key.partition()))
                .filter(shard -> shard.contents().shown.synced().containsKey(key))
                .isPresent();
    }

    private Optional<Shard<Writes, Held>> loadedShard(PartitionId id) {
        return topic.partitions() == 0
                ? Optional.empty()
                : shards.find(shardOf(id)).filter(Shard::isLoaded);
    }

    private Rows rows(Held held, PartitionId id) {
        long version = held.version;
        ClusterImage image = cluster.image();
        TopicImage owner = image.topic(id.topicId()).orElse(null);
        if (owner == null) {
            return Rows.NONE;
        }
        StateTable table = held.shown;
        Map<String, LastPosition> positions = new HashMap<>();
        for (String source : held.sources) {
            StoreKey.OfPosition key = new StoreKey.OfPosition(source, id.topicId(), id.partition());
            LastPosition position = table.positions().get(key);
            if (position != null && StoredKeys.isCurrent(image, key, position)) {
                positions.put(source, position);
            }
        }
        return new Rows(
                version,
                owner.incarnation(),
                owner.mirror(),
                table.states()
                        .get(new StoreKey.OfState(owner.mirror(), id.topicId(), owner.incarnation(), id.partition())),
                Map.copyOf(positions),
                table.cuts()
                        .getOrDefault(
                                new StoreKey.OfCuts(id.topicId(), owner.incarnation(), id.partition()), Cuts.NONE),
                table.synced()
                        .get(new StoreKey.OfSynced(
                                owner.mirror(), null, id.topicId(), owner.incarnation(), id.partition())));
    }

    /** A single node has no predecessor whose writes could be queued, and must read its states even when its disk takes no writes. */
    private <T> CompletionStage<T> afterEarlierWrites(int number, Function<Held, T> read) {
        Shard<Writes, Held> shard = shards.get(number);
        return cluster.image().brokers().singleNode() && shard.isLoaded()
                ? CompletableFuture.completedFuture(read.apply(shard.contents()))
                : shard.submit(writes -> null).thenApply(done -> read.apply(shard.contents()));
    }

    @Override
    public CompletionStage<Rows> read(PartitionId partition) {
        return afterEarlierWrites(shardOf(partition), held -> rows(held, partition));
    }

    /** Returns the partition's topic. */
    private TopicImage requireLeader(Writer writer) {
        ClusterImage image = cluster.image();
        PartitionImage partition = image.partition(writer.partition())
                .orElseThrow(
                        () -> new Refused(Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "The partition no longer exists."));
        if (writer.electedEpoch() != Writer.ANY_EPOCH
                && (!partition.ledBy(writer.node()) || partition.electedEpoch() != writer.electedEpoch())) {
            throw new Refused(
                    Errors.FENCED_LEADER_EPOCH.code(), "node " + writer.node() + " no longer leads the partition");
        }
        return image.topic(writer.partition().topicId()).orElseThrow();
    }

    private CompletionStage<Rows> write(Writer writer, BiConsumer<TopicImage, Writes> change) {
        Shard<Writes, Held> shard = shards.get(shardOf(writer.partition()));
        return shard.submit(writes -> {
                    change.accept(requireLeader(writer), writes);
                    return null;
                })
                .thenApply(done -> rows(shard.contents(), writer.partition()));
    }

    @Override
    public CompletionStage<Proposed> propose(
            Writer writer, String mirror, PartitionState next, int leaderEpoch, int expectedStateEpoch) {
        PartitionId id = writer.partition();
        Shard<Writes, Held> shard = shards.get(shardOf(id));
        return shard.submit(writes -> {
                    StoreKey.OfState key = new StoreKey.OfState(
                            mirror, id.topicId(), requireLeader(writer).incarnation(), id.partition());
                    boolean codes = cluster.image().brokers().storesStatusCodes();
                    try {
                        PartitionState accepted =
                                writes.batch().propose(key, next, leaderEpoch, expectedStateEpoch, codes);
                        return new Proposed((short) 0, null, accepted, null);
                    } catch (FencedWrite fenced) {
                        return new Proposed(fenced.error().code(), fenced.getMessage(), null, null);
                    }
                })
                .thenApply(outcome -> new Proposed(
                        outcome.error(), outcome.message(), outcome.accepted(), rows(shard.contents(), id)));
    }

    @Override
    public CompletionStage<Rows> putPosition(Writer writer, String sourceClusterId, LastPosition position) {
        return write(writer, (owner, writes) -> {
            writes.held().sources.add(sourceClusterId);
            writes.batch()
                    .put(
                            new StoreKey.OfPosition(
                                    sourceClusterId,
                                    owner.id(),
                                    writer.partition().partition()),
                            position);
        });
    }

    @Override
    public CompletionStage<Rows> lowerPositions(Writer writer, long endOffset) {
        int partition = writer.partition().partition();
        return write(writer, (owner, writes) -> {
            writes.batch()
                    .cut(new StoreKey.OfCuts(owner.id(), owner.incarnation(), partition), endOffset, clock.millis());
            writes.held().sources.forEach(source -> writes.batch()
                    .lower(new StoreKey.OfPosition(source, owner.id(), partition), endOffset));
        });
    }

    @Override
    public CompletionStage<Rows> putCompleteness(Writer writer, StoreKey.OfSynced key, long value) {
        return write(writer, (owner, writes) -> writes.batch().put(key, value));
    }

    @Override
    public CompletionStage<Map<String, Map<StoreKey.OfSynced, Long>>> readOffsetsByGroup(int shard, String mirror) {
        return afterEarlierWrites(shard, held -> {
            Map<String, Map<StoreKey.OfSynced, Long>> groups = new HashMap<>();
            held.shown.synced().forEach((key, offset) -> {
                if (key.group() != null && key.mirror().equals(mirror)) {
                    groups.computeIfAbsent(key.group(), group -> new HashMap<>())
                            .put(key.withGroup(null), offset);
                }
            });
            return groups;
        });
    }

    @Override
    public CompletionStage<Void> putOffsets(
            int shard, int coordinator, String mirror, Map<StoreKey.OfSynced, Long> offsets) {
        return shards.get(shard).submit(writes -> {
            if (leadership.coordinator(mirror) != coordinator) {
                throw new Refused(
                        Errors.FENCED_LEADER_EPOCH.code(),
                        "node " + coordinator + " is no longer the mirror's coordinator");
            }
            offsets.forEach(writes.batch()::put);
            return null;
        });
    }

    /** Decides on the shard's loop, so that it cannot delete what was written for a newer image. */
    private void forgetObsolete(Shard<Writes, Held> shard) {
        shard.submit(writes -> {
                    ClusterImage image = cluster.image();
                    StateTable table = shard.contents().shown;
                    Stream.of(table.states(), table.synced(), table.cuts())
                            .<StoreKey>flatMap(records -> records.keySet().stream())
                            .filter(key -> !StoredKeys.isCurrent(image, key))
                            .takeWhile(key -> writes.bytes() < GroupCommit.BATCH_BYTES_MAX)
                            .forEach(writes.batch()::forget);
                    table.positions().forEach((key, position) -> {
                        if (!StoredKeys.isCurrent(image, key, position)) {
                            writes.batch().forgetUnlessReplaced(key);
                        }
                    });
                    return writes.bytes() >= GroupCommit.BATCH_BYTES_MAX;
                })
                .thenAccept(batchWasFull -> {
                    if (batchWasFull) {
                        forgetObsolete(shard);
                    }
                })
                .exceptionally(failure -> {
                    if (!closed && shard.partition().tenure() == shard.tenure()) {
                        LOG.atWarn()
                                .addKeyValue("log", shard.partition())
                                .addKeyValue("reason", failure.toString())
                                .log("Failed to delete obsolete mirror state; retrying");
                        later.execute(() -> forgetObsolete(shard));
                    }
                    return null;
                });
    }

    @Override
    public void close() {
        closed = true;
        shards.close();
    }
}
