package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange.Failure;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogDirectory.NewLog;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.PartitionLog;
import io.kagami.log.RemoteLog;
import io.kagami.log.SalvageFile;
import io.kagami.log.StorageFault;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The partitions of this broker as the cluster image wants them. {@link #follow} is called for every change of the image, on one thread,
 * and returns when every log that the image names exists durably and every mode and epoch is set: so a topic that Metadata shows can be
 * written to, and one that is mirrored cannot.
 */
public final class PartitionTable implements Partitions {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionTable.class);

    private record Key(Uuid topicId, int partition) {}

    /** What follows from a topic's overrides. Most topics have the same ones, and share these objects. */
    private record Settings(TopicRules rules, LogOptions log) {}

    private final LogDirectory directory;
    private final LogRemoval removal;
    private final PartitionLoops loops;
    private final BiFunction<String, Map<String, String>, LogOptions> logOptions;
    private final Supplier<Map<String, String>> topicDefaults;
    private final LocalNode node;
    private final SpaceGate space;
    private final CleaningGate cleaning = new CleaningGate();
    private final RemovalHolds holds;
    private final LogUpkeep upkeep;
    private final LogReopening reopening;
    private final Map<LogName, LocalPartition> byName = new ConcurrentHashMap<>();
    private final Map<Key, LocalPartition> byId = new ConcurrentHashMap<>();
    /** By overrides, during one {@link #follow}. */
    private final Map<Map<String, String>, Settings> settings = new HashMap<>();

    private volatile ClusterImage image = ClusterState.EMPTY;
    private volatile Runnable onTruncated = () -> {};
    private volatile Supplier<ClusterImage> applied = () -> ClusterState.EMPTY;
    private volatile Optional<EvictedCopies> copies = Optional.empty();
    private volatile Optional<Consumer<LogRefill>> refills = Optional.empty();
    private boolean first = true;
    private boolean closed;

    /**
     * @param logOptions from the name of a topic and its overrides; like the defaults asked anew when settings of brokers have changed
     * @param topicDefaults this broker's defaults of topic keys
     */
    public PartitionTable(
            LogDirectory directory,
            PartitionLoops loops,
            BiFunction<String, Map<String, String>, LogOptions> logOptions,
            Supplier<Map<String, String>> topicDefaults,
            LocalNode node) {
        this.node = node;
        this.space = new SpaceGate(node);
        this.directory = directory;
        this.removal = new LogRemoval(directory);
        this.loops = loops;
        this.logOptions = logOptions;
        this.topicDefaults = topicDefaults;
        this.holds = new RemovalHolds(this::image, cleaning);
        this.upkeep = new LogUpkeep(byName, holds);
        this.reopening = new LogReopening(byName, this::image, directory, removal, logOptions, node, reopened -> {
            copies.ifPresent(all -> all.attach(reopened.id(), reopened.log()));
            place(reopened);
        });
    }

    @Override
    public Optional<Partition> get(String topic, int partition) {
        return ifLeader(byName.get(new LogName(topic, partition)));
    }

    private static Optional<Partition> ifLeader(Partition replica) {
        return replica == null || replica.tenure() == Partition.NOT_LEADER ? Optional.empty() : Optional.of(replica);
    }

    public List<BackupSource> backupSources() {
        return byName.values().stream()
                .<BackupSource>map(LocalPartition::backup)
                .toList();
    }

    public List<Replica> replicas() {
        return List.copyOf(byName.values());
    }

    @Override
    public Optional<Partition> replica(String topic, int partition) {
        return Optional.ofNullable(byName.get(new LogName(topic, partition)));
    }

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public Optional<SalvageFile> salvage(Partition partition, long from, long to) {
        return directory.salvage(new LogName(partition.topic(), partition.partition()), from, to);
    }

    @Override
    public SalvageFile keep(Partition partition, long from, long to, String suffix, ByteBuffer bytes) {
        return directory.keep(new LogName(partition.topic(), partition.partition()), from, to, suffix, bytes);
    }

    @Override
    public Optional<Partition> get(Uuid topicId, int partition) {
        return ifLeader(byId.get(new Key(topicId, partition)));
    }

    @Override
    public Collection<Partition> all() {
        return List.copyOf(byName.values());
    }

    /** The partitions that this broker cannot lead before it has read the bucket. */
    public List<NodeFinding> findings() {
        return byName.values().stream()
                .flatMap(each -> each.awaitedBucket().stream()
                        .map(reason -> new NodeFinding(
                                Severity.ERROR,
                                FindingKind.REPLICAS.name(),
                                each.topic(),
                                each.partition(),
                                StatusCode.LEADER_AWAITS_BUCKET.of("reason", reason))))
                .toList();
    }

    /** Names a partition of an internal topic that this broker cannot lead before it has read the bucket, with the reason. */
    public Optional<String> internalAwaitingBucket() {
        return byName.values().stream()
                .filter(each -> OwnTopics.holdsState(each.topic())
                        && each.mode() != Partition.Mode.OFFLINE
                        && each.role().isWithheld())
                .findAny()
                .map(each -> each + each.awaitedBucket().map(": "::concat).orElse(""));
    }

    /** Fetches that wait, over all partitions. */
    public int waiting() {
        int sum = 0;
        for (LocalPartition each : byName.values()) {
            sum += each.waiting();
        }
        return sum;
    }

    /** The listener of the cluster; blocks its thread while logs are created. */
    public synchronized void follow(ClusterImage before, ClusterImage after) {
        if (closed) {
            return;
        }
        image = after;
        boolean starting = first;
        if (first) {
            first = false;
            removal.removeUnassigned(after, hosted(after));
        }
        List<TopicChange> changes = TopicChange.between(before, after);
        List<CompletableFuture<Void>> work = new ArrayList<>();

        Map<LogName, LocalPartition> gone = new HashMap<>();
        for (TopicChange change : changes) {
            if (change.before() != null) {
                collectRemoved(change, gone);
            }
        }
        if (!gone.isEmpty()) {
            gone.forEach((name, partition) -> {
                copies.ifPresent(all -> all.onRemoved(partition.id()));
                byName.remove(name);
                byId.remove(new Key(partition.topicId(), partition.partition()));
            });
            removal.delete(List.copyOf(gone.values()), after);
        }
        List<TopicImage> changed = changes.stream()
                .map(TopicChange::after)
                .filter(Objects::nonNull)
                .toList();
        createTogether(changed, starting);
        Map<LogName, LocalPartition> made = new ConcurrentHashMap<>();
        boolean sameDefaults = before.brokerConfigs().equals(after.brokerConfigs())
                && before.brokers().sameRegistrations(after.brokers());
        for (TopicImage topic : sameDefaults ? changed : after.topics().values()) {
            TopicImage old = before.topics().get(topic.name());
            boolean same = old != null && old.id().equals(topic.id());
            if (!same
                    || !old.equals(topic)
                    || !before.brokerConfigs().equals(after.brokerConfigs())
                    || !before.policy(old).equals(after.policy(topic))) {
                adapt(topic, same ? old : null, before, after, starting, made, work);
            }
        }
        await(work);
        // A single node has no ISR to leave; LogReopening.begin raises its leader epochs instead.
        if (starting && !after.brokers().singleNode()) {
            made.forEach((name, partition) ->
                    partition.role().damaged(directory.stoppedCleanly(name) ? null : Failure.RECOVERED));
        }
        made.forEach((name, partition) -> {
            byId.put(new Key(partition.topicId(), partition.partition()), partition);
            byName.put(name, partition);
        });
        settings.clear();
    }

    private Set<LogName> hosted(ClusterImage image) {
        Set<LogName> names = new HashSet<>();
        for (TopicImage topic : image.topics().values()) {
            for (int i = 0; i < topic.partitions(); i++) {
                if (topic.partition(i).hostedBy(node.id())) {
                    names.add(new LogName(topic.name(), i));
                }
            }
        }
        return names;
    }

    /** Logs of new topics share what creating costs, and no partition loop waits for the disk. What fails here is tried again alone. */
    private void createTogether(List<TopicImage> changed, boolean starting) {
        if (starting && directory.incomplete().isPresent()) {
            return;
        }
        List<NewLog> wanted = new ArrayList<>();
        for (TopicImage topic : changed) {
            for (int i = 0; i < topic.partitions(); i++) {
                LogName name = new LogName(topic.name(), i);
                if (topic.partition(i).hostedBy(node.id())
                        && !byName.containsKey(name)
                        && directory.get(name).isEmpty()) {
                    wanted.add(new NewLog(
                            name,
                            Uuids.toJava(topic.id()),
                            settingsOf(topic).log(),
                            originOf(topic).map(LocalPartition::logName)));
                }
            }
        }
        if (!wanted.isEmpty()) {
            directory.createAll(wanted);
        }
    }

    /** This node's replica of the partition from which a kept range comes. */
    private Optional<LocalPartition> originOf(TopicImage topic) {
        return KeptLogs.rangeOf(topic)
                .map(range -> byId.get(
                        new Key(range.origin().topicId(), range.origin().partition())));
    }

    /** A truncation or an election raises the origin's leader epoch, after which its replicas may have other batches at these offsets. */
    private void seed(LocalPartition created, TopicImage topic, ClusterImage image) {
        KeptLogs.Seed seed = KeptLogs.seedOf(topic).orElse(null);
        originOf(topic)
                .filter(origin -> seed != null
                        && origin.readable()
                        && image.partition(origin.id())
                                .filter(now -> now.leaderEpoch() == seed.leaderEpoch() && now.settled(node.id()))
                                .isPresent())
                .ifPresent(origin -> new KeptSeeding(
                                created,
                                origin,
                                KeptLogs.rangeOf(topic).orElseThrow().logFromOffset(),
                                seed)
                        .begin());
    }

    private Settings settingsOf(TopicImage topic) {
        // The internal topics have defaults of their own.
        return OwnTopics.holdsState(topic.name())
                ? parseSettings(topic)
                : settings.computeIfAbsent(topic.configs(), overrides -> parseSettings(topic));
    }

    private Settings parseSettings(TopicImage topic) {
        return new Settings(
                TopicRules.of(topic.configs(), topicDefaults.get()), logOptions.apply(topic.name(), topic.configs()));
    }

    /** Finds the replicas of a topic that was deleted, or that were reassigned to other brokers. */
    private void collectRemoved(TopicChange change, Map<LogName, LocalPartition> gone) {
        TopicImage old = change.before();
        for (int i = 0; i < old.partitions(); i++) {
            LogName name = new LogName(old.name(), i);
            if ((change.deletes() || !change.after().partition(i).hostedBy(node.id())) && byName.containsKey(name)) {
                gone.put(name, byName.get(name));
            }
        }
    }

    /**
     * Follows no further change, and waits for the one that is being followed; the partitions stay. To be called before the loops end: what
     * the metadata takes up later is followed at the next start.
     */
    public synchronized void close() {
        closed = true;
        byName.values().forEach(each -> each.role().stopWaiting());
    }

    /** Creates what is missing and tells what exists. {@code old} is null when the topic (this incarnation of it) is new here. */
    private void adapt(
            TopicImage topic,
            TopicImage old,
            ClusterImage before,
            ClusterImage after,
            boolean starting,
            Map<LogName, LocalPartition> made,
            List<CompletableFuture<Void>> work) {
        Settings parsed = settingsOf(topic);
        TopicRules rules = parsed.rules();
        ReplicationPolicy policy = after.policy(topic);
        boolean reconfigured = old == null
                || !old.configs().equals(topic.configs())
                || !before.brokerConfigs().equals(after.brokerConfigs());
        for (int i = 0; i < topic.partitions(); i++) {
            int number = i;
            PartitionImage assignment = topic.partition(number);
            if (!assignment.hostedBy(node.id())) {
                continue;
            }
            int minIsr = policy.minIsr(assignment);

            LocalPartition existing = byName.get(new LogName(topic.name(), number));
            if (existing == null) {
                PartitionQueue loop =
                        new PartitionQueue(loops.assign(directory.rootOf(new LogName(topic.name(), number))));
                work.add(loop.submit(() -> {
                    LocalPartition created = open(topic, number, loop, parsed, starting);
                    copies.ifPresent(all -> all.follow(created.id(), created.log(), assignment));
                    if (!starting) {
                        seed(created, topic, after);
                    }
                    created.follow(topic, minIsr, rules);
                    place(created);
                    made.put(new LogName(topic.name(), number), created);
                }));
                continue;
            }
            // a change of many topics says nothing new to most partitions
            if (!assignment.equals(existing.role().image())
                    || minIsr != existing.role().minIsr()
                    || reconfigured
                    || topic.role().desired() != old.role().desired()
                    || topic.role().isHandingOver() != old.role().isHandingOver()
                    || !Objects.equals(topic.mirror(), old.mirror())) {
                work.add(onLoop(existing, () -> {
                    copies.ifPresent(all -> all.follow(existing.id(), existing.log(), assignment));
                    existing.follow(topic, minIsr, rules);
                    if (reconfigured) {
                        existing.upkeep(log -> log.reconfigure(parsed.log()));
                    }
                }));
            }
        }
    }

    /**
     * On the loop of the new partition.
     *
     * @param starting whether the log may have been made by an earlier broker
     */
    private LocalPartition open(TopicImage topic, int number, PartitionQueue loop, Settings parsed, boolean starting) {
        TopicRules rules = parsed.rules();
        LogName name = new LogName(topic.name(), number);
        PartitionLog log = null;
        try {
            UUID id = Uuids.toJava(topic.id());
            LogOptions options = parsed.log();
            Optional<PartitionLog> found = directory.get(name);
            if (found.isPresent() && found.get().offline()) {
                // what it holds could not be read, not even whose it is: an operator's case, an earlier line says why
                return partition(topic, number, loop, found.get(), rules);
            }
            Optional<String> incomplete = directory.incomplete();
            if (found.isEmpty() && starting && incomplete.isPresent()) {
                LOG.error("{} is offline: its log may be in a directory that is: {}", name, incomplete.get());
                return partition(topic, number, loop, null, rules);
            }
            if (found.isPresent() && !found.get().topicId().equals(id)) {
                removal.setAside(name, found.get().topicId());
                found = Optional.empty();
            }
            log = found.isPresent() ? found.get() : directory.create(name, id, options);
            log.reconfigure(options);
        } catch (StorageFault e) {
            LOG.error("{} is offline: its log cannot be opened: {}", name, e.getMessage(), e);
            log = null;
        }
        return partition(topic, number, loop, log, rules);
    }

    private LocalPartition partition(
            TopicImage topic, int number, PartitionQueue loop, PartitionLog log, TopicRules rules) {
        return new LocalPartition(
                topic.name(),
                topic.id(),
                number,
                loop,
                log,
                LocalPartition.modeOf(topic.partition(number)),
                topic.mirror(),
                topic.partition(number).leaderEpoch(),
                rules,
                node,
                space,
                holds,
                this,
                () -> onTruncated.run());
    }

    /** The listener is called, on any thread, when a replica's {@link Replica#truncatedIndex} has changed. */
    public void onTruncated(Runnable listener) {
        onTruncated = listener;
    }

    /** Must precede the first {@link #follow}. */
    public void readEvictedFrom(BiFunction<PartitionId, Supplier<BucketHead>, RemoteLog> bucket) {
        copies = Optional.of(new EvictedCopies(node.id(), this::image, bucket));
    }

    /** Must precede the first {@link #follow}. */
    public void refillWith(Consumer<LogRefill> downloads) {
        refills = Optional.of(downloads);
    }

    @Override
    public Optional<Consumer<LogRefill>> refills() {
        return refills;
    }

    @Override
    public RemoteLog remoteLog(PartitionId partition, BucketHead head) {
        return copies.map(all -> all.of(partition, head)).orElseGet(() -> Partitions.super.remoteLog(partition, head));
    }

    /** Sets the source of the newest metadata, which {@link #follow} may not have reached. */
    public void watch(Supplier<ClusterImage> newest) {
        applied = newest;
    }

    @Override
    public boolean isFenced() {
        Brokers brokers = applied.get().brokers();
        return !brokers.singleNode() && !brokers.isActive(node.id());
    }

    public LogUpkeep upkeep() {
        return upkeep;
    }

    public LogReopening reopening() {
        return reopening;
    }

    private static CompletableFuture<Void> onLoop(LocalPartition partition, Runnable task) {
        return partition.owner().submit(task);
    }

    private static void await(List<CompletableFuture<Void>> work) {
        CompletableFuture.allOf(work.toArray(new CompletableFuture<?>[0])).join();
    }

    /** Keeps the partition on a loop of the directory that has its log. */
    private void place(LocalPartition partition) {
        loops.place(partition.owner(), directory.rootOf(partition.logName()));
    }

    /** A partition whose log is to go to another data directory; empty when there is none. Any thread. */
    public Optional<Movable> movable(LogName name) {
        return Optional.ofNullable(byName.get(name))
                .map(each -> new Movable(each.mode() != Mode.OFFLINE, each.owner(), log -> {
                    copies.ifPresent(all -> all.attach(each.id(), log));
                    each.moved(log);
                    place(each);
                }));
    }

    @Override
    public FullDisks fullDisks() {
        return space.disks();
    }

    /** Any thread. */
    public void fullDisks(FullDisks now) {
        space.update(now);
    }

    public UploadGate uploadGate() {
        return space.uploads();
    }

    /** Whether the partition's mirror waits until a disk of the cluster has evicted offloaded segments. Any thread. */
    public boolean awaitsUpload(PartitionId id) {
        LocalPartition local = byId.get(new Key(id.topicId(), id.partition()));
        return space.uploads().delays(id, local == null ? null : local.log());
    }

    public CleaningGate cleaning() {
        return cleaning;
    }

    /** Takes the holds of a mirror's cut, and wakes the consumers that may have waited for them. */
    public void hold(String mirror, Map<Uuid, List<CutHold>> byTopic) {
        List<LocalPartition> limited = byName.values().stream()
                .filter(partition -> partition.waiting() > 0 && partition.committedReadLimit() != Partition.NO_LIMIT)
                .toList();
        cleaning.hold(mirror, byTopic);
        limited.forEach(LocalPartition::wakeConsumers);
    }
}
