package io.kagami.broker.cluster;

import io.kagami.broker.cluster.ReplicationAuditor.Occurrence;
import io.kagami.broker.core.cluster.BrokerImage;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecordCodec;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.Registration;
import io.kagami.broker.core.cluster.ReplicationChange.BrokerFenced;
import io.kagami.broker.core.cluster.ReplicationChange.BrokerRegistered;
import io.kagami.broker.core.cluster.ReplicationChange.DirectoriesStamped;
import io.kagami.broker.core.cluster.ReplicationChange.IsrChange;
import io.kagami.broker.core.cluster.ReplicationChange.IsrsChanged;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.replication.BrokerReports;
import io.kagami.broker.core.replication.BrokerSessions;
import io.kagami.broker.core.replication.DirectoryStamp;
import io.kagami.raft.FileRaftStore;
import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.Replica;
import io.kagami.raft.ReplicatedMachine;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/** One run of a simulated broker, from its start to its crash or shutdown. It drives MicroRaft and the real cores as the replication loop does. */
final class SimBroker {
    private static final long SESSION_MS = 6_000;
    private static final long HEARTBEAT_MS = 1_000;
    private static final long LAG_MAX_MS = 4_000;
    private static final RaftConfig.Limits LIMITS = new RaftConfig.Limits(1 << 16, 256, 1 << 16, 16, 1 << 16, 256);

    /** What outlives a run. */
    static final class Storage {
        final MemoryDisk metadata = new MemoryDisk();
        final Map<PartitionId, SimLog> logs = new LinkedHashMap<>();
        long cleanEpoch = -1;
        Optional<DirectoryStamp> stamp = Optional.empty();
        /** An earlier copy of the logs and their stamp; null if none was taken. */
        Storage backup;

        void replaceLogsBy(Storage other) {
            logs.clear();
            other.logs.forEach((id, log) -> logs.put(id, log.copy()));
            stamp = other.stamp;
        }
    }

    /** Shows the auditor each record when it is applied, which is before any replica can follow it. */
    private final class AuditedMachine implements ReplicatedMachine {
        @Override
        public void apply(long index, byte[] entry) {
            ClusterState before = machine.latest();
            machine.apply(index, entry);
            world.auditor.applied(
                    before,
                    () -> ClusterRecordCodec.decode(ByteBuffer.wrap(entry).position(ClusterMachine.PROPOSAL_BYTES)),
                    machine.latest());
        }

        @Override
        public void applied() {
            machine.applied();
        }

        @Override
        public byte[] snapshot() {
            return machine.snapshot();
        }

        @Override
        public void restore(long index, byte[] snapshot) {
            machine.restore(index, snapshot);
            world.auditor.note(Occurrence.SNAPSHOT_RESTORED);
        }
    }

    final int id;
    final Map<PartitionId, SimReplica> replicas = new LinkedHashMap<>();
    long epoch = -1;
    long pausedUntilMs;
    /** The metadata listeners wait for a disk until then. */
    long imageLagsUntilMs;

    private final SimCluster world;
    private final Storage storage;
    private final Deque<Runnable> unpublished = new ArrayDeque<>();
    private final Proposals proposals;
    private final ClusterMachine machine;
    private final Replica raft;
    private BrokerSessions sessions;
    private long sessionsTerm;
    private long heartbeatDueMs;
    private boolean reporting;
    private boolean changingIsrs;
    private boolean leaving;
    private boolean serving;

    SimBroker(SimCluster world, int id, Storage storage) {
        this.world = world;
        this.id = id;
        this.storage = storage;
        this.proposals = new Proposals(world.random.nextLong());
        this.machine = new ClusterMachine(proposals, unpublished::add, id % 2 == 0 ? 2 : ClusterMachine.WAITING_MAX);
        RaftConfig config = RaftConfig.founding(new Node(id, new UUID(1, id), Integer.toString(id)), SimCluster.VOTERS)
                .withLimits(LIMITS);
        this.raft = new Replica(
                config,
                new FileRaftStore(storage.metadata),
                (address, message) -> world.send(id, Integer.parseInt(address), peer -> peer.receive(message)),
                new AuditedMachine(),
                () -> world.nowMs,
                new Random(world.random.nextLong()));
    }

