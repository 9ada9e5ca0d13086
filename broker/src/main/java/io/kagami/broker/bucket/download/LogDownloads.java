package io.kagami.broker.bucket.download;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Downloadable;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.core.OffloadRoom;
import io.kagami.log.NotLocalException;
import io.kagami.log.clean.Pace;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.SpaceFloor;
import io.kagami.mirror.Texts;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads the evicted records of the topics that do not offload, unless the cluster is frozen. Each log directory has one thread while it has
 * work, on which its logs take turns. Thread-safe.
 */
public final class LogDownloads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogDownloads.class);
    private static final long POLL_MS = 1_000;
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long STEP_BYTES = 256 << 20;

    /** @param reason empty for a lack of space */
    private record Obstacle(Optional<String> reason, long retryNanos) {}

    private final Cluster cluster;
    private final PartitionTable partitions;
    private final OffloadEnd end;
    private final ScheduledExecutorService loop = Platform.current().newLoop("bucket-downloads");
    private final Set<DiskSpace> busy = ConcurrentHashMap.newKeySet();
    private final Map<PartitionId, Obstacle> obstacles = new ConcurrentHashMap<>();
    private volatile boolean closed;

    public LogDownloads(Cluster cluster, PartitionTable partitions, NodeCalls calls) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.end = new OffloadEnd(cluster, calls, partitions.upkeep()::downloadables);
        calls.serve(DownloadCalls.class, key -> end);
        loop.scheduleWithFixedDelay(this::poll, POLL_MS, POLL_MS, TimeUnit.MILLISECONDS);
    }

    private void poll() {
        try {
            List<Downloadable> due = due();
            obstacles.keySet().retainAll(due.stream().map(Downloadable::id).collect(Collectors.toSet()));
            for (Downloadable replica : due) {
                DiskSpace disk = replica.log().space();
                if (mayTry(replica) && busy.add(disk)) {
                    Platform.current().spawn("bucket-download", () -> fill(disk));
                }
            }
            ClusterImage image = cluster.image();
            if (image.bucket().hasOffloaded() && !Freeze.isFrozen(image)) {
                end.poll(image);
            }
        } catch (RuntimeException e) {
            LOG.error("A step of the downloads from the bucket has failed, and is repeated", e);
        }
    }

    private List<Downloadable> due() {
        return closed || Freeze.isFrozen(cluster.image())
                ? List.of()
                : partitions.upkeep().downloadables().stream()
                        .filter(replica -> !replica.log().view().evicted().isEmpty())
                        .toList();
    }

    private boolean mayTry(Downloadable replica) {
        Obstacle last = obstacles.get(replica.id());
        return !closed && (last == null || Platform.nanoTime() >= last.retryNanos);
    }

    private void fill(DiskSpace disk) {
        try {
            for (boolean progress = true; progress; ) {
                progress = false;
                long headroom = headroom(disk);
                for (Downloadable replica : due()) {
                    if (replica.log().space() == disk && mayTry(replica)) {
                        progress |= step(replica, disk, headroom);
                    }
                }
            }
        } finally {
            busy.remove(disk);
        }
    }

    /** New records matter more than a download. With less than two margins, it would also crowd out the offloading logs. */
    private long headroom(DiskSpace disk) {
        DiskSpace.Usage usage = disk.usage();
        boolean shared = partitions.upkeep().evictables().stream().anyMatch(log -> log.space() == disk);
        return (shared ? 2 : 1) * OffloadRoom.marginOf(usage.capacityBytes(), usage.floorBytes());
    }

    private boolean step(Downloadable replica, DiskSpace disk, long headroom) {
        // A step that has begun may use some of the headroom, so that no chunk is downloaded again and again.
        Pace pace = bytes -> {
            if (closed
                    || !replica.log().options().tiering().downloads()
                    || disk.room() - bytes < headroom / 2
                    || !disk.admits(SpaceFloor.Writer.LEADER, bytes)) {
                throw new Pace.Stopped();
            }
        };
        Optional<String> failure = Optional.empty();
        try {
            long room = disk.room() - headroom;
            if (room > 0) {
                BucketHead.Facts copy =
                        cluster.image().bucket().head(replica.id()).facts();
                boolean progress = replica.log()
                        .download(
                                Math.min(STEP_BYTES, room),
                                Math.max(copy.removedEnd(), copy.compactedTo()),
                                pace,
                                replica.loop());
                obstacles.remove(replica.id());
                return progress;
            }
        } catch (Pace.Stopped e) {
            LOG.debug("The download of {} has paused", replica.log().name());
        } catch (IOException | RuntimeException e) {
            failure = Optional.of(Texts.reason(e));
            if (!closed && !(e instanceof NotLocalException) && !obstacles.containsKey(replica.id())) {
                LOG.atWarn()
                        .addKeyValue("log", replica.log().name())
                        .setCause(e)
                        .log("A download from the bucket has failed, and is repeated");
            }
        }
        obstacles.put(replica.id(), new Obstacle(failure, Platform.nanoTime() + RETRY_NANOS));
        return false;
    }

    /** One each for the logs that make progress, lack space, and fail. */
    public List<NodeFinding> findings() {
        Map<StatusCode, List<Downloadable>> byCode = new LinkedHashMap<>();
        String reason = "";
        for (Downloadable replica : due()) {
            Obstacle obstacle = obstacles.get(replica.id());
            StatusCode code = obstacle == null
                    ? StatusCode.BUCKET_DOWNLOADING
                    : obstacle.reason.isEmpty()
                            ? StatusCode.BUCKET_DOWNLOAD_NO_SPACE
                            : StatusCode.BUCKET_DOWNLOAD_FAILED;
            reason = obstacle == null ? reason : obstacle.reason.orElse(reason);
            byCode.computeIfAbsent(code, any -> new ArrayList<>()).add(replica);
        }
        List<NodeFinding> findings = new ArrayList<>();
        for (Map.Entry<StatusCode, List<Downloadable>> group : byCode.entrySet()) {
            String size = DiskSpace.mebibytes(group.getValue().stream()
                    .mapToLong(replica -> replica.log().view().evicted().sizeInBytes())
                    .sum());
            String topics = Texts.some(group.getValue().stream()
                    .map(replica -> replica.log().name().topic())
                    .distinct()
                    .sorted()
                    .toList());
            Notice notice = group.getKey() == StatusCode.BUCKET_DOWNLOAD_FAILED
                    ? group.getKey().of("size", size, "topics", topics, "reason", reason)
                    : group.getKey().of("size", size, "topics", topics);
            findings.add(NodeFinding.ofNode(
                    Severity.WARNING, FindingKind.BACKUP, notice.with(Notice.NODE, cluster.nodeId())));
        }
        return findings;
    }

    /** It interrupts no download, because that would close a file of the cache. */
    @Override
    public void close() {
        closed = true;
        loop.shutdown();
    }
}
