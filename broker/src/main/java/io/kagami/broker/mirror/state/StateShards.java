package io.kagami.broker.mirror.state;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.core.FencedWrite;
import io.kagami.broker.mirror.core.StateTable;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRow;
import io.kagami.broker.mirror.core.StoredKeys;
import io.kagami.broker.mirror.ports.ClusterLeadership;
import io.kagami.broker.mirror.shard.GroupCommit;
import io.kagami.broker.mirror.shard.LedShards;
import io.kagami.broker.mirror.shard.LedShards.Shard;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.mirror.state.StateCalls.Rows;
import io.kagami.log.disk.SpaceFloor.Writer;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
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
        private final Runnable onChange;
        private volatile StateTable shown = emptyTable();
        private volatile long version;
        private StateTable reading = shown;

        Held(int electedEpoch, Runnable onChange) {
            this.onChange = onChange;
            version = (long) electedEpoch << Integer.SIZE;
        }

        private static StateTable emptyTable() {
            return new StateTable(
                    new ConcurrentHashMap<>(),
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
            onChange.run();
        }
    }

    private record Writes(Held held, StateTable.Batch batch) implements GroupCommit.Batch {
        @Override
        public List<StoreRow> rows() {
            return batch.rows();
        }

        @Override
        public long bytes() {
            return batch.bytes();
        }

        @Override
        public void apply(long baseOffset) {
            batch.apply();
            held.changed();
        }
    }

    /** @param onChange gets a shard's number on its loop, after its table has changed */
    StateShards(ShardContext node, InternalTopic topic, IntConsumer onChange) {
        this.cluster = node.cluster();
        this.leadership = new ClusterLeadership(cluster);
        this.topic = topic;
        this.clock = node.clock();
        this.later = node.later();
        this.shards = new LedShards<>(
                node, topic, (number, epoch) -> new Held(epoch, () -> onChange.accept(number)), this::forgetObsolete);
    }

    void onChanges(List<TopicChange> changes) {
        if (!changes.isEmpty()) {
            shards.follow();
        }
        if (StoredKeys.anyEnded(changes)) {
            shards.all().stream().filter(Shard::isLoaded).forEach(this::forgetObsolete);
        }
    }

    /** Completes when the shards that are open now are loaded. */
    CompletableFuture<Void> loaded() {
        return CompletableFuture.allOf(
                shards.all().stream().map(shard -> shard.commits().loaded()).toArray(CompletableFuture<?>[]::new));
    }

    /** Empty unless this broker leads the shard. */
    Optional<StateTable> table(int number) {
        return shards.known(number).map(shard -> shard.contents().shown);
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
    public CompletionStage<List<Rows>> readAll(int shard, List<PartitionId> partitions) {
        return afterEarlierWrites(
                shard, held -> partitions.stream().map(id -> rows(held, id)).toList());
    }

    /** Returns the partition's topic. */
    private TopicImage requireLeader(Writer writer, long incarnation) {
        ClusterImage image = cluster.image();
        Optional<TopicImage> owner =
                image.topic(writer.partition().topicId()).filter(found -> found.incarnation() == incarnation);
        PartitionImage partition = owner.flatMap(found -> image.partition(writer.partition()))
                .orElseThrow(
                        () -> new Refused(Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "The partition no longer exists."));
        if (!partition.ledBy(writer.node()) || partition.electedEpoch() != writer.electedEpoch()) {
            throw new Refused(
                    Errors.FENCED_LEADER_EPOCH.code(), "node " + writer.node() + " no longer leads the partition");
        }
        return owner.orElseThrow();
    }

    @Override
    public CompletionStage<List<Written>> writeAll(int shard, List<Write> writes) {
        return shards.get(shard)
                .submit(batch ->
                        writes.stream().map(write -> decide(write, batch)).toList())
                .thenApply(results -> results.stream().map(Supplier::get).toList());
    }

    /** The result is to be read when the batch is committed. */
    private Supplier<Written> decide(Write write, Writes writes) {
        PartitionId id = write.writer().partition();
        try {
            PartitionState accepted =
                    add(requireLeader(write.writer(), write.incarnation()), id.partition(), write.change(), writes);
            return () -> new Written(Errors.NONE.code(), null, accepted, rows(writes.held(), id));
        } catch (FencedWrite fenced) {
            return () -> new Written(fenced.error().code(), fenced.getMessage(), null, rows(writes.held(), id));
        } catch (RuntimeException refusal) {
            return () -> new Written(Refused.codeOf(refusal), Texts.reason(refusal), null, null);
        }
    }

    /** Returns the accepted state of a proposal, else null. */
    private PartitionState add(TopicImage owner, int partition, Change change, Writes writes) {
        StateTable.Batch batch = writes.batch();
        Proposal proposal = change.state();
        if (proposal != null) {
            return batch.propose(
                    new StoreKey.OfState(proposal.mirror(), owner.id(), owner.incarnation(), partition),
                    proposal.next(),
                    proposal.leaderEpoch(),
                    proposal.expectedStateEpoch());
        }
        if (change.stop() != null) {
            String source = change.stop().sourceClusterId();
            writes.held().sources.add(source);
            batch.put(
                    new StoreKey.OfPosition(source, owner.id(), partition),
                    change.stop().position());
        } else if (change.truncatedTo() != null) {
            long endOffset = change.truncatedTo();
            batch.cut(new StoreKey.OfCuts(owner.id(), owner.incarnation(), partition), endOffset, clock.millis());
            for (String source : writes.held().sources) {
                batch.lower(new StoreKey.OfPosition(source, owner.id(), partition), endOffset);
            }
        } else {
            batch.put(change.completeness().key(), change.completeness().value());
        }
        return null;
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
        return asCoordinator(shard, coordinator, mirror, batch -> offsets.forEach(batch::put));
    }

    @Override
    public CompletionStage<Void> removeOffsets(
            int shard, int coordinator, String mirror, List<StoreKey.OfSynced> keys) {
        return asCoordinator(shard, coordinator, mirror, batch -> keys.forEach(batch::forget));
    }

    @Override
    public CompletionStage<Void> restore(int shard, Map<Writer, Rows> copies) {
        return shards.get(shard).submit(writes -> {
            copies.forEach((writer, copy) -> restore(
                    requireLeader(writer, copy.incarnation()),
                    writer.partition().partition(),
                    copy,
                    writes));
            return null;
        });
    }

    private static void restore(TopicImage owner, int partition, Rows copy, Writes writes) {
        StateTable.Batch batch = writes.batch();
        writes.held().sources.addAll(copy.positions().keySet());
        copy.positions()
                .forEach((source, position) ->
                        batch.restore(new StoreKey.OfPosition(source, owner.id(), partition), position));
        batch.restore(new StoreKey.OfCuts(owner.id(), owner.incarnation(), partition), copy.cuts());
        if (copy.state() == null || !copy.mirror().equals(owner.mirror())) {
            return;
        }
        batch.restore(new StoreKey.OfState(owner.mirror(), owner.id(), owner.incarnation(), partition), copy.state());
        if (copy.completeness() != null) {
            batch.restoreCompleteness(
                    new StoreKey.OfSynced(owner.mirror(), null, owner.id(), owner.incarnation(), partition),
                    copy.completeness());
        }
    }

    @Override
    public CompletionStage<Void> rewrite(int shard) {
        return readHere(shard, StateTable::keys).thenCompose(keys -> rewrite(shard, keys));
    }

    private CompletionStage<Void> rewrite(int shard, Iterator<StoreKey> keys) {
        return writeHere(shard, batch -> {
                    while (keys.hasNext() && batch.bytes() < GroupCommit.BATCH_BYTES_MAX) {
                        batch.rewrite(keys.next());
                    }
                    return keys.hasNext();
                })
                .thenCompose(more -> more ? rewrite(shard, keys) : CompletableFuture.completedFuture(null));
    }

    private CompletionStage<Void> asCoordinator(
            int shard, int coordinator, String mirror, Consumer<StateTable.Batch> change) {
        return shards.get(shard).submit(writes -> {
            if (leadership.coordinator(mirror) != coordinator) {
                throw new Refused(
                        Errors.FENCED_LEADER_EPOCH.code(),
                        "node " + coordinator + " is no longer the mirror's coordinator");
            }
            change.accept(writes.batch());
            return null;
        });
    }

    /** Reads a shard that this broker leads, after all earlier writes. */
    <T> CompletionStage<T> readHere(int shard, Function<StateTable, T> read) {
        return afterEarlierWrites(shard, held -> read.apply(held.shown));
    }

    <T> CompletionStage<T> writeHere(int shard, Function<StateTable.Batch, T> write) {
        return shards.get(shard).submit(writes -> write.apply(writes.batch()));
    }

    /** Decides on the shard's loop, so that it cannot delete what was written for a newer image. */
    private void forgetObsolete(Shard<Writes, Held> shard) {
        shard.submit(writes -> {
                    ClusterImage image = cluster.image();
                    StateTable table = shard.contents().shown;
                    Stream.of(
                                    table.states(),
                                    table.synced(),
                                    table.cuts(),
                                    table.lags(),
                                    table.lagClocks(),
                                    table.failoverRows())
                            .<StoreKey>flatMap(records -> records.keySet().stream())
                            .filter(key -> !StoredKeys.isCurrent(image, key))
                            .takeWhile(key -> writes.bytes() < GroupCommit.BATCH_BYTES_MAX)
                            .forEach(writes.batch()::forget);
                    table.positions().forEach((key, position) -> {
                        if (writes.bytes() < GroupCommit.BATCH_BYTES_MAX
                                && !StoredKeys.isCurrent(image, key, position)) {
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
