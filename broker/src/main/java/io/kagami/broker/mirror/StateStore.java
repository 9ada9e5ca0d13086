package io.kagami.broker.mirror;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.group.OffsetRetention;
import io.kagami.broker.core.mirror.FencedWrite;
import io.kagami.broker.core.mirror.StateTable;
import io.kagami.broker.core.mirror.StoreKey;
import io.kagami.broker.core.mirror.StoreRow;
import io.kagami.broker.core.mirror.StoredState;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorError;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Partition states, last positions, cuts and offsets seen at sources, in {@code __mirror_state}. States of topics that are gone, or belong to another mirror now, are
 * forgotten; positions of topics that are gone as well. Thread-safe; nothing blocks.
 */
final class StateStore implements MirrorJournal, SyncedOffsets, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StateStore.class);

    private final Cluster cluster;
    private final Partitions partitions;
    private final InternalTopic topic;
    private final InstantSource clock;
    private final Executor later;
    private final CompletableFuture<Void> loaded = new CompletableFuture<>();
    private final Set<String> sources = ConcurrentHashMap.newKeySet();
    /** Null unless the topic exists and this broker leads all its partitions. */
    private volatile Shards shards;
    /** The topic may be in the metadata a moment before it is open here. */
    private final CompletableFuture<Void> opened = new CompletableFuture<>();

    private volatile boolean closed;

    private record Shards(List<Partition> logs, List<Shard> list) {
        Shard of(StoreKey key) {
            return list.get(key.shard(list.size()));
        }
    }

    private record Shard(Held held, GroupCommit<Writes> commits) {}

    private static StateTable emptyTable() {
        return new StateTable(
                new ConcurrentHashMap<>(),
                new ConcurrentHashMap<>(),
                new ConcurrentHashMap<>(),
                new ConcurrentHashMap<>());
    }

    /** What one partition holds; another one takes its place when the log has to be read again. */
    private final class Held implements GroupCommit.Contents<Writes> {
        private volatile StateTable shown = emptyTable();
        private StateTable reading = shown;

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
        }

        @Override
        public Writes begin() {
            return new Writes(shown.begin());
        }
    }

    private record Writes(StateTable.Batch batch) implements GroupCommit.Batch {
        @Override
        public List<StoreRow> rows() {
            return batch.rows();
        }

        @Override
        public void apply(long baseOffset) {
            batch.apply();
        }
    }

    StateStore(Cluster cluster, Partitions partitions, InternalTopic topic, InstantSource clock, Executor later) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.topic = topic;
        this.clock = clock;
        this.later = later;
    }

    /** Partitions must follow the cluster already. */
    void start() {
        cluster.listen(this::onImage);
        if (shards == null) {
            loaded.complete(null); // nothing was ever stored, or it is on another broker
        }
    }

    /** On the raft loop. */
    private void onImage(ClusterImage before, ClusterImage after) {
        if (closed || before.topics() == after.topics()) {
            return;
        }
        TopicImage image = after.topics().get(topic.name());
        Shards known = shards;
        List<Partition> led = image == null ? List.of() : InternalTopic.ledHere(image, partitions);
        if (known != null && !known.logs().equals(led)) {
            shards = null;
            known.list().forEach(each -> each.commits().close());
        }
        if (led.isEmpty()) {
            loaded.complete(null);
        } else if (shards == null) {
            open(led);
        } else {
            forgetChanged(before, after);
        }
    }

    private void open(List<Partition> logs) {
        List<Shard> list = new ArrayList<>();
        for (Partition partition : logs) {
            Held held = new Held();
            list.add(new Shard(held, new GroupCommit<>(new PartitionRecords(partition, clock), held, later)));
        }
        Shards open = new Shards(logs, List.copyOf(list));
        shards = open;
        list.forEach(each -> each.commits().start());
        opened.complete(null);
        CompletableFuture.allOf(
                        list.stream().map(each -> each.commits().loaded()).toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    forgetStale();
                    loaded.complete(null);
                });
    }

    @Override
    public CompletionStage<Void> loaded() {
        return loaded;
    }

    /** Whether all that was stored is known. */
    boolean isLoaded() {
        return loaded.isDone();
    }

    /** Whether the stored state can be read on this broker, or none exists. A node of a larger cluster may have opened it only just now. */
    boolean readableHere() {
        Shards open = shards;
        return open == null
                ? topic.image().isEmpty()
                : open.list().stream().allMatch(each -> each.commits().loaded().isDone());
    }

    @Override
    public Map<MirrorPartition, PartitionState> states(String mirror) {
        Map<MirrorPartition, PartitionState> states = new HashMap<>();
        for (TopicImage each : cluster.image().topics().values()) {
            if (mirror.equals(each.mirror())) {
                for (int p = 0; p < each.partitions(); p++) {
                    MirrorPartition id = new MirrorPartition(mirror, each.name(), each.id(), p);
                    state(each, p).ifPresent(state -> states.put(id, state));
                }
            }
        }
        return states;
    }

    @Override
    public Optional<PartitionState> state(MirrorPartition partition) {
        return cluster.image()
                .topic(partition.topicId())
                .filter(image -> partition.mirror().equals(image.mirror()))
                .flatMap(image -> state(image, partition.partition()));
    }

    private Optional<PartitionState> state(TopicImage image, int partition) {
        return stored(image, partition).map(StoredState::state);
    }

    /** Of a topic that belongs to a mirror. */
    Optional<StoredState> stored(TopicImage image, int partition) {
        Shards open = shards;
        if (open == null) {
            return Optional.empty();
        }
        StoreKey.OfState key = new StoreKey.OfState(image.mirror(), image.id(), image.incarnation(), partition);
        return Optional.ofNullable(open.of(key).held().shown.states().get(key));
    }

    /** Null when none is known. */
    Phase phase(TopicImage image, int partition) {
        return image.mirror() == null
                ? null
                : state(image, partition).map(PartitionState::phase).orElse(null);
    }

    /**
     * Whether no mirror has anything to do with the topic any more: it is to be stopped, and is in all its partitions.
     *
     * @throws Refused while that is not known yet
     */
    boolean stopped(TopicImage image) {
        if (image.mirror() == null) {
            return true;
        }
        if (image.mirrored()) {
            return false;
        }
        if (!isLoaded()) {
            throw new Refused(
                    Errors.COORDINATOR_LOAD_IN_PROGRESS.code(),
                    "Mirror state is still loading from " + topic.name() + ": try again.");
        }
        for (int p = 0; p < image.partitions(); p++) {
            if (phase(image, p) != Phase.STOPPED) {
                return false; // without a state the stop has not come to it yet, and would close the log of a new run
            }
        }
        return true;
    }

    @Override
    public CompletionStage<PartitionState> propose(
            MirrorPartition partition, PartitionState next, int expectedStateEpoch) {
        return propose(partition, next, expectedStateEpoch, -1);
    }

    /** @param writerEpoch leader epoch that the writer knows itself to have; -1 = the one that there is */
    CompletionStage<PartitionState> propose(
            MirrorPartition partition, PartitionState next, int expectedStateEpoch, int writerEpoch) {
        TopicImage image = cluster.image().topic(partition.topicId()).orElse(null);
        if (image == null || partition.partition() < 0 || partition.partition() >= image.partitions()) {
            return refused(Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "There is no partition " + partition + ".");
        }
        if (!partition.mirror().equals(image.mirror())) {
            return refused(
                    MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code(),
                    "Topic '" + image.name() + "' does not belong to the mirror '" + partition.mirror() + "'.");
        }
        StoreKey.OfState key = new StoreKey.OfState(
                partition.mirror(), partition.topicId(), image.incarnation(), partition.partition());
        int leaderEpoch = writerEpoch < 0 ? image.leaderEpochs().get(partition.partition()) : writerEpoch;
        return write(key, writes -> writes.batch().propose(key, next, leaderEpoch, expectedStateEpoch));
    }

    /** Partitions that a stopped topic gets from a client: no mirror ever has to do with them. Completes when that is on disk. */
    CompletionStage<Void> stoppedFromTheBeginning(TopicImage image, int partitions) {
        List<CompletableFuture<?>> writes = new ArrayList<>();
        PartitionState stopped = new PartitionState(Phase.STOPPED, 0, null, 0, null);
        for (int p = image.partitions(); p < partitions; p++) {
            StoreKey.OfState key = new StoreKey.OfState(image.mirror(), image.id(), image.incarnation(), p);
            writes.add(write(key, writing -> {
                        writing.batch().replace(key, stopped);
                        return null;
                    })
                    .toCompletableFuture());
        }
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    }

    private static <T> CompletionStage<T> refused(short error, String message) {
        return CompletableFuture.failedFuture(new Refused(error, message));
    }

    @Override
    public Optional<LastPosition> lastPosition(String sourceClusterId, Uuid topicId, int partition) {
        Shards open = shards;
        if (open == null) {
            return Optional.empty();
        }
        StoreKey.OfPosition key = new StoreKey.OfPosition(sourceClusterId, topicId, partition);
        return Optional.ofNullable(open.of(key).held().shown.positions().get(key))
                .filter(position -> current(key, position));
    }

    @Override
    public CompletionStage<LastPosition> putLastPosition(
            String sourceClusterId, Uuid topicId, int partition, LastPosition position) {
        sources.add(sourceClusterId);
        StoreKey.OfPosition key = new StoreKey.OfPosition(sourceClusterId, topicId, partition);
        return write(key, writes -> writes.batch().put(key, position));
    }

    @Override
    public CompletionStage<Void> lowerPositions(Uuid topicId, int partition, long endOffset) {
        StoreKey.OfCuts cuts = cutsKey(topicId, partition);
        if (cuts == null) {
            return CompletableFuture.completedFuture(null);
        }
        // all that is kept of a partition is in the same shard
        return write(cuts, writes -> {
            writes.batch().cut(cuts, endOffset, clock.millis());
            for (String source : sources) {
                writes.batch().lower(new StoreKey.OfPosition(source, topicId, partition), endOffset);
            }
            return null;
        });
    }

    @Override
    public Cuts cuts(Uuid topicId, int partition) {
        Shards open = shards;
        StoreKey.OfCuts key = open == null ? null : cutsKey(topicId, partition);
        return key == null ? Cuts.NONE : open.of(key).held().shown.cuts().getOrDefault(key, Cuts.NONE);
    }

    /** Null when the topic is gone. */
    private StoreKey.OfCuts cutsKey(Uuid topicId, int partition) {
        return cluster.image()
                .topic(topicId)
                .map(image -> new StoreKey.OfCuts(topicId, image.incarnation(), partition))
                .orElse(null);
    }

    @Override
    public OptionalLong last(String mirror, Key key) {
        Shards open = shards;
        StoreKey.OfSynced stored = open == null ? null : synced(mirror, key);
        Long offset =
                stored == null ? null : open.of(stored).held().shown.synced().get(stored);
        return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
    }

    @Override
    public List<Key> groupKeys(String mirror) {
        Shards open = shards;
        return open == null
                ? List.of()
                : open.list().stream()
                        .flatMap(shard -> shard.held().shown.synced().keySet().stream())
                        .filter(key -> key.group() != null && key.mirror().equals(mirror) && current(key))
                        .map(key -> new Key(key.group(), key.topicId(), key.partition()))
                        .toList();
    }

    /** See {@link OffsetRetention}. The time of the stop is in the last mirrored position, which outlives the mirror. */
    long retentionStartMs(String group, String topicName, int partition) {
        TopicImage image = cluster.image().topics().get(topicName);
        if (image == null) {
            return OffsetRetention.NO_DELAY;
        }
        boolean mirrored = image.mirror() != null && (image.mirrored() || phase(image, partition) != Phase.STOPPED);
        if (!isLoaded()
                || (mirrored
                        && last(image.mirror(), new Key(group, image.id(), partition))
                                .isPresent())) {
            return OffsetRetention.NOT_STARTED;
        }
        return sources.stream()
                .flatMap(source -> lastPosition(source, image.id(), partition).stream())
                .mapToLong(LastPosition::stoppedAtMs)
                .max()
                .orElse(OffsetRetention.NO_DELAY);
    }

    /** Null when the topic is gone. */
    private StoreKey.OfSynced synced(String mirror, Key key) {
        return cluster.image()
                .topic(key.topicId())
                .map(image ->
                        new StoreKey.OfSynced(mirror, key.group(), key.topicId(), image.incarnation(), key.partition()))
                .orElse(null);
    }

    @Override
    public CompletionStage<Void> put(String mirror, Map<Key, Long> values) {
        List<CompletableFuture<?>> writes = new ArrayList<>();
        values.forEach((key, offset) -> {
            StoreKey.OfSynced stored = synced(mirror, key);
            if (stored != null) {
                writes.add(write(stored, batch -> {
                            batch.batch().put(stored, offset);
                            return null;
                        })
                        .toCompletableFuture());
            }
        });
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    }

    private <T> CompletionStage<T> write(StoreKey key, GroupCommit.Write<Writes, T> write) {
        if (closed) {
            return CompletableFuture.failedFuture(new IllegalStateException(topic.name() + " is closed"));
        }
        CompletionStage<T> written = shards != null
                ? submit(key, write)
                : topic.ensure().thenCompose(there -> opened).thenCompose(open -> submit(key, write));
        CompletableFuture<T> outcome = new CompletableFuture<>();
        written.whenComplete((value, failure) -> {
            if (failure == null) {
                outcome.complete(value);
            } else {
                Throwable cause = Causes.of(failure);
                outcome.completeExceptionally(
                        cause instanceof FencedWrite fenced
                                ? new Fenced(fenced.error().code(), fenced.getMessage())
                                : cause);
            }
        });
        return outcome;
    }

    private <T> CompletionStage<T> submit(StoreKey key, GroupCommit.Write<Writes, T> write) {
        Shards open = shards;
        return open == null
                ? refused(Errors.NOT_COORDINATOR.code(), "This broker does not lead " + topic.name() + ".")
                : open.of(key).commits().submit(write);
    }

    /** Empty while the state is on another broker. */
    private List<Shard> openShards() {
        Shards open = shards;
        return open == null ? List.of() : open.list();
    }

    private boolean current(StoreKey key) {
        TopicImage image = cluster.image().topic(key.topicId()).orElse(null);
        if (image == null || key.partition() >= image.partitions()) {
            return false;
        }
        if (key instanceof StoreKey.OfSynced of) {
            return of.incarnation() == image.incarnation() && of.mirror().equals(image.mirror());
        }
        if (key instanceof StoreKey.OfCuts of) {
            return of.incarnation() == image.incarnation();
        }
        return !(key instanceof StoreKey.OfState of)
                || (of.incarnation() == image.incarnation() && of.mirror().equals(image.mirror()));
    }

    /** A position that is older than the topic is of another one that had the same id. */
    private boolean current(StoreKey.OfPosition key, LastPosition position) {
        return current(key)
                && position.stopId()
                        >= cluster.image().topic(key.topicId()).orElseThrow().incarnation();
    }

    private void forgetChanged(ClusterImage before, ClusterImage after) {
        for (TopicImage was : before.topics().values()) {
            TopicImage now = after.topics().get(was.name());
            if (was.equals(now)) {
                continue;
            }
            boolean same = now != null && now.id().equals(was.id()) && now.incarnation() == was.incarnation();
            boolean sameMirror = same && (was.mirror() == null || was.mirror().equals(now.mirror()));
            if (!(same && sameMirror)) {
                forgetSynced(was.id());
            }
            for (int p = 0; p < was.partitions() && !(same && sameMirror); p++) {
                if (was.mirror() != null) {
                    forget(new StoreKey.OfState(was.mirror(), was.id(), was.incarnation(), p));
                }
                if (!same) {
                    forget(new StoreKey.OfCuts(was.id(), was.incarnation(), p));
                    for (String source : sources) {
                        forgetPosition(new StoreKey.OfPosition(source, was.id(), p));
                    }
                }
            }
        }
    }

    /** What a crash or a fault kept from being forgotten in its time. */
    private void forgetStale() {
        for (Shard shard : openShards()) {
            StateTable table = shard.held().shown;
            table.states().keySet().forEach(key -> {
                if (!current(key)) {
                    forget(key);
                }
            });
            table.synced().keySet().forEach(key -> {
                if (!current(key)) {
                    forget(key);
                }
            });
            table.cuts().keySet().forEach(key -> {
                if (!current(key)) {
                    forget(key);
                }
            });
            table.positions().forEach((key, position) -> {
                if (!current(key, position)) {
                    forgetPosition(key);
                }
            });
        }
    }

    private void forget(StoreKey key) {
        forget(key, () -> !current(key));
    }

    private void forgetSynced(Uuid topicId) {
        for (Shard shard : openShards()) {
            shard.held().shown.synced().keySet().stream()
                    .filter(key -> key.topicId().equals(topicId))
                    .forEach(key -> forget(key, () -> !current(key)));
        }
    }

    private void forgetPosition(StoreKey.OfPosition key) {
        forget(key, () -> {
            Shards open = shards;
            LastPosition position =
                    open == null ? null : open.of(key).held().shown.positions().get(key);
            return position != null && !current(key, position);
        });
    }

    private void forget(StoreKey key, BooleanSupplier stillDue) {
        submit(key, writes -> {
                    if (stillDue.getAsBoolean()) {
                        writes.batch().forget(key);
                    }
                    return null;
                })
                .whenComplete((done, failure) -> {
                    if (failure != null && !closed && shards != null) {
                        LOG.atWarn()
                                .addKeyValue("key", key)
                                .addKeyValue("reason", failure.toString())
                                .log("Failed to delete obsolete mirror state; retrying");
                        later.execute(() -> forget(key, stillDue));
                    }
                });
    }

    /** Before the partitions close. What is being written still ends. */
    @Override
    public void close() {
        closed = true;
        Shards open = shards;
        if (open != null) {
            open.list().forEach(each -> each.commits().close());
        }
    }
}
