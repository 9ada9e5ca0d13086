package io.kagami.broker.metadata;

import io.kagami.broker.metadata.IdentityFile.Identity;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterRecord.ProducerIdsAllocated;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.SecurityChange;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochsRaised;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.metadata.core.TopicRecord.TopicGrown;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.node.HeapPlan;
import io.kagami.log.clean.Pace;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileCheck;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.platform.Platform;
import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.RolledBack;
import io.kagami.raft.StoreFault;
import io.kagami.raft.runtime.RaftLoop;
import io.kagami.raft.store.FileRaftStore;
import io.kagami.raft.store.QuorumRecovery;
import io.kagami.raft.store.RaftStore;
import io.kagami.raft.store.StoreDamaged;
import io.kagami.raft.store.Superseded;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The cluster's metadata in a Raft group. Any node proposes. The rules judge a change when it is applied, so the order in the log decides races. */
public final class RaftCluster implements Cluster {
    private static final Logger LOG = LoggerFactory.getLogger(RaftCluster.class);

    private static final Pattern CLUSTER_ID = Pattern.compile("[a-zA-Z0-9_-]{1,64}");
    private static final int EXIT_CODE_AFTER_FAILURE = 1;
    /** A start can meet damage, a rollback and a recovery. */
    private static final int START_ATTEMPTS_MAX = 4;

    private final Path directory;
    private final int nodeId;
    private final Uuid directoryId;
    private final QuorumLink link;
    private final Proposals proposals;
    private final MetadataLoop loop;
    private final ClusterMachine machine;
    private final Consumer<Throwable> fatal;
    private final PartitionRoom room;
    private final SettingsRoom settings;

    private volatile RaftLoop raft;
    private volatile boolean failed;
    /** Completes with null when the start is over, or with the rollback or the recovery that has ended it. */
    private final CompletableFuture<StoreFault> startOutcome = new CompletableFuture<>();

    private RaftCluster(
            Path directory,
            int nodeId,
            Uuid directoryId,
            QuorumLink link,
            long session,
            Consumer<Throwable> fatal,
            int heapUnits) {
        this.directory = directory;
        this.nodeId = nodeId;
        this.directoryId = directoryId;
        this.link = link;
        this.fatal = fatal;
        this.proposals = new Proposals(session);
        this.loop = new MetadataLoop(this::fail);
        this.machine = new ClusterMachine(proposals, loop);
        this.room = new PartitionRoom(machine::state, nodeId, heapUnits);
        this.settings = new SettingsRoom(machine::state, heapUnits);
    }

    /** As the other, ending the process when the metadata log fails. */
    public static RaftCluster start(Path directory, int nodeId, String clusterIdOrNull, InstantSource clock) {
        return start(
                directory,
                nodeId,
                clusterIdOrNull,
                clock,
                failure -> Runtime.getRuntime().halt(EXIT_CODE_AFTER_FAILURE));
    }

    /** Opens the metadata of a stopped node, which must be the only voter. */
    public static RaftCluster start(
            Path directory, int nodeId, String clusterIdOrNull, InstantSource clock, Consumer<Throwable> fatal) {
        return start(directory, nodeId, clusterIdOrNull, clock, fatal, QuorumLink.OFFLINE);
    }

    /**
     * Returns when the image has caught up with the metadata log; blocks meanwhile, also while the quorum is missing.
     *
     * @param directory used by the metadata alone; created when missing, locked against a second process
     * @param clusterIdOrNull must equal the stored one; null takes that, or a new one at the first start
     * @param fatal called when the metadata log has failed: the process should end, its replay is the remedy
     * @throws StoreFault when the directory cannot be used, naming the file and what to do
     */
    public static RaftCluster start(
            Path directory,
            int nodeId,
            String clusterIdOrNull,
            InstantSource clock,
            Consumer<Throwable> fatal,
            QuorumLink link) {
        return start(
                directory,
                nodeId,
                clusterIdOrNull,
                clock,
                fatal,
                link,
                new DiskWatch(List.of(), Platform::nanoTime),
                HeapPlan.ofThisProcess(HeapPlan.AUTOMATIC, HeapPlan.AUTOMATIC).heapUnits());
    }