    void start() {
        machine.listen((before, after) -> world.auditor.check((ClusterState) after));
        raft.start();
        register();
    }

    private void register() {
        Registration node = new Registration(
                id, new Uuid(1, id), true, Map.of(), null, SimCluster.MIN_ISR, false, Registration.VERSION);
        propose(new BrokerRegistered(node, storage.cleanEpoch), image -> {
            if (image == null) {
                register();
                return;
            }
            epoch = image.brokers().epoch(id);
            audit(image);
        });
    }

    /** As {@code DirectoryAudit}: the losses are recorded first, then the directory is stamped, and then its logs are used. */
    private void audit(ClusterImage image) {
        boolean current =
                DirectoryStamp.isCurrent(storage.stamp, image.brokers().node(id).orElseThrow())
                        || world.planted == SimCluster.Fault.OLDER_COPY_COUNTS_AS_CURRENT;
        List<PartitionId> lost = SimCluster.PARTITIONS.stream()
                .filter(partition -> !current || !storage.logs.containsKey(partition))
                .toList();
        Runnable serve = () -> restamp(() -> {
            serving = true;
            machine.prepare((before, after) -> follow(after));
        });
        BrokerReports.losses(image, id, epoch, lost).stream()
                .findFirst()
                .ifPresentOrElse(losses -> commit(losses, serve), serve);
    }

    void restamp(Runnable then) {
        DirectoryStamp next = storage.stamp
                .orElseGet(() -> new DirectoryStamp(new Uuid(2, world.random.nextLong()), 0))
                .next(image().index());
        storage.stamp = Optional.of(next);
        commit(new DirectoriesStamped(id, epoch, Map.of(next.directoryId(), next.value())), then);
    }

    private void commit(ClusterRecord record, Runnable then) {
        proposeUnreliably(
                record,
                image -> later(
                        image == null ? SimCluster.TICK_MS : 0, image == null ? () -> commit(record, then) : then));
    }

    /** The consumer gets null if the record was refused or its outcome is unknown. */
    void propose(ClusterRecord record, Consumer<ClusterImage> then) {
        world.watch(proposals
                .propose(raft::propose, record, (before, after) -> after)
                .handle((image, failure) -> {
                    then.accept(image);
                    return null;
                }));
    }

    /** While faults are injected, some proposals time out at once, and of these some are still applied later. */
    void proposeUnreliably(ClusterRecord record, Consumer<ClusterImage> then) {
        if (!world.faulty || world.random.nextInt(8) != 0) {
            propose(record, then);
            return;
        }
        later(SimCluster.TICK_MS, () -> then.accept(null));
        if (world.random.nextBoolean()) {
            later(world.random.nextInt(1 << world.random.nextInt(14)), () -> propose(record, image -> {}));
        }
    }

    ClusterImage image() {
        return machine.state();
    }

    /** As {@code PartitionTable}: a log on disk does not say which incarnation of its topic it belongs to. */
    private void follow(ClusterImage image) {
        for (SimReplica replica : List.copyOf(replicas.values())) {
            if (image.topic(replica.id.topicId())
                    .filter(topic -> topic.incarnation() == replica.topic.incarnation())
                    .isEmpty()) {
                replicas.remove(replica.id);
                storage.logs.remove(replica.id);
            }
        }
        storage.logs.keySet().removeIf(partition -> image.retired().containsKey(partition.topicId()));
        for (TopicImage topic : image.topics().values()) {
            for (int i = 0; i < topic.partitions(); i++) {
                PartitionId partition = new PartitionId(topic.id(), i);
                if (topic.partition(i).replicas().contains(id)) {
                    replicas.computeIfAbsent(
                                    partition,
                                    key -> new SimReplica(
                                            world, this, key, storage.logs.computeIfAbsent(key, any -> new SimLog())))
                            .follow(topic, image.policy(topic).minIsr(topic.partition(i)));
                } else {
                    replicas.remove(partition);
                    storage.logs.remove(partition);
                }
            }
        }
    }

