package io.kagami.sim.mirror;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.source.Source;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Follows the real logs of all ready nodes, and has each change checked. It runs at a short interval and around faults and commands, so it misses only
 * what is undone between two audits. The first violation ends the run.
 */
public final class Auditor {
    private static final long INTERVAL_MS = 20;
    private static final Set<String> STORES =
            Set.of(OwnTopics.MIRROR_STATE, OwnTopics.MIRROR_LEDGER, "__consumer_offsets");

    private final World world;
    private final Source source;
    /** By the name of their mirror. */
    private final Map<String, Source> prefixed = new HashMap<>();

    private final Stores stores = new Stores(this);
    private final OperationAudit operations = new OperationAudit(this);
    private final Claims claims;
    private final Map<List<?>, ReplicaLog> logs = new HashMap<>();
    private final Map<List<?>, PartitionAudit> partitions = new HashMap<>();
    private final Set<Invariant> waived = EnumSet.noneOf(Invariant.class);
    private final List<Runnable> checks = new ArrayList<>();
    private final List<Runnable> commits = new ArrayList<>();
    private ClusterImage image;
    /** A node's partitions get an image before the node publishes it. Null while no node is ready. */
    private ClusterImage newestOfPartitions;

    private int statesFollowed;

    private boolean auditing;
    private long inFlightMs = 1_500;

    /** One replica at the moment of an audit, with its node's own metadata. */
    record Sighting(
            Node node, TopicImage topic, Partition replica, ReplicaLog log, ReplicaLog.Change change, boolean leads) {}

    Auditor(World world, Source source) {
        this.world = world;
        this.source = source;
        this.claims = new Claims(this, source);
        world.onImage(this::notePermits);
        world.onImage(operations::onImage);
        tick();
    }

    /** A command's permits may be replaced by the next command's between two audits. */
    private void notePermits(ClusterImage published) {
        for (TopicImage topic : published.topics().values()) {
            for (int number = 0; number < topic.partitions() && topic.mirror() != null; number++) {
                partition(topic, number).notePermits(topic);
            }
        }
    }

    private void tick() {
        audit();
        world.scheduler().after(INTERVAL_MS, this::tick);
    }

    void addSource(String mirror, Source added) {
        prefixed.put(mirror, added);
    }

    /** Only for a scenario that breaks a promise's precondition on purpose, for example by rolling back a disk. */
    public void waive(Invariant invariant) {
        waived.add(invariant);
    }

    /** Waives the checks of one topic's logs only. */
    public void waive(String topic, Invariant invariant) {
        TopicImage found = image.topics().get(topic);
        for (int number = 0; number < found.partitions(); number++) {
            partition(found, number).waived.add(invariant);
        }
    }

    /** Sets how long an append may still land after the state or the metadata has changed. Pauses and hung disks prolong it. */
    public void allowInFlight(long ms) {
        inFlightMs = ms;
    }

    long inFlightMs() {
        return inFlightMs;
    }

    World world() {
        return world;
    }

    /** Adds a check to the end of every audit. It must not wait. */
    public void always(Runnable check) {
        checks.add(check);
    }

