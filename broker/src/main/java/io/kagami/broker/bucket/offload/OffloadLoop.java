package io.kagami.broker.bucket.offload;

import io.kagami.broker.bucket.offload.OffloadCalls.Report;
import io.kagami.broker.bucket.upload.Uploader;
import io.kagami.broker.bucket.upload.Uploader.Range;
import io.kagami.broker.bucket.upload.core.LogState;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Evictable;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.UploadGate;
import io.kagami.broker.partition.core.OffloadRoom;
import io.kagami.log.LogView;
import io.kagami.log.disk.DiskSpace;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link EvictionPlan}s of this broker's replicas, and tells the leaders what they wait for. It touches neither a disk nor the bucket. */
public final class OffloadLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OffloadLoop.class);
    private static final long TICK_MS = 1_000;
    private static final long URGENT_TICK_MS = 250;
    private static final long REPORT_EXPIRY_MS = 5_000;
    /** The files of evicted segments take this long to be deleted and measured. */
    private static final long DELETION_MS = 3_000;

    private record Timed<T>(T value, long atMs) {}

    private final Cluster cluster;
    private final PartitionTable partitions;
    private final NodeCalls calls;
    private final Uploader uploader;
    private final LongConsumer hurry;
    private final InstantSource clock;
    private final Licences licences;
    private final ScheduledExecutorService loop = Platform.current().newLoop("offload");
    /** Those of the other nodes. */
    private final Map<Integer, Timed<Report>> reports = new ConcurrentSkipListMap<>();

    private final Map<DiskSpace, List<Timed<Long>>> usable = new HashMap<>();
    private final AtomicBoolean passQueued = new AtomicBoolean();
    private volatile Report own = Report.NONE;
    private volatile List<NodeFinding> findings = List.of();

    /** @param hurry gets a round whose successor should begin at once */
    public OffloadLoop(
            String url,
            Cluster cluster,
            PartitionTable partitions,
            NodeCalls calls,
            Uploader uploader,
            LongConsumer hurry,
            InstantSource clock) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.calls = calls;
        this.uploader = uploader;
        this.hurry = hurry;
        this.clock = clock;
        this.licences = new Licences(url);
        cluster.listen((before, after) -> licences.follow(after.bucket()));
        calls.serve(OffloadCalls.class, key -> this::onReport);
        partitions.uploadGate().listen(this::reportSoon);
        loop.execute(this::tick);
    }

    public List<NodeFinding> findings() {
        return Stream.concat(
                        findings.stream(),
                        finding(
                                StatusCode.OFFLOADED_BEYOND_CUT,
                                partitions.upkeep().evictedBeyondCut()))
                .toList();
    }

    private CompletionStage<Void> onReport(int node, Report report) {
        reports.put(node, new Timed<>(report, nowMs()));
        followReports();
        hurry.accept(report.hurriedRound());
        return CompletableFuture.completedFuture(null);
    }

    private synchronized void followReports() {
        reports.values().removeIf(report -> nowMs() - report.atMs > REPORT_EXPIRY_MS);
        partitions.uploadGate().delay(reported(Report::delayed).collect(Collectors.toSet()));
    }

    private <T> Stream<T> reported(Function<Report, List<T>> part) {
        return reports.values().stream().flatMap(report -> part.apply(report.value).stream());
    }

    private void tick() {
        long delayMs = pass() ? URGENT_TICK_MS : TICK_MS;
        if (!loop.isShutdown()) {
            loop.schedule(this::tick, delayMs, TimeUnit.MILLISECONDS);
        }
    }

    /** A fast source could use up the margin before the next tick. */
    private void reportSoon(PartitionId partition) {
        if (!own.delayed().contains(partition) && passQueued.compareAndSet(false, true)) {
            try {
                loop.execute(this::pass);
            } catch (RejectedExecutionException e) {
                LOG.debug("The leader of {} is not delayed, because this node is shutting down", partition);
            }
        }
    }

    private boolean pass() {
        passQueued.set(false);
        try {
            followReports();
            return new Pass().run();
        } catch (RuntimeException e) {
            (loop.isShutdown() ? LOG.atDebug() : LOG.atError())
                    .setCause(e)
                    .log("Evicting offloaded segments has failed, and is repeated");
            return false;
        }
    }

    private long licensedEnd(Evictable log) {
        ClusterImage image = cluster.image();
        Replica replica = log.replica();
        return Math.min(
                log.agreedEnd(image),
                licences.end(image.bucket(), replica.id(), replica.view().startOffset()));
    }

    /** The room if the offloading logs were empty. A single measurement would count evicted files, and cause further evictions. */
    private long usableBytes(DiskSpace space, long localBytes) {
        DiskSpace.Usage usage = space.usage();
        List<Timed<Long>> recent = usable.computeIfAbsent(space, any -> new ArrayList<>());
        recent.removeIf(each -> nowMs() - each.atMs > DELETION_MS);
        recent.add(new Timed<>(usage.freeBytes() - usage.floorBytes() + localBytes, nowMs()));
        return recent.stream().mapToLong(Timed::value).max().orElseThrow();
    }

    /** A lost report is repeated or expires. */
    private void send(Report report) {
        hurry.accept(report.hurriedRound());
        if (!report.equals(Report.NONE) || !own.equals(Report.NONE)) {
            cluster.image().brokers().active().stream()
                    .filter(broker -> broker.id() != cluster.nodeId())
                    .forEach(broker -> calls.on(broker.id(), OffloadCalls.class, "", REPORT_EXPIRY_MS)
                            .report(cluster.nodeId(), report)
                            .exceptionally(failure -> {
                                LOG.debug("Node {} did not take the report on offloading", broker.id(), failure);
                                return null;
                            }));
        }
        own = report;
    }

    /** One look at all logs. */
    private final class Pass {
        private final BucketState bucket = cluster.image().bucket();
        private final Map<PartitionId, OffsetRanges> lost = new HashMap<>();
        private final Map<DiskSpace, OffloadRoom> rooms = new HashMap<>();
        private final Set<PartitionId> led = new HashSet<>();
        private final List<Range> due = new ArrayList<>();
        private final List<Range> urgent = new ArrayList<>();
        private final List<Replica> delayed = new ArrayList<>();
        private boolean lacksRoom;

        /** Returns whether a disk of the cluster needs room. */
        boolean run() {
            Stream.concat(own.lost().stream(), reported(Report::lost))
                    .forEach(range -> lost.merge(
                            range.partition(), OffsetRanges.of(range.from(), range.to()), OffsetRanges::plus));
            partitions.upkeep().evictables().stream()
                    .collect(Collectors.groupingBy(Evictable::space, LinkedHashMap::new, Collectors.toList()))
                    .forEach(this::visit);
            partitions.uploadGate().rooms(rooms);
            findings = finding(StatusCode.OFFLOAD_BEHIND, delayed).toList();
            List<Range> needed = Stream.concat(urgent.stream(), reported(Report::urgent))
                    .filter(range -> led.contains(range.partition()))
                    .toList();
            Uploader.Offloads offloads = led.isEmpty()
                    ? Uploader.Offloads.NONE
                    : uploader.offload(due, needed).join();
            send(new Report(
                    urgent, delayed.stream().map(Replica::id).toList(), offloads.lost(), offloads.hurriedRound()));
            return lacksRoom || !needed.isEmpty();
        }

        private void visit(DiskSpace space, List<Evictable> logs) {
            Map<Evictable, EvictionPlan> plans = new LinkedHashMap<>();
            long localBytes = 0;
            for (Evictable log : logs) {
                LogView view = log.replica().view();
                localBytes += view.localSizeInBytes();
                plans.put(log, plan(log, view));
            }
            DiskSpace.Usage usage = space.usage();
            OffloadRoom room = new OffloadRoom(
                    OffloadRoom.marginOf(usage.capacityBytes(), usage.floorBytes()), logs.size(), localBytes);
            rooms.put(space, room);
            long usableBytes = usableBytes(space, localBytes);
            if (usage.roomBytes() < 2 * room.marginBytes()) {

                lacksRoom = true;
                EvictionPlan.makeRoom(plans.values(), room, usableBytes);
            }
            plans.forEach((log, plan) -> {
                apply(log, plan, room);
                Replica replica = log.replica();
                if (UploadGate.delaysLeader(replica, cluster.nodeId())
                        && room.delays(replica.view().localSizeInBytes(), usage.roomBytes())) {
                    delayed.add(replica);
                }
            });
        }

        private EvictionPlan plan(Evictable log, LogView view) {
            PartitionId id = log.replica().id();
            long localStart = view.localStartOffset();
            long lostFrom = lost.getOrDefault(id, OffsetRanges.NONE)
                    .within(localStart, Long.MAX_VALUE)
                    .first();
            // This replica may have batches for which the leader has uploaded placeholders.
            long betterFrom = bucket.head(id)
                    .facts()
                    .lost()
                    .minus(LogState.damageOf(view))
                    .within(localStart, Long.MAX_VALUE)
                    .first();
            // A failover reads from the batch before the cut on. This hold must yield, because a cut can wait for a
            // whole catch-up.
            CutHold cut = log.cut();
            long licensed = Math.min(licensedEnd(log), lostFrom);
            long preferred = Math.min(licensed, Math.min(betterFrom, cut.compactionOffset() - 1));
            return licences.isFailing()
                    ? new EvictionPlan(view.facts(), log.tiering(), preferred, 0, clock.millis())
                    : new EvictionPlan(view.facts(), log.tiering(), licensed, preferred, clock.millis());
        }

        private void apply(Evictable log, EvictionPlan plan, OffloadRoom room) {
            Replica replica = log.replica();
            long evictedEnd = plan.evictedEnd();
            // Tasks would pile up behind a hung disk.
            if (replica.blockedMs() < TICK_MS) {
                plan.roll(room).ifPresent(log::roll);
                if (evictedEnd > 0) {
                    log.evictBelow(() -> Math.min(evictedEnd, licensedEnd(log)));
                }
            }
            long from = Math.max(
                    replica.view().startOffset(), bucket.head(replica.id()).offloadedEnd());
            if (from < plan.wantedEnd()) {
                (plan.isUrgent() ? urgent : due).add(new Range(replica.id(), from, plan.wantedEnd()));
            }
            if (replica.tenure() != Partition.NOT_LEADER) {
                led.add(replica.id());
            }
        }
    }

    private static Stream<NodeFinding> finding(StatusCode code, List<Replica> replicas) {
        return replicas.isEmpty()
                ? Stream.empty()
                : Stream.of(NodeFinding.ofNode(
                        Severity.WARNING,
                        FindingKind.DISK,
                        code.of()
                                .with(
                                        Notice.SUBJECTS,
                                        Texts.some(replicas.stream()
                                                .map(Replica::toString)
                                                .sorted()
                                                .toList()))));
    }

    private static long nowMs() {
        return Platform.nanoTime() / 1_000_000;
    }

    @Override
    public void close() {
        loop.shutdownNow();
    }
}
