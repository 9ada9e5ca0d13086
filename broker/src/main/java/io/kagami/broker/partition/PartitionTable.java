package io.kagami.broker.partition;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.broker.core.cluster.OwnTopics;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.ReplicationChange.Failure;
import io.kagami.broker.core.cluster.ReplicationPolicy;
import io.kagami.broker.core.cluster.TopicChange;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.cluster.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.Uuids;
import io.kagami.broker.core.replication.FullDisks;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogDirectory.NewLog;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.PartitionLog;
import io.kagami.log.SalvageFile;
import io.kagami.log.StorageFault;
import io.kagami.mirror.core.Phase;
import java.nio.ByteBuffer;
import java.nio.file.Path;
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
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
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
    /** An idle log is checked this many times within its {@code segment.ms}, because each check is a task on its loop. */
    private static final int ROLL_CHECKS = 100;

    /** While no log is offline, a large node spaces its scans so that they visit about this many replicas per call. */
    private static final int HEALTHY_REPLICAS_PER_RECONCILE = 1_000;

    private static final long ROLL_CHECK_MS_MAX = 300_000;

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
    private final AtomicBoolean auditing = new AtomicBoolean();
    private final Map<LogName, LocalPartition> byName = new ConcurrentHashMap<>();
    private final Map<Key, LocalPartition> byId = new ConcurrentHashMap<>();
    /** By overrides, during one {@link #follow}. */
    private final Map<Map<String, String>, Settings> settings = new HashMap<>();

    private volatile ClusterImage image = ClusterState.EMPTY;
    private volatile Phases phases = (topic, partition) -> null;
    private volatile Epochs epochs = raises -> CompletableFuture.failedFuture(new IllegalStateException("not started"));
    private volatile Runnable onTruncated = () -> {};
    private boolean first = true;
    private boolean closed;
    private long rollCheckedMs;
    private int reconcilesToSkip;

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
    }

    @Override
    public Optional<Partition> get(String topic, int partition) {
        return ifLeader(byName.get(new LogName(topic, partition)));
    }

    private static Optional<Partition> ifLeader(Partition replica) {
        return replica == null || replica.tenure() == Partition.NOT_LEADER ? Optional.empty() : Optional.of(replica);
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
    public SalvageFile keep(Partition partition, long from, long to, ByteBuffer bytes) {
        return directory.keep(new LogName(partition.topic(), partition.partition()), from, to, bytes);
    }

    @Override
    public Optional<Partition> get(Uuid topicId, int partition) {
        return ifLeader(byId.get(new Key(topicId, partition)));
    }

    @Override
    public Collection<Partition> all() {
        return List.copyOf(byName.values());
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
                byName.remove(name);
                byId.remove(new Key(partition.topicId(), partition.partition()));
            });
            removal.delete(List.copyOf(gone.values()));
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
        // A single node has no ISR to leave; begin() raises its leader epochs instead.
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
                            name, Uuids.toJava(topic.id()), settingsOf(topic).log()));
                }
            }
        }
        if (!wanted.isEmpty()) {
            directory.createAll(wanted);
        }
    }

    private Settings settingsOf(TopicImage topic) {
        // The internal topics have defaults of their own.
        return OwnTopics.contains(topic.name())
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
                setAside(
                        name,
                        "belongs to another topic id, "
                                + Uuids.toKafka(found.get().topicId()));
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
                () -> onTruncated.run());
    }

    /** The listener is called, on any thread, when a replica's {@link Replica#truncatedIndex} has changed. */
    public void onTruncated(Runnable listener) {
        onTruncated = listener;
    }

    /** Where the durable states of mirror partitions are seen; before this is called none is known. */
    public void phases(Phases known) {
        phases = known;
    }

    /** Durable states of mirror partitions. Any thread. */
    public interface Phases {
        /** Null when none is known. */
        Phase of(TopicImage topic, int partition);
    }

    /** Raises any number of leader epochs in the metadata. Any thread. */
    public interface Epochs {
        CompletionStage<?> raise(List<LeaderEpochRaised> raises);
    }

    /**
     * To be called once, before anybody reads or writes: partitions whose logs may have lost records get a new leader epoch, as in Apache Kafka after every
     * start. By it readers that had seen those records learn where the log went back (KIP-320), though it may be longer than before by then. What a mirror lost
     * comes again, and its readers wait for it.
     *
     * <p>With several nodes, the registration and its elections do this instead.
     *
     * @return ends when the metadata has the epochs, and they hold here
     */
    public CompletionStage<?> begin(Epochs raising) {
        epochs = raising;
        List<LeaderEpochRaised> raises = byName.entrySet().stream()
                .filter(each -> !directory.stoppedCleanly(each.getKey())
                        && !isMirrored(each.getValue())
                        && image.brokers().singleNode())
                .map(each -> nextEpoch(each.getValue()))
                .toList();
        return raises.isEmpty() ? CompletableFuture.completedFuture(null) : raising.raise(raises);
    }

    private boolean isMirrored(Partition partition) {
        return mirroredTopic(partition).isPresent();
    }

    private Optional<TopicImage> mirroredTopic(Partition partition) {
        ClusterImage now = image;
        return Optional.ofNullable(now == null ? null : now.topics().get(partition.topic()))
                .filter(TopicImage::mirrored);
    }

    private static LeaderEpochRaised nextEpoch(LocalPartition partition) {
        return new LeaderEpochRaised(partition.topicId(), partition.partition(), partition.leaderEpoch() + 1);
    }

    private void setAside(LogName name, String why) {
        LOG.warn("the log directory {} {}; it is renamed to *-stray and not used", name, why);
        directory.setAside(name);
    }

    private static CompletableFuture<Void> onLoop(LocalPartition partition, Runnable task) {
        return partition.owner().submit(task);
    }

    private static void await(List<CompletableFuture<Void>> work) {
        CompletableFuture.allOf(work.toArray(new CompletableFuture<?>[0])).join();
    }

    /**
     * Brings partitions and logs together again: one whose log failed while nobody used it goes offline, one whose log was opened anew comes
     * back, and one whose log is nowhere, now that all directories are there, gets an empty one. The last two have a new leader epoch first, see
     * {@link #begin}. From the housekeeping thread.
     */
    public void reconcile() {
        if (reconcilesToSkip > 0 && directory.states().stream().allMatch(state -> state.offline() == 0)) {
            reconcilesToSkip--;
            return;
        }
        reconcilesToSkip = byName.size() / HEALTHY_REPLICAS_PER_RECONCILE;
        boolean complete = directory.incomplete().isEmpty();
        Map<LocalPartition, Boolean> back = new HashMap<>();
        Map<LocalPartition, Boolean> unaudited = new HashMap<>();
        for (LocalPartition each : byName.values()) {
            if (each.mode() != Mode.OFFLINE && !each.log().offline()) {
                continue;
            }
            reconcilesToSkip = 0;
            PartitionLog found =
                    directory.get(new LogName(each.topic(), each.partition())).orElse(null);
            boolean offline = each.mode() == Mode.OFFLINE;
            boolean lost = found == null && offline && complete;
            boolean returns = lost || (found != null && offline && !found.offline());
            if (returns && !image.brokers().singleNode()) {
                // The cluster must know of the failure first, or it would trust records that recovery has removed.
                if (each.role().image().offline().contains(node.id())) {
                    unaudited.put(each, lost);
                }
            } else if (returns && !each.beginsAnew() && !isMirrored(each)) {
                back.put(each, lost);
            } else if (returns || each.outOfStep(found)) {
                bringTogetherSoon(each, lost);
            }
        }
        if (!unaudited.isEmpty() && auditing.compareAndSet(false, true)) {
            returnAfterAudit(unaudited);
        }
        if (!back.isEmpty()) {
            epochs.raise(back.keySet().stream().map(PartitionTable::nextEpoch).toList())
                    .whenComplete((image, failure) -> {
                        if (failure == null) {
                            back.forEach(this::bringTogetherSoon);
                        } else {
                            LOG.warn(
                                    "{} partitions stay offline until their leader epochs can be raised: {}",
                                    back.size(),
                                    failure.toString());
                        }
                    });
        }
    }

    /** A log may be missing or an older copy, which the metadata must have recorded before the replica goes online. */
    private void returnAfterAudit(Map<LocalPartition, Boolean> missingByReplica) {
        Set<PartitionId> missing = missingByReplica.keySet().stream()
                .filter(missingByReplica::get)
                .map(LocalPartition::id)
                .collect(Collectors.toSet());
        node.evidence().audit(missing).thenAccept(usable -> {
            missingByReplica.forEach((replica, lost) -> {
                Optional<Path> root = directory.rootOf(new LogName(replica.topic(), replica.partition()));
                if (root.map(usable::contains).orElse(lost)) {
                    bringTogetherSoon(replica, lost);
                }
            });
            auditing.set(false);
        });
    }

    private void bringTogetherSoon(LocalPartition partition, boolean lost) {
        try {
            partition.owner().execute(() -> bringTogether(partition, lost));
        } catch (RejectedExecutionException e) {
            LOG.debug("no look at {}: {}", partition, e.getMessage());
        }
    }

    private void bringTogether(LocalPartition partition, boolean lost) {
        LogName name = new LogName(partition.topic(), partition.partition());
        if (byName.get(name) != partition) {
            return;
        }
        TopicImage topic = image.topics().get(partition.topic());
        LogOptions options = logOptions.apply(name.topic(), topic == null ? Map.of() : topic.configs());
        PartitionLog found = directory.get(name).orElse(null);
        if (found == null && lost) {
            try {
                found = directory.create(name, Uuids.toJava(partition.topicId()), options);
                LOG.warn("{} begins anew: its log is in none of the data directories", partition);
            } catch (StorageFault e) {
                LOG.warn("{} stays offline: {}", partition, e.getMessage());
            }
        }
        if (found != null && !found.offline() && !found.topicId().equals(Uuids.toJava(partition.topicId()))) {
            try {
                setAside(name, "belongs to another topic id, " + Uuids.toKafka(found.topicId()));
            } catch (StorageFault e) {
                LOG.error("{} stays offline: {}", partition, e.getMessage());
            }
            return;
        }
        partition.fallIn(found, options);
        place(partition);
    }

    /** Keeps the partition on a loop of the directory that has its log. */
    private void place(LocalPartition partition) {
        loops.place(partition.owner(), directory.rootOf(new LogName(partition.topic(), partition.partition())));
    }

    /** Asks every loop to roll what is due; from the housekeeping thread. */
    public void rollDue(long nowMs) {
        for (LocalPartition each : byName.values()) {
            PartitionLog current = each.log();
            if (current != null && !current.offline()) {
                long periodMs = Math.max(
                        1, Math.min(ROLL_CHECK_MS_MAX, current.options().rollMs(0) / ROLL_CHECKS));
                if (nowMs / periodMs != rollCheckedMs / periodMs) {
                    onOwner(each, log -> log.rollIfDue(nowMs));
                }
            }
        }
        rollCheckedMs = nowMs;
    }

    /** Lets every partition forget producers that have been idle for too long. */
    public void expireProducers(long nowMs) {
        upkeep(log -> log.expireProducers(nowMs));
    }

    /** Lets every partition delete segments that are too old or too many. */
    public void retain(long nowMs) {
        cleaning.prune(image);
        for (LocalPartition each : byName.values()) {
            // A follower of a mirror partition only follows its leader's log start.
            if (each.tenure() != Partition.NOT_LEADER || each.mode() != Mode.MIRRORED) {
                onOwner(each, log -> each.retain(nowMs, cleanBound(each, log)));
            }
        }
    }

    /** Partitions whose logs can be compacted; which of them need it, they say themselves. */
    public List<Cleanable> cleanables() {
        List<Cleanable> all = new ArrayList<>();
        for (LocalPartition each : byName.values()) {
            PartitionLog log = each.log();
            if (log != null && log.options().compaction().enabled() && !log.offline() && each.mode() != Mode.OFFLINE) {
                all.add(new Cleanable(
                        each.toString(),
                        log,
                        () -> Math.min(cleanBound(each, log), pushedEnd(each)),
                        each.role()::removalBound,
                        each.owner(),
                        () -> onOwner(each, PartitionTable::requireOnline)));
            }
        }
        return all;
    }

    /** A partition whose log is to go to another data directory; empty when there is none. Any thread. */
    public Optional<Movable> movable(LogName name) {
        return Optional.ofNullable(byName.get(name))
                .map(each -> new Movable(each.mode() != Mode.OFFLINE, each.owner(), log -> {
                    each.moved(log);
                    place(each);
                }));
    }

    private static void requireOnline(PartitionLog log) {
        if (log.offline()) {
            throw new StorageFault("log " + log.name() + " failed while it was compacted", null);
        }
    }

    @Override
    public FullDisks fullDisks() {
        return space.disks();
    }

    /** Any thread. */
    public void fullDisks(FullDisks now) {
        space.update(now);
    }

    public CleaningGate cleaning() {
        return cleaning;
    }

    private long cleanBound(LocalPartition partition, PartitionLog log) {
        long bound = partition.cleanBound(partition.tenure() != Partition.NOT_LEADER && mirroring(partition));
        boolean suspended =
                mirroredTopic(partition).isPresent() && !cleaning.allows(partition.topicId(), log.options());
        return suspended ? Math.min(bound, log.view().startOffset()) : bound;
    }

    /** Compaction waits for a push, or the target could miss a tombstone. */
    private long pushedEnd(LocalPartition partition) {
        return image.topic(partition.topicId())
                .filter(topic -> topic.role().isPushed())
                .map(topic ->
                        topic.push().partitions().get(partition.partition()).confirmedOffset())
                .orElse(Long.MAX_VALUE);
    }

    /** Whether the durable state says that the partition is aligned with its source and follows it. */
    private boolean mirroring(LocalPartition partition) {
        return mirroredTopic(partition)
                .filter(topic -> phases.of(topic, partition.partition()) == Phase.MIRRORING)
                .isPresent();
    }

    private void upkeep(Consumer<PartitionLog> work) {
        for (LocalPartition each : byName.values()) {
            onOwner(each, work);
        }
    }

    private static void onOwner(LocalPartition each, Consumer<PartitionLog> work) {
        try {
            each.owner().execute(() -> each.upkeep(work));
        } catch (RejectedExecutionException e) {
            LOG.debug("no upkeep of {}: {}", each, e.getMessage());
        }
    }
}
