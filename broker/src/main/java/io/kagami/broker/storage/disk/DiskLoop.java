package io.kagami.broker.storage.disk;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.log.LogDirectory;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.DiskSpace.Level;
import io.kagami.log.disk.DiskSpace.Measurement;
import io.kagami.log.disk.DiskWatch;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread {@code disk-space}: measures this node's directories, and exchanges the full ones with the other brokers. */
public final class DiskLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskLoop.class);
    private static final long TICK_MS = 500;
    private static final long REPORT_EXPIRY_MS = 5_000;

    /** A full leader waits this long before it resigns, because its followers may be about to fill up too. */
    private static final long LASTING_MS = 2_000;

    private static final long METADATA_BYTES_MIN = 4 << 20;
    private static final long CLOSE_MS = 5_000;

    private record Report(List<FullDisks.Disk> disks, long receivedMs) {}

    private final Cluster cluster;
    private final DiskWatch watch;
    private final IsrShrinks isrs;
    private final Path metadataDir;
    private final LongSupplier nowMs;
    private final Map<Path, DiskSpace> spaces = new LinkedHashMap<>();
    private final Map<Path, Long> fullSinceMs = new HashMap<>();
    private final AtomicBoolean tickQueued = new AtomicBoolean();
    private final ScheduledExecutorService thread = Platform.current().newLoop("disk-space");

    /** By node, this one included. Guarded by this. */
    private final Map<Integer, Report> reports = new TreeMap<>();

    private volatile LogDirectory logs;
    private volatile PartitionTable partitions;
    private volatile NodeCalls calls;
    private boolean reportedFull;

    /** @param floorSetting bytes, or {@link io.kagami.log.disk.SpaceFloor#AUTOMATIC} */
    public DiskLoop(
            Cluster cluster,
            DiskWatch watch,
            List<Path> logDirs,
            Path metadataDir,
            LongSupplier floorSetting,
            LongSupplier nowMs) {
        this.watch = watch;
        this.cluster = cluster;
        this.isrs = new IsrShrinks(cluster);
        this.metadataDir = metadataDir;
        this.nowMs = nowMs;
        logDirs.forEach(
                path -> spaces.put(path, new DiskSpace(path, () -> measure(path), floorSetting, this::tickSoon)));
    }

    /** The space of an entry of {@code log.dirs}. */
    public DiskSpace space(Path directory) {
        return spaces.getOrDefault(directory, DiskSpace.UNLIMITED);
    }

    /** The table knows this node's full disks on return. */
    public void start(LogDirectory directories, PartitionTable table, MeterRegistry registry) {
        logs = directories;
        partitions = table;
        CompletableFuture.runAsync(this::tick, thread).join();
        thread.scheduleWithFixedDelay(this::tick, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
        spaces.forEach((path, space) -> {
            Gauge.builder(
                            "kagami.log.directory.floor",
                            space,
                            each -> each.usage().floorBytes())
                    .baseUnit("bytes")
                    .tag("directory", path.toString())
                    .register(registry);
            Gauge.builder("kagami.log.directory.full", space, each -> each.isFull() ? 1 : 0)
                    .tag("directory", path.toString())
                    .register(registry);
        });
    }

    /** Begins the exchange with the other brokers. */
    public void connect(NodeCalls nodeCalls) {
        nodeCalls.serve(DiskReports.class, key -> this::onReport);
        calls = nodeCalls;
    }

    /** Other leaders must learn of a full follower before they have written much more. */
    private void tickSoon() {
        if (partitions != null && tickQueued.compareAndSet(false, true)) {
            try {
                thread.execute(this::tick);
            } catch (RejectedExecutionException e) {
                LOG.debug("The free space is not checked: this node is shutting down");
            }
        }
    }

    private void tick() {
        tickQueued.set(false);
        try {
            List<FullDisks.Disk> full = findFullDisks();
            onReport(cluster.nodeId(), full);
            if (calls == null) {
                // The node is still starting, and should not wait for the write of a reserve.
                return;
            }
            if (reportedFull || !full.isEmpty()) {
                reportedFull = !full.isEmpty();
                cluster.image().brokers().all().forEach(broker -> send(broker, full));
            }
            isrs.propose(partitions);
            maintainReserves();
        } catch (RuntimeException e) {
            LOG.error("Checking the free disk space failed; it is retried", e);
        }
    }

    private Measurement measure(Path directory) {
        return watch.call("statvfs", directory, () -> Measurement.of(directory));
    }

    private List<FullDisks.Disk> findFullDisks() {
        List<FullDisks.Disk> full = new ArrayList<>();
        for (LogDirectory.State directory : logs.states()) {
            DiskSpace space = space(directory.path());
            space.refresh();
            DiskSpace.Usage usage = space.usage();
            track(usage);
            if (usage.level() != Level.AVAILABLE) {
                full.add(new FullDisks.Disk(
                        cluster.nodeId(),
                        usage.toString(),
                        usage.level() == Level.EXHAUSTED,
                        nowMs.getAsLong() - fullSinceMs.get(usage.directory()) >= LASTING_MS,
                        spaces.size() == 1 ? Optional.empty() : Optional.of(replicasIn(usage.directory()))));
            }
        }
        Measurement metadata = measure(metadataDir);
        if (full.isEmpty() && metadata.capacityBytes() > 0 && metadata.freeBytes() < METADATA_BYTES_MIN) {
            String description = "No space left for the metadata log in " + metadataDir;
            full.add(new FullDisks.Disk(cluster.nodeId(), description, false, false, Optional.of(Set.of())));
        }
        return full;
    }

    private void maintainReserves() {
        for (LogDirectory.State directory : logs.states()) {
            DiskSpace space = space(directory.path());
            if (directory.trouble().isEmpty() || space.isFull()) {
                watch.task(directory.path(), () -> ReserveFile.maintain(space.usage()));
            }
        }
    }

    private void track(DiskSpace.Usage usage) {
        if (usage.level() == Level.AVAILABLE) {
            if (fullSinceMs.remove(usage.directory()) != null) {
                LOG.info("The log directory {} has space again", usage.directory());
            }
        } else if (fullSinceMs.putIfAbsent(usage.directory(), nowMs.getAsLong()) == null) {
            LOG.error("{}, so it takes no new records. {}", usage, FullDisks.REMEDY);
        }
    }

    private Set<PartitionId> replicasIn(Path directory) {
        Collection<PartitionLog> inDirectory = logs.byDirectory().getOrDefault(directory, List.of());
        return inDirectory.stream()
                .map(log ->
                        new PartitionId(Uuids.toKafka(log.topicId()), log.name().partition()))
                .collect(Collectors.toSet());
    }

    /** A report that is lost is repeated or expires. */
    private void send(BrokerImage broker, List<FullDisks.Disk> full) {
        if (broker.id() != cluster.nodeId() && !broker.fenced()) {
            calls.on(broker.id(), DiskReports.class, "", REPORT_EXPIRY_MS)
                    .report(cluster.nodeId(), full)
                    .exceptionally(failure -> {
                        LOG.debug("Node {} did not take the report of full disks", broker.id(), failure);
                        return null;
                    });
        }
    }

    private synchronized CompletionStage<Void> onReport(int node, List<FullDisks.Disk> disks) {
        long now = nowMs.getAsLong();
        reports.put(node, new Report(disks, now));
        reports.values().removeIf(report -> now - report.receivedMs() > REPORT_EXPIRY_MS);
        partitions.fullDisks(new FullDisks(reports.values().stream()
                .flatMap(report -> report.disks().stream())
                .toList()));
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void close() {
        thread.shutdown();
        if (!Tasks.awaitTermination(thread, CLOSE_MS)) {
            LOG.warn("The check of the free disk space does not end");
        }
    }
}
