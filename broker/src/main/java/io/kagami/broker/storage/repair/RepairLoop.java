package io.kagami.broker.storage.repair;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange.IsrChange;
import io.kagami.broker.metadata.core.ReplicationChange.IsrsChanged;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.RecordRemover;
import io.kagami.broker.partition.Replica;
import io.kagami.log.DamagedRange;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogIntegrity;
import io.kagami.log.PartitionLog;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.Pace;
import io.kagami.log.repair.Donor;
import io.kagami.mirror.runtime.Inspections;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread {@code repair}: repairs this broker's damaged logs one at a time, internal topics first, and records what is lost. */
public final class RepairLoop implements Repairs, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RepairLoop.class);
    private static final long TICK_MS = 1_000;
    private static final long RETRY_MS_MAX = 8_000;
    /** An attempt that leaves a segment suspect has read all of it, so such attempts take at most this share of the time. */
    private static final int RETRY_TIME_DIVISOR = 4;
    /** Keeps damaged replicas from passing the leadership around. */
    private static final long RESIGN_EVERY_MS = 60_000;

    /** A sole successor may be dead but not yet fenced, which would leave the partition without an eligible leader. */
    private static final int SUCCESSORS_MIN = 2;

    private static final long CLOSE_MS = 5_000;

    private final Cluster cluster;
    private final LogDirectories logs;
    private final Partitions partitions;
    private final NodeCalls calls;
    private final Inspections sources;
    private final MirrorStates states;
    private final Optional<BackupCopy> backup;
    private final ScheduledExecutorService thread = Platform.current().newLoop("repair");
    private final ExecutorService reader = Platform.current().newPool("repair-donor", 1);
    private final Map<LogIntegrity, Episode> episodes = new ConcurrentHashMap<>();
    private volatile Totals totals = new Totals(0, 0, 0);
    private volatile Optional<LossReports> losses = Optional.empty();
    private volatile Optional<OffloadRepair> offloaded = Optional.empty();
    private volatile boolean attempting;
    private volatile boolean closed;

    private record Damaged(Replica replica, LogIntegrity log) {}

    /** The attempts at one log, for as long as it has damage. Other threads read only the volatile fields. */
    private static final class Episode {
        private volatile String obstacle = "";
        private volatile List<DamagedRange> suspects = List.of();
        private int attempts;
        private long dueMs;
        private long resignationDueMs;
        /** The topic's desired-state record under which every copy has responded; -1 while one may still have a lost range. */
        private long exhaustedAt = -1;
    }

    public RepairLoop(
            Cluster cluster,
            LogDirectories logs,
            Partitions partitions,
            NodeCalls calls,
            Inspections sources,
            MirrorStates states,
            Optional<BackupCopy> backup) {
        this.cluster = cluster;
        this.logs = logs;
        this.partitions = partitions;
        this.calls = calls;
        this.sources = sources;
        this.states = states;
        this.backup = backup;
        LocalDonor donor = new LocalDonor(partitions, reader);
        calls.serve(RepairCalls.class, key -> donor);
        thread.scheduleWithFixedDelay(this::tick, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }

    @Override
    public long scrub(Replica replica, long offset, Pace pace) throws Pace.Stopped {
        return replica.integrity()
                .orElseThrow(() -> new StorageFault(replica + " is offline: " + replica.trouble(), null))
                .scrub(offset, pace, replica.loop());
    }

    private List<Damaged> damaged() {
        List<Damaged> damaged = new ArrayList<>();
        for (PartitionLog log : logs.damagedLogs()) {
            if (partitions.replica(log.name().topic(), log.name().partition()).orElse(null)
                    instanceof Replica replica) {
                replica.integrity().ifPresent(integrity -> damaged.add(new Damaged(replica, integrity)));
            }
        }
        damaged.sort(Comparator.comparing(
                        (Damaged each) -> !OwnTopics.holdsState(each.replica().topic()))
                .thenComparing(each -> each.replica().toString()));
        return damaged;
    }

    @Override
    public List<Damage> damage() {
        List<Damage> all = new ArrayList<>();
        for (Damaged each : damaged()) {
            Episode episode = episodes.get(each.log());
            List<DamagedRange> ranges = new ArrayList<>(each.log().suspects());
            ranges.addAll(each.replica().view().damage());
            ranges.forEach(range -> all.add(describe(each.replica(), range, episode == null ? "" : episode.obstacle)));
        }
        offloaded.ifPresent(repair -> all.addAll(repair.damage()));
        return all;
    }

    @Override
    public void include(OffloadRepair repair, OffloadRepair.Ledger losses) {
        offloaded = Optional.of(repair);
        repair.start(this::otherCopies, losses);
    }

    private List<Donor> otherCopies(String topic, PartitionId id) throws Donor.Unavailable {
        if (partitions.replica(topic, id.partition()).orElse(null) instanceof Replica replica
                && replica.id().equals(id)) {
            return new Donors(cluster, calls, sources, states, Optional.empty())
                    .onlyLocal()
                    .of(replica);
        }
        throw new Donor.Unavailable("this node no longer has the replica");
    }

    static Damage describe(Replica replica, DamagedRange range, String obstacle) {
        return new Damage(replica.topic(), replica.topicId(), replica.partition(), range, obstacle);
    }

    @Override
    public boolean isBusy() {
        return damaged().stream().anyMatch(each -> hasNews(each.log())) || attempting;
    }

    private boolean hasNews(LogIntegrity log) {
        Episode episode = episodes.get(log);
        return log.isReviewDue()
                || !(episode == null ? List.<DamagedRange>of() : episode.suspects).containsAll(log.suspects());
    }

    @Override
    public Totals totals() {
        return totals;
    }

    @Override
    public void recordLossesIn(
            Function<Damage, CompletionStage<?>> ledger, Supplier<CompletionStage<Set<Uuid>>> unacknowledged) {
        losses = Optional.of(new LossReports(ledger, unacknowledged));
    }

    private void tick() {
        List<Damaged> damaged = damaged();
        Set<LogIntegrity> current = damaged.stream().map(Damaged::log).collect(Collectors.toSet());
        episodes.keySet().retainAll(current);
        Donors donors = new Donors(cluster, calls, sources, states, backup);
        for (Damaged each : damaged) {
            Episode episode = episodes.computeIfAbsent(each.log(), log -> new Episode());
            boolean news = hasNews(each.log());
            try {
                if (news || (isOpen(each, episode) && nowMs() >= episode.dueMs)) {
                    attempting = news;
                    episode.attempts = news ? 0 : episode.attempts;
                    attempt(each.replica(), each.log(), episode, donors);
                }
                losses.ifPresent(reports -> reports.record(each.replica()));
            } catch (Pace.Stopped e) {
                return;
            } catch (StaleViewException e) {
                LOG.debug("{} was truncated or compacted during its repair", each.replica(), e);
            } catch (RuntimeException | InternalError e) {
                episode.obstacle = Causes.rootMessage(e);
                LOG.warn("The repair of {} failed and will be retried", each.replica(), e);
            } finally {
                attempting = false;
            }
        }
        losses.ifPresent(reports -> reports.acceptAcknowledged(
                damaged.stream().map(Damaged::replica).toList()));
    }

    /** A restore makes the source a donor again, and so reopens the ranges that a failover gave up. */
    private boolean isOpen(Damaged damaged, Episode episode) {
        return damaged.log().needsRepair() || episode.exhaustedAt != desiredIndex(damaged.replica());
    }

    private long desiredIndex(Replica replica) {
        return cluster.image()
                .topic(replica.topicId())
                .map(TopicImage::desiredIndex)
                .orElse(0L);
    }

    private void attempt(Replica replica, LogIntegrity log, Episode episode, Donors donors) throws Pace.Stopped {
        long startMs = nowMs();
        long desiredIndex = desiredIndex(replica);
        try {
            RecordRemover.Repaired repaired = replica.remover()
                    .repair(
                            log,
                            () -> {
                                resignIfDue(replica, log, episode);
                                return donors.of(replica);
                            },
                            this::stopIfClosed);
            LogIntegrity.Result result = repaired.result();
            Totals sum = totals;
            totals = new Totals(
                    sum.rebuiltSegments() + result.rebuiltSegments(),
                    sum.repairedSegments() + result.repairedSegments(),
                    sum.lostRanges() + repaired.lost().size());
            String obstacle = log.needsRepair() ? result.obstacle().orElse("") : "";
            if (!obstacle.isEmpty() && !obstacle.equals(episode.obstacle)) {
                LOG.warn("The repair of {} waits: {}", replica, obstacle);
            }
            episode.obstacle = obstacle;
            episode.exhaustedAt = result.obstacle().isPresent() || donors.omittedAny(replica) ? -1 : desiredIndex;
        } finally {
            episode.suspects = log.suspects();
            long backoffMs = Math.min(RETRY_MS_MAX, TICK_MS * episode.attempts++);
            long restMs = episode.suspects.isEmpty() ? 0 : (RETRY_TIME_DIVISOR - 1) * (nowMs() - startMs);
            episode.dueMs = nowMs() + Math.max(backoffMs, restMs);
        }
    }

    private void stopIfClosed(long unusedBytes) throws Pace.Stopped {
        if (closed) {
            throw new Pace.Stopped();
        }
    }

    /** Lets an intact replica serve clients meanwhile. This one rejoins the ISR with its next fetch, because it still stores new records. */
    private void resignIfDue(Replica replica, LogIntegrity log, Episode episode) {
        ClusterImage image = cluster.image();
        PartitionImage partition = replica.role().image();
        int self = cluster.nodeId();
        Optional<Integer> minIsr =
                image.topic(replica.topicId()).map(topic -> image.policy(topic).minIsr(partition));
        boolean peersMayHelp =
                episode.attempts == 0 ? log.needsRepair() : !log.suspects().isEmpty();
        if (!peersMayHelp
                || partition.leader() != self
                || partition.isr().size() <= Math.max(SUCCESSORS_MIN, minIsr.orElse(Integer.MAX_VALUE))
                || nowMs() < episode.resignationDueMs) {
            return;
        }
        episode.resignationDueMs = nowMs() + RESIGN_EVERY_MS;
        Map<Integer, Long> others = new HashMap<>();
        partition.isr().forEach(node -> others.put(node, image.brokers().epoch(node)));
        long brokerEpoch = others.remove(self);
        LOG.warn("Resigning as the leader of {}, which is damaged on this node", replica);
        IsrChange change = new IsrChange(replica.id(), partition.partitionEpoch(), Map.copyOf(others));
        cluster.propose(new IsrsChanged(self, brokerEpoch, List.of(change))).exceptionally(failure -> {
            LOG.warn("{} is repaired without a change of its leader: {}", replica, Causes.rootMessage(failure));
            return null;
        });
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime());
    }

    /** Does not interrupt, because that would close a segment's file. */
    @Override
    public void close() {
        closed = true;
        reader.shutdown();
        thread.shutdown();
        if (!Tasks.awaitTermination(thread, CLOSE_MS)) {
            LOG.warn("A repair is unfinished, and begins again after the next start");
        }
    }
}