    public void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        if (!holds && !waived.contains(invariant)) {
            Violation violation = new Violation(invariant, otherwise.get(), null);
            // A future may swallow the exception.
            world.scheduler().fail(violation);
            throw violation;
        }
    }

    public Stores stores() {
        return stores;
    }

    public OperationAudit operations() {
        return operations;
    }

    public Claims claims() {
        return claims;
    }

    /** The newest image that any ready node has had. */
    public ClusterImage image() {
        return image;
    }

    /** Null if the node has never had that replica. */
    public ReplicaLog log(int node, TopicImage topic, int partition) {
        ReplicaLog log = logs.get(List.of(node, topic.id(), topic.incarnation(), partition));
        return log != null && log.loaded() ? log : null;
    }

    /** Whether the source has had this batch, or one that compaction can have turned into it. */
    public boolean isCopy(TopicImage topic, int partition, ReplicaLog.Stored batch) {
        return partition(topic, partition).origin(batch) != null;
    }

    /** The end of the last batch that consumers could read, if it is one of the source's; otherwise 0. */
    public long copiedEnd(TopicImage topic, int partition) {
        return partition(topic, partition).copiedEnd();
    }

    /** The batches that consumers could read, and that were not truncated since. */
    public List<ReplicaLog.Stored> visible(TopicImage topic, int partition) {
        return partition(topic, partition).visible();
    }

    PartitionAudit partition(TopicImage topic, int partition) {
        return partitions.computeIfAbsent(
                List.of(topic.id(), topic.incarnation(), partition),
                key -> new PartitionAudit(this, source, partition));
    }

    public void audit() {
        if (auditing) {
            return;
        }
        auditing = true;
        try {
            claims.recordEnds();
            image = Objects.requireNonNullElse(world.image(), image);
            List<Sighting> sightings = new ArrayList<>();
            List<Node> ready = world.nodes().stream().filter(Node::ready).toList();
            newestOfPartitions = ready.stream()
                    .flatMap(node -> Stream.of(node.partitions().image(), image, newestOfPartitions))
                    .filter(Objects::nonNull)
                    .max(Comparator.comparingLong(ClusterImage::index))
                    .orElse(null);
            statesFollowed = 0;
            ready.forEach(node -> look(node, sightings));
            sightings.sort(Comparator.comparing(sighting -> !sighting.leads()));
            sightings.forEach(sighting ->
                    partition(sighting.topic(), sighting.replica().partition()).check(sighting));
            commits.forEach(Runnable::run);
            commits.clear();
            checks.forEach(Runnable::run);
        } finally {
            auditing = false;
        }
    }

    /** A node is not audited while it shuts down, although it still leads. */
    private boolean isUnaudited(int nodeId) {
        return world.nodes().stream().anyMatch(node -> node.id() == nodeId && !node.ready());
    }

    private void look(Node node, List<Sighting> sightings) {
        PartitionTable table = node.partitions();
        for (TopicImage topic : table.image().topics().values()) {
            boolean store = STORES.contains(topic.name());
            boolean compacted =
                    topic.configs().getOrDefault("cleanup.policy", "").contains("compact");
            for (int number = 0;
                    number < topic.partitions() && (store || !topic.name().startsWith("__"));
                    number++) {
                Partition replica = table.replica(topic.name(), number).orElse(null);

                if (replica == null
                        || !replica.readable()
                        || !replica.topicId().equals(topic.id())
                        || topic.partition(number).offline().contains(node.id())) {
                    continue;
                }
                if (replica.view().localStartOffset() > replica.view().startOffset()
                        && !topic.partition(number).isr().contains(node.id())) {
                    // The bucket may have another history by now, which this replica neither has nor serves.
                    continue;
                }
                ReplicaLog log = logs.computeIfAbsent(
                        List.of(node.id(), topic.id(), topic.incarnation(), number), key -> new ReplicaLog());
                ReplicaLog.Change change = log.follow(replica.view(), world.evicted(node, replica), compacted);
                boolean leads = table.get(topic.name(), number).isPresent()
                        && topic.partition(number).leader() == node.id()
                        && isNewest(topic, number);
                if (!log.shows(replica.view())) {
                    continue;
                }
                if (!store) {
                    sightings.add(new Sighting(node, topic, replica, log, change, leads));
                } else if (leads) {
                    stores.follow(new TopicPartition(topic.name(), number), log);
                    statesFollowed += topic.name().equals(OwnTopics.MIRROR_STATE) ? 1 : 0;
                } else if (topic.name().equals(OwnTopics.MIRROR_LEDGER)
                        && isUnaudited(topic.partition(number).leader())) {
                    // The leader may have acknowledged entries since the last audit.
                    stores.catchUp(new TopicPartition(topic.name(), number), log);
                }
            }
        }
    }

    /** Whether a state log has no leader that could be read, so that {@link Stores} may lack the last records that it committed. */
    boolean statesOffline() {
        TopicImage states = newestOfPartitions.topics().get(OwnTopics.MIRROR_STATE);
        return states != null && statesFollowed < states.partitions();
    }

    /** False on a node that has not heard of the last election, or of the deletion of the topic. */
    private boolean isNewest(TopicImage topic, int number) {
        TopicImage newest = newestOfPartitions.topics().get(topic.name());
        return newest != null
                && newest.id().equals(topic.id())
                && newest.incarnation() == topic.incarnation()
                && (number >= newest.partitions()
                        || newest.partition(number).electedEpoch()
                                <= topic.partition(number).electedEpoch());
    }

    /** A receipt is judged when the logs have been read, and only while its stop is the topic's last command. */
    void received(Receipt receipt) {
        commits.add(() -> {
            TopicImage topic = image.topics().get(receipt.topic());
            if (topic == null || topic.desiredIndex() != receipt.stopId()) {
                return;
            }
            require(
                    !topic.stopping()
                            && receipt.partitions().stream()
                                    .map(Receipt.PartitionReceipt::partition)
                                    .toList()
                                    .equals(IntStream.range(0, topic.partitions())
                                            .boxed()
                                            .toList()),
                    Invariant.CLEAN_STOP,
                    () -> topic + " gets " + receipt);
            for (Receipt.PartitionReceipt row : receipt.partitions()) {
                LastPosition position = stores.position(topic.id(), row.partition());
                CopyBack restored = topic.partition(row.partition()).mirroring().copyBack();
                require(
                        position == null
                                || position.stopId() != receipt.stopId()
                                || (restored != null && restored.stopId() == receipt.stopId()
                                                ? restored.restoredOffset()
                                                : position.endOffset())
                                        == row.lastMirroredOffset(),
                        Invariant.CLEAN_STOP,
                        () -> topic.name() + " stopped at " + position + ", but its receipt has " + row);
            }
        });
    }

    /** The source's commits are recognized by their metadata. They are judged when the logs have been read. */
    void committed(GroupRecord.Offset offset, GroupRecord.Commit before) {
        commits.add(() -> {
            TopicImage topic = image.topics().get(offset.topic());
            if (topic != null
                    && offset.partition() < topic.partitions()
                    && offset.value().metadata().equals("of " + offset.groupId())) {
                Source origin = prefixed.getOrDefault(topic.mirror(), source);
                String name = topic.name().substring(origin.prefix.length());
                boolean changed = origin.groups.changed(offset.groupId(), new PartitionName(name, offset.partition()));
                partition(topic, offset.partition()).checkCommit(topic, offset, changed ? null : before);
            }
        });
    }
}
