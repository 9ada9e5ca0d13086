package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecord.BrokerConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.ClusterIdSet;
import io.kagami.broker.core.cluster.ClusterRecord.DesiredSet;
import io.kagami.broker.core.cluster.ClusterRecord.GroupConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochsRaised;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorCreated;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorDeleted;
import io.kagami.broker.core.cluster.ClusterRecord.ProducerIdsAllocated;
import io.kagami.broker.core.cluster.ClusterRecord.ProducerIdsRaised;
import io.kagami.broker.core.cluster.ClusterRecord.SourceId;
import io.kagami.broker.core.cluster.ClusterRecord.SourceIdsLearned;
import io.kagami.broker.core.cluster.ClusterRecord.SourcePinned;
import io.kagami.broker.core.cluster.ClusterRecord.SubscriptionChanged;
import io.kagami.broker.core.cluster.ClusterRecord.TopicAdopted;
import io.kagami.broker.core.cluster.ClusterRecord.TopicConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.ClusterRecord.TopicDeleted;
import io.kagami.broker.core.cluster.ClusterRecord.TopicGrown;
import io.kagami.broker.core.cluster.ClusterRecordCodec;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.broker.core.cluster.Refusal;
import io.kagami.broker.core.cluster.ReplicationChange;
import io.kagami.broker.core.cluster.SecurityState;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.raft.FileRaftStore;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.RaftLoop;
import io.kagami.raft.StoreFault;
import io.kagami.raft.Transport;
import io.kagami.raft.core.RaftConfig;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The cluster's metadata in a Raft group of one. The rules judge a change when it is applied, so the order in the log decides races. */
public final class RaftCluster implements Cluster {
    private static final Logger LOG = LoggerFactory.getLogger(RaftCluster.class);
    private static final Pattern CLUSTER_ID = Pattern.compile("[a-zA-Z0-9_-]{1,64}");
    private static final int EXIT_CODE_AFTER_FAILURE = 1;

    private final int nodeId;
    /** Distinguishes proposals of this start from those of earlier ones that are replayed. */
    private final long session;

    private final AtomicLong lastNumber = new AtomicLong();
    private final Map<Long, Pending<?>> pending = new ConcurrentHashMap<>();
    /** Of proposals whose outcome is open: they aren't in the metadata yet, and need files as well. */
    private final AtomicLong partitionsOnTheirWay = new AtomicLong();

    private final ClusterMachine machine = new ClusterMachine(this::onApplied);
    private volatile RaftLoop raft;

    /** One who waits for the outcome of a proposal, and how the answer is read from the states before and after. */
    private record Pending<T>(CompletableFuture<T> outcome, BiFunction<ClusterState, ClusterState, T> answer) {
        void complete(ClusterState before, ClusterState.Applied applied) {
            if (applied.refusal().isPresent()) {
                Refusal refusal = applied.refusal().get();
                outcome.completeExceptionally(new Refused(refusal.errorCode(), refusal.message()));
            } else {
                outcome.complete(answer.apply(before, applied.state()));
            }
        }
    }

    private RaftCluster(int nodeId, long session) {
        this.nodeId = nodeId;
        this.session = session;
    }

    /** As the other, ending the process when the metadata log fails. */
    public static RaftCluster start(Path directory, int nodeId, String clusterIdOrNull, InstantSource clock) {
        return start(directory, nodeId, clusterIdOrNull, clock, failure -> Runtime.getRuntime()
                .halt(EXIT_CODE_AFTER_FAILURE));
    }