    /** As above. The watch sees each access to the metadata log. */
    public static RaftCluster start(
            Path directory,
            int nodeId,
            String clusterIdOrNull,
            InstantSource clock,
            Consumer<Throwable> fatal,
            QuorumLink link,
            DiskWatch watch,
            int heapUnits) {
        if (clusterIdOrNull != null && !CLUSTER_ID.matcher(clusterIdOrNull).matches()) {
            throw new StoreFault("Invalid cluster.id '" + clusterIdOrNull + "': it must match " + CLUSTER_ID + ".");
        }
        for (int attempt = 1; ; attempt++) {
            try {
                return open(directory, nodeId, clusterIdOrNull, clock, fatal, link, watch, heapUnits);
            } catch (StoreDamaged | IdentityFile.Corrupt e) {
                if (attempt == START_ATTEMPTS_MAX || link.equals(QuorumLink.OFFLINE) || !repair(directory)) {
                    throw e;
                }
                LOG.warn(
                        "The metadata directory has been repaired. Check the disk. The damage was: {}",
                        e instanceof StoreDamaged store ? store.damage() : "meta.properties is corrupt");
            } catch (RolledBack | Superseded e) {
                // After a rollback, the store already holds a new identity, which has nothing to forget.
                if (attempt == START_ATTEMPTS_MAX) {
                    throw e;
                } else if (e instanceof Superseded superseded) {
                    rejoin(directory, nodeId, superseded);
                }
            }
        }
    }

    private static boolean repair(Path directory) {
        try (FileRaftStore store = FileRaftStore.open(directory)) {
            return store.repairForStart(Uuids.toJava(Platform.current().randomUuid()));
        }
    }

    /**
     * A node moves into a recovered quorum if it was named as a survivor, or if it has never learned its cluster id and so has no data. A node
     * that learns of the recovery after its start ends, and decides this at its next one.
     */
    private static void rejoin(Path directory, int nodeId, Superseded superseded) {
        Identity identity = IdentityFile.read(directory, nodeId);
        if (!superseded.survivor() && (identity.clusterId() != null || identity.equals(Identity.UNKNOWN))) {
            throw superseded;
        }
        try (FileRaftStore store = FileRaftStore.open(directory)) {
            new QuorumRecovery(store).rejoin(superseded);
        }
        LOG.warn("The cluster was recovered on another node. This node joins the new quorum as an observer");
    }