    private void receive(byte[] message) {
        raft.receive(message);
        runRaft();
    }

    private void runRaft() {
        raft.work();
        while (world.nowMs >= imageLagsUntilMs && !unpublished.isEmpty()) {
            unpublished.remove().run();
        }
    }

    void later(long delayMs, Runnable task) {
        world.deliver(delayMs, id, current -> {
            if (current == this) {
                task.run();
            }
        });
    }

    void tick() {
        if (epoch >= 0) {
            control(raft.quorum());
        }
        if (serving) {
            heartbeat(raft.quorum());
            report();
            changeIsrs();
            List.copyOf(replicas.values()).forEach(SimReplica::work);
        }
        runRaft();
        // Election timeouts differ by less than a tick, and would split every vote if they were rounded.
        long dueMs = raft.nextDeadlineMs() - world.nowMs;
        if (dueMs < SimCluster.TICK_MS) {
            later(Math.max(0, dueMs), this::runRaft);
        }
    }

    private void control(Quorum quorum) {
        if (!quorum.leading()) {
            sessions = null;
            return;
        }
        if (sessions == null || sessionsTerm != quorum.term()) {
            sessions = new BrokerSessions(SESSION_MS);
            sessionsTerm = quorum.term();
        }
        sessions.expire(machine.latest().brokers(), world.nowMs).forEach(fenced -> propose(fenced, image -> {}));
    }

    private void heartbeat(Quorum quorum) {
        if (world.nowMs >= heartbeatDueMs && quorum.leaderId() >= 0) {
            heartbeatDueMs = world.nowMs + HEARTBEAT_MS;
            world.send(id, quorum.leaderId(), controller -> {
                if (controller.sessions != null) {
                    controller.sessions.onHeartbeat(id, epoch, world.nowMs);
                }
            });
        }
    }

    private void report() {
        BrokerImage self = image().brokers().node(id).orElseThrow();
        if (reporting || leaving) {
            return;
        }
        BrokerReports.next(
                        image(),
                        self,
                        replicas.values().stream().map(SimReplica::describe).toList())
                .ifPresent(change -> {
                    reporting = true;
                    proposeUnreliably(change, image -> reporting = false);
                });
    }

    private Optional<IsrChange> shrinkForFullDisks(SimReplica replica) {
        return image().partition(replica.id)
                .filter(partition -> partition.ledBy(id))
                .flatMap(partition -> world.fullDisks(id)
                        .shrinkIsr(
                                image().brokers(),
                                replica.id,
                                partition,
                                SimCluster.MIN_ISR,
                                replica.state.apart(true)));
    }

    private void changeIsrs() {
        if (changingIsrs) {
            return;
        }
        Map<SimReplica, IsrChange> changes = new LinkedHashMap<>();
        replicas.values().stream().filter(replica -> !replica.offline).forEach(replica -> replica.state
                .isrChange(image().brokers(), world.nowMs, LAG_MAX_MS)
                .or(() -> shrinkForFullDisks(replica))
                .ifPresent(change -> changes.put(replica, change)));
        if (!changes.isEmpty()) {
            changingIsrs = true;
            propose(new IsrsChanged(id, epoch, List.copyOf(changes.values())), image -> {
                changingIsrs = false;
                if (image != null) {
                    // A replica that the change has reassigned away serves nobody.
                    changes.keySet().removeIf(replica -> replicas.get(replica.id) != replica);
                    changes.forEach((replica, change) -> {
                        replica.state.onIsrChangeDecided(change);
                        if (!change.members().containsKey(id)) {
                            world.auditor.note(Occurrence.LEADER_RESIGNED);
                        }
                        replica.audit();
                    });
                }
            });
        }
    }

    /** A controlled shutdown, which ends the run whatever the outcome. */
    void shutDown() {
        leaving = true;
        propose(new BrokerFenced(id, epoch), image -> {
            if (serving && replicas.values().stream().noneMatch(replica -> replica.offline)) {
                storage.cleanEpoch = epoch;
                storage.logs.values().forEach(SimLog::flushed);
            }
            later(0, () -> world.stop(id));
        });
    }
}