    /**
     * Replays the metadata log and returns when it takes changes; blocks meanwhile.
     *
     * @param directory used by the metadata alone; created when missing, locked against a second process
     * @param clusterIdOrNull must equal the stored one; null takes that, or a new one at the first start
     * @param fatal called on the raft loop when the metadata log has failed: the process should end, its replay is the remedy
     * @throws StoreFault when the directory cannot be used, naming the file and what to do
     */
    public static RaftCluster start(
            Path directory, int nodeId, String clusterIdOrNull, InstantSource clock, Consumer<Throwable> fatal) {
        if (clusterIdOrNull != null && !CLUSTER_ID.matcher(clusterIdOrNull).matches()) {
            throw new StoreFault("Invalid cluster.id '" + clusterIdOrNull + "': it must match " + CLUSTER_ID + ".");
        }
        FileRaftStore store = FileRaftStore.open(directory);
        String inFile;
        try {
            inFile = IdentityFile.readClusterId(directory, nodeId);
            requireSameCluster(directory, inFile, clusterIdOrNull, "meta.properties");
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
        RaftCluster cluster =
                new RaftCluster(nodeId, clock.millis() << 20 ^ Uuid.randomUuid().hashCode());
        cluster.raft = RaftLoop.start(RaftConfig.single(nodeId), store, Transport.none(), cluster.machine, fatal);
        try {
            cluster.settleClusterId(directory, inFile, clusterIdOrNull);
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void settleClusterId(Path directory, String inFile, String configured) {
        String inLog = machine.state().clusterId();
        if (inLog == null) {
            if (inFile != null) {
                throw new StoreFault(
                        directory + " has a meta.properties of cluster " + inFile
                                + " but its metadata log is empty. Restore the log from a backup, or empty the directory to create a new cluster.");
            }
            String chosen = configured != null ? configured : Uuid.randomUuid().toString();
            propose(new ClusterIdSet(chosen)).toCompletableFuture().join();
            LOG.atInfo().addKeyValue("clusterId", chosen).log("Initialized a new cluster");
        } else {
            requireSameCluster(directory, inLog, configured, "the metadata log");
            requireSameCluster(directory, inLog, inFile, "the metadata log");
        }
        if (inFile == null) {
            IdentityFile.write(directory, nodeId, machine.state().clusterId());
        }
    }

    private static void requireSameCluster(Path directory, String known, String other, String where) {
        if (known != null && other != null && !known.equals(other)) {
            throw new StoreFault(directory + " belongs to the cluster " + known + " (" + where + "), not to " + other
                    + ". Correct cluster.id or metadata.log.dir.");
        }
    }

    @Override
    public int metadataEpoch() {
        return Math.toIntExact(raft.term());
    }

    @Override
    public ClusterImage image() {
        return machine.state();
    }

    @Override
    public int nodeId() {
        return nodeId;
    }

    /** Blocks as {@link #listen} does. */
    @Override
    public void prepare(BiConsumer<ClusterImage, ClusterImage> first) {
        register(() -> machine.prepare(first));
    }

    /** Blocks until the listener has seen the current image, unless called on the raft loop, where it sees it soon. */
    @Override
    public void listen(BiConsumer<ClusterImage, ClusterImage> listener) {
        register(() -> machine.listen(listener));
    }

    private void register(Runnable registration) {
        CompletableFuture<Long> registered = raft.onLoop(registration);
        if (!Thread.currentThread().getName().equals(RaftLoop.THREAD_NAME)) {
            try {
                registered.join();
            } catch (CompletionException e) {
                throw new IllegalStateException("cannot register a metadata listener", Causes.of(e));
            }
        }
    }

    @Override
    public CompletionStage<ClusterImage> createTopic(
            String name,
            Uuid id,
            List<Integer> leaderEpochs,
            Map<String, String> configs,
            String mirror,
            Uuid sourceTopicId) {
        Uuid chosen = id.equals(Uuid.ZERO_UUID) ? Uuid.randomUuid() : id;
        return proposePartitions(
                name,
                leaderEpochs.size(),
                Placement.automatic(1),
                replicas -> new TopicCreated(name, chosen, leaderEpochs, configs, mirror, sourceTopicId, replicas));
    }

    @Override
    public CompletionStage<ClusterImage> createTopic(
            String name, int partitions, Map<String, String> configs, Placement placement) {
        List<Integer> epochs = Collections.nCopies(partitions, 0);
        return proposePartitions(
                name,
                partitions,
                placement,
                replicas -> new TopicCreated(name, Uuid.randomUuid(), epochs, configs, null, Uuid.ZERO_UUID, replicas));
    }

    @Override
    public CompletionStage<ClusterImage> createInternalTopic(
            String name, int partitions, Map<String, String> configs, int replicationFactor) {
        int possible = Math.max(1, image().brokers().all().size());
        return createTopic(name, partitions, configs, Placement.automatic(Math.min(replicationFactor, possible)));
    }

    @Override
    public CompletionStage<ClusterImage> changeReplication(ReplicationChange change) {
        return propose(change);
    }

    @Override
    public CompletionStage<ClusterImage> barrier() {
        return raiseLeaderEpochs(List.of());
    }

    @Override
    public CompletionStage<ClusterImage> deleteTopic(Uuid id) {
        return propose(new TopicDeleted(id));
    }

    @Override
    public CompletionStage<ClusterImage> growTopic(Uuid id, List<Integer> addedLeaderEpochs, boolean byMirror) {
        return growTopic(id, addedLeaderEpochs, byMirror, Placement.automatic(1));
    }

    @Override
    public CompletionStage<ClusterImage> growTopic(Uuid id, int added, Placement placement) {
        return growTopic(id, Collections.nCopies(added, 0), false, placement);
    }

    private CompletionStage<ClusterImage> growTopic(
            Uuid id, List<Integer> epochs, boolean byMirror, Placement placement) {
        Optional<TopicImage> topic = machine.state().topic(id);
        int first = topic.map(TopicImage::partitions).orElse(0);
        return proposePartitions(
                topic.map(TopicImage::name).orElse(""),
                epochs.size(),
                placement,
                replicas -> new TopicGrown(id, first, epochs, byMirror, replicas));
    }

    /** For a moment one that has just been made may count twice, but none is left out. */
    private CompletionStage<ClusterImage> proposePartitions(
            String topic, int added, Placement placement, Function<List<List<Integer>>, ClusterRecord> record) {
        ClusterState image = machine.state();
        long share = PartitionRoom.share(image, nodeId, added, placement);
        long onTheirWay = partitionsOnTheirWay.addAndGet(share);
        return placement
                .check(image.brokers())
                .or(() -> PartitionRoom.forAll(image, nodeId, topic, onTheirWay))
                .<CompletionStage<ClusterImage>>map(
                        refusal -> CompletableFuture.failedFuture(new Refused(refusal.errorCode(), refusal.message())))
                .orElseGet(() -> propose(record.apply(placement.choose(
                        image.brokers(), added, ThreadLocalRandom.current().nextInt()))))
                .whenComplete((result, failure) -> partitionsOnTheirWay.addAndGet(-share));
    }

    @Override
    public CompletionStage<ClusterImage> alterTopicConfigs(Uuid id, Map<String, String> changes) {
        return propose(new TopicConfigChanged(id, new HashMap<>(changes)));
    }

    @Override
    public CompletionStage<ClusterImage> raiseLeaderEpoch(Uuid id, int partition, int epoch) {
        return propose(new LeaderEpochRaised(id, partition, epoch));
    }

    @Override
    public CompletionStage<ClusterImage> raiseLeaderEpochs(List<LeaderEpochRaised> raises) {
        return propose(new LeaderEpochsRaised(List.copyOf(raises)));
    }

    @Override
    public CompletionStage<ClusterImage> createMirror(String name, Map<String, String> configs) {
        return propose(new MirrorCreated(name, configs));
    }

    @Override
    public CompletionStage<ClusterImage> alterMirrorConfigs(String mirror, Map<String, String> changes) {
        return propose(new MirrorConfigChanged(mirror, new HashMap<>(changes)));
    }

    @Override
    public CompletionStage<ClusterImage> alterBrokerConfigs(String broker, Map<String, String> changes) {
        return propose(new BrokerConfigChanged(broker, new HashMap<>(changes)));
    }

    @Override
    public CompletionStage<ClusterImage> alterGroupConfigs(String group, Map<String, String> changes) {
        return propose(new GroupConfigChanged(group, new HashMap<>(changes)));
    }

    @Override
    public CompletionStage<ClusterImage> alterSubscription(String name, Map<String, String> changes) {
        return propose(new SubscriptionChanged(name, new HashMap<>(changes)));
    }

    @Override
    public CompletionStage<ClusterImage> pinSource(String mirror, String sourceClusterId) {
        return propose(new SourcePinned(mirror, sourceClusterId));
    }

    @Override
    public CompletionStage<ClusterImage> learnSourceIds(String mirror, List<SourceId> ids) {
        return propose(new SourceIdsLearned(mirror, List.copyOf(ids)));
    }

    @Override
    public CompletionStage<ClusterImage> deleteMirror(String name) {
        return propose(new MirrorDeleted(name));
    }

    @Override
    public CompletionStage<ClusterImage> adoptTopic(Uuid id, String mirror, Uuid sourceTopicId, Set<Permit> permits) {
        return propose(new TopicAdopted(id, mirror, sourceTopicId, Set.copyOf(permits)));
    }

    @Override
    public CompletionStage<ClusterImage> setDesired(
            String mirror, Collection<String> topics, Desired desired, Set<Permit> permits) {
        return propose(new DesiredSet(mirror, List.copyOf(topics), desired, Set.copyOf(permits)));
    }

    @Override
    public CompletionStage<ClusterImage> raiseProducerIds(long nextProducerId) {
        return propose(new ProducerIdsRaised(nextProducerId));
    }

    @Override
    public CompletionStage<Long> allocateProducerIds(int count) {
        return propose(new ProducerIdsAllocated(count), (before, after) -> before.nextProducerId());
    }

    @Override
    public CompletionStage<SecurityState> alterSecurity(ClusterRecord.SecurityChange change) {
        return propose(change, (before, after) -> before.security());
    }

    /** Proposes a change that was decided elsewhere, such as a step of an adoption. */
    public CompletionStage<ClusterImage> change(ClusterRecord record) {
        return propose(record);
    }

    @Override
    public void close() {
        raft.close();
    }

    private CompletionStage<ClusterImage> propose(ClusterRecord record) {
        return propose(record, (before, after) -> after);
    }

    private <T> CompletionStage<T> propose(ClusterRecord record, BiFunction<ClusterState, ClusterState, T> answer) {
        byte[] bytes = ClusterRecordCodec.encode(record);
        long number = lastNumber.incrementAndGet();
        CompletableFuture<T> outcome = new CompletableFuture<>();
        pending.put(number, new Pending<>(outcome, answer));
        ByteBuffer entry = ByteBuffer.allocate(ClusterMachine.PROPOSAL_BYTES + bytes.length);
        entry.putLong(session).putLong(number).put(bytes);
        raft.propose(entry.array()).whenComplete((index, failure) -> {
            if (failure != null && pending.remove(number) != null) {
                outcome.completeExceptionally(refusedBecause(failure));
            }
        });
        return outcome;
    }

    private void onApplied(long fromSession, long number, ClusterState before, ClusterState.Applied applied) {
        Pending<?> waiting = fromSession == session ? pending.remove(number) : null;
        if (waiting != null) {
            waiting.complete(before, applied);
        }
    }

    private static Refused refusedBecause(Throwable failure) {
        if (failure instanceof ProposalFailed proposal) {
            Errors error =
                    switch (proposal.reason()) {
                        case NOT_LEADER -> Errors.NOT_CONTROLLER;
                        case OVERLOADED -> Errors.THROTTLING_QUOTA_EXCEEDED;
                        case TOO_LARGE -> Errors.INVALID_REQUEST;
                        case OUTCOME_UNKNOWN -> Errors.REQUEST_TIMED_OUT;
                    };
            return new Refused(error.code(), proposal.getMessage());
        }
        return new Refused(Errors.UNKNOWN_SERVER_ERROR.code(), String.valueOf(failure));
    }
}