    private static RaftCluster open(
            Path directory,
            int nodeId,
            String clusterIdOrNull,
            InstantSource clock,
            Consumer<Throwable> fatal,
            QuorumLink link,
            DiskWatch watch,
            int heapUnits) {
        FileRaftStore store = FileRaftStore.open(directory);
        Identity identity;
        try {
            identity = identify(directory, nodeId, clusterIdOrNull);
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
        RaftCluster cluster = new RaftCluster(
                directory,
                nodeId,
                identity.directoryId(),
                link,
                clock.millis() << 20 ^ Platform.current().randomUuid().getLeastSignificantBits(),
                fatal,
                heapUnits);
        try {
            cluster.join(WatchedStore.of(store, directory, watch), identity, clusterIdOrNull);
            if (!cluster.startOutcome.complete(null)) {
                throw cluster.startOutcome.join();
            }
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            StoreFault outcome = cluster.startOutcome.getNow(null);
            throw outcome != null ? outcome : e;
        }
    }

    /** The directory id is durable before the Raft group can learn it. A node that has lost its Raft store has forgotten its votes, and gets a new one. */
    private static Identity identify(Path directory, int nodeId, String configured) {
        Identity stored = IdentityFile.read(directory, nodeId);
        ClusterJoin.requireSameCluster(directory, stored.clusterId(), configured, "meta.properties");
        boolean unused = stored.directoryId() != null && stored.clusterId() == null;
        Optional<Node> storeOwner = FileRaftStore.owner(directory);
        storeOwner.ifPresent(owner -> IdentityFile.requireOwner(directory, Integer.toString(owner.id()), nodeId));
        Uuid directoryId = storeOwner
                .map(owner -> Uuids.toKafka(owner.directoryId()))
                .orElseGet(
                        () -> unused ? stored.directoryId() : Platform.current().randomUuid());
        Identity completed = new Identity(directoryId, stored.clusterId());
        // Beside a store, a file without a cluster id would pass for that of a node without data.
        if (!completed.equals(stored) && (storeOwner.isEmpty() || !stored.equals(Identity.UNKNOWN))) {
            IdentityFile.write(directory, nodeId, completed);
        }
        return completed;
    }

    private void join(RaftStore store, Identity identity, String configured) {
        String expected = configured != null ? configured : identity.clusterId();
        RaftConfig config = link.config(nodeId, Uuids.toJava(directoryId)).withClusterId(configured);
        boolean logLost = identity.clusterId() != null && !FileRaftStore.belongsToGroup(directory);
        raft = RaftLoop.start(
                logLost && config.founders().size() > 1 ? config.withoutFounding() : config,
                store,
                link,
                machine,
                this::fail,
                new RaftLoop.Host(
                        Platform.current().newMainLoop(RaftLoop.THREAD_NAME),
                        Platform.current().newLoop(RaftLoop.KEEP_ALIVE_THREAD_NAME),
                        Platform.current()::monotonicNanos,
                        Platform.current().newRandom()));
        link.connect(expected, raft::receive);
        loop.await(() -> {});
        String clusterId = new ClusterJoin(this, link).settleClusterId(directory, identity.clusterId(), configured);
        link.connect(clusterId, raft::receive);
        if (identity.clusterId() == null) {
            IdentityFile.write(directory, nodeId, new Identity(directoryId, clusterId));
        }
    }

    private void fail(Throwable failure) {
        failed = true;
        proposals.abandon(failure);
        boolean repeatsStart = failure instanceof RolledBack || failure instanceof Superseded;
        if (!(repeatsStart && startOutcome.complete((StoreFault) failure))) {
            fatal.accept(failure);
        }
    }

    boolean failed() {
        return failed;
    }

    /** Verifies the Raft store and {@code meta.properties}, and repairs them from memory. Blocks. */
    public void scrub(FileCheck check, Pace pace) throws Pace.Stopped {
        IdentityFile.scrub(directory, nodeId, new Identity(directoryId, image().clusterId()), check);
        new MetadataScrub(directory, raft).run(check, pace);
    }

    public Uuid directoryId() {
        return directoryId;
    }

    /**
     * Registers this node, fenced, and returns its broker epoch once the image has it and has no node of a release before the previous one. Blocks.
     *
     * @param patienceMs how long to wait for the session of another process with the same node id to end
     * @throws StoreFault if the cluster refuses the node
     */
    public long register(Registration node, long cleanEpoch, long patienceMs) {
        return new ClusterJoin(this, link).register(node, cleanEpoch, patienceMs);
    }

    /** The newest applied image. It is ahead of {@link #image} while the partitions are catching up with it. */
    public ClusterImage applied() {
        return machine.latest();
    }

    @Override
    public Quorum quorum() {
        return raft.quorum();
    }

    @Override
    public CompletionStage<Void> addVoter(int id, Uuid voterDirectoryId) {
        return translated(raft.addVoter(id, Uuids.toJava(voterDirectoryId)));
    }

    @Override
    public CompletionStage<Void> removeVoter(int id, Uuid voterDirectoryId) {
        return translated(raft.removeVoter(id, Uuids.toJava(voterDirectoryId)));
    }

    /** Hands the leadership of the quorum to another voter, if this node has it. */
    public CompletionStage<Void> resign() {
        return translated(raft.resign());
    }

    /** See {@link RaftLoop#abandonLeader}. */
    public void abandonLeader(int id) {
        raft.abandonLeader(id);
    }

    private static CompletionStage<Void> translated(CompletionStage<Void> outcome) {
        return outcome.exceptionallyCompose(
                failure -> CompletableFuture.failedFuture(Proposals.refusedBecause(failure)));
    }

    @Override
    public ClusterImage image() {
        return machine.state();
    }

    @Override
    public int heapUnits() {
        return room.heapUnits();
    }

    @Override
    public PartitionRoom.Forecast forecastRoom() {
        return room.forecast();
    }

    @Override
    public int nodeId() {
        return nodeId;
    }

    /** Blocks as {@link #listen} does. */
    @Override
    public void prepare(BiConsumer<ClusterImage, ClusterImage> first) {
        loop.await(() -> machine.prepare(first));
    }

    /** Blocks until the listener has seen the current image. */
    @Override
    public void listen(BiConsumer<ClusterImage, ClusterImage> listener) {
        loop.await(() -> machine.listen(listener));
    }

    @Override
    public CompletionStage<ClusterImage> createTopic(
            String name,
            Uuid id,
            List<Integer> leaderEpochs,
            Map<String, String> configs,
            String mirror,
            Uuid sourceTopicId,
            Placement placement) {
        Uuid chosen = id.equals(Uuid.ZERO_UUID) ? Platform.current().randomUuid() : id;
        return proposePartitions(
                leaderEpochs.size(),
                placement,
                replicas -> new TopicCreated(name, chosen, leaderEpochs, configs, mirror, sourceTopicId, replicas));
    }

    @Override
    public CompletionStage<ClusterImage> createTopic(
            String name, int partitions, Map<String, String> configs, Placement placement) {
        List<Integer> epochs = Collections.nCopies(partitions, 0);
        return proposePartitions(
                partitions,
                placement,
                replicas -> new TopicCreated(
                        name, Platform.current().randomUuid(), epochs, configs, null, Uuid.ZERO_UUID, replicas));
    }

    /** Internal topics wait for all voters, so they tell a new cluster from one that has unregistered a voter. */
    @Override
    public boolean awaitsFounders() {
        return hasUnregisteredVoter() && image().topics().keySet().stream().noneMatch(OwnTopics::holdsState);
    }

    private boolean hasUnregisteredVoter() {
        return !image().brokers().nodes().isEmpty()
                && quorum().voters().stream()
                        .anyMatch(voter ->
                                image().brokers().node(voter.node().id()).isEmpty());
    }

    @Override
    public CompletionStage<ClusterImage> createInternalTopic(
            String name, int partitions, Map<String, String> configs, int replicationFactor) {
        if (hasUnregisteredVoter()) {
            return CompletableFuture.failedFuture(new Refused(
                    Errors.COORDINATOR_NOT_AVAILABLE.code(), "Not all voters of the new cluster have registered yet."));
        }
        int possible = Math.max(1, image().brokers().all().size());
        return createTopic(name, partitions, configs, Placement.automatic(Math.min(replicationFactor, possible)));
    }

    @Override
    public CompletionStage<ClusterImage> barrier() {
        return propose(new LeaderEpochsRaised(List.of()));
    }

    @Override
    public CompletionStage<Void> published(long index) {
        return machine.published(index);
    }

    @Override
    public CompletionStage<ClusterImage> growTopic(Uuid id, List<Integer> addedLeaderEpochs, boolean byMirror) {
        int replicas = image().topic(id)
                .map(topic -> topic.partition(0).target().size())
                .orElse(1);
        return growTopic(id, addedLeaderEpochs, byMirror, Placement.automatic(Math.max(1, replicas)));
    }

    @Override
    public CompletionStage<ClusterImage> growTopic(Uuid id, int added, Placement placement) {
        return growTopic(id, Collections.nCopies(added, 0), false, placement);
    }

    private CompletionStage<ClusterImage> growTopic(
            Uuid id, List<Integer> epochs, boolean byMirror, Placement placement) {
        int first = machine.state().topic(id).map(TopicImage::partitions).orElse(0);
        return proposePartitions(
                epochs.size(), placement, replicas -> new TopicGrown(id, first, epochs, byMirror, replicas));
    }

    private CompletionStage<ClusterImage> proposePartitions(
            int added, Placement placement, Function<List<List<Integer>>, ClusterRecord> record) {
        ClusterState image = machine.state();
        Optional<Refusal> unplaced = placement.check(image.brokers());
        if (unplaced.isPresent()) {
            return refused(unplaced.get());
        }
        List<List<Integer>> replicas = placement.choose(
                image.brokers(), added, Platform.current().newRandom().nextInt());
        return propose(record.apply(replicas));
    }

    private static CompletionStage<ClusterImage> refused(Refusal refusal) {
        return CompletableFuture.failedFuture(new Refused(refusal.errorCode(), refusal.message()));
    }

    @Override
    public CompletionStage<Long> allocateProducerIds(int count) {
        return propose(new ProducerIdsAllocated(count), (before, after) -> before.nextProducerId());
    }

    @Override
    public CompletionStage<SecurityState> alterSecurity(SecurityChange change) {
        return propose(change, (before, after) -> before.security());
    }

    @Override
    public void close() {
        try (loop) {
            // The former release of a node that was refused may be unable to read a new snapshot.
            if (startOutcome.isDone()
                    && !failed
                    && applied().brokers().tooOldFor(Registration.VERSION).isEmpty()) {
                raft.closeWithSnapshot();
            } else if (raft != null) {
                raft.close();
            }
        }
    }

    @Override
    public CompletionStage<ClusterImage> propose(ClusterRecord record) {
        return propose(record, (before, after) -> after);
    }

    private <T> CompletionStage<T> propose(ClusterRecord record, BiFunction<ClusterState, ClusterState, T> answer) {
        // An offline tool imports existing state or restores a login, and its heap is not that of the node.
        return link.equals(QuorumLink.OFFLINE)
                ? proposals.propose(raft::propose, record, answer)
                : room.admit(
                        record, () -> settings.admit(record, () -> proposals.propose(raft::propose, record, answer)));
    }
}
