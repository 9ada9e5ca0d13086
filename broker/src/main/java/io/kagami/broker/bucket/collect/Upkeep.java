package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.storage.repair.BackupCopy;
import io.kagami.broker.storage.scrub.BackupScrub;
import io.kagami.mirror.Texts;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Schedules a broker's work on the stored objects. Only the coordinator collects, and looks for missing objects. Thread-safe. */
public final class Upkeep implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);
    private static final int COLLECTIONS_PER_HISTORY = 8;
    private static final long PERIOD_MS_MAX = TimeUnit.HOURS.toMillis(1);
    private static final long REQUEST_MS_MAX = 10_000;
    /** Between two searches for missing objects, and after a failure. */
    private static final int PAUSE_INTERVALS = 10;
    /** Listings are billed, so a large bucket is searched less often. */
    private static final int LISTED_PER_INTERVAL = 500;

    private static final int FAILURES_TO_REPORT = 2;
    private static final long OLD_PIN_MS = TimeUnit.DAYS.toMillis(7);

    private final ObjectStore store;
    private final BucketConfig config;
    private final Cluster cluster;
    private final HistoryDamage history;
    private final Audit audit;
    private final RepairReader repairReader;
    private final InheritedPin inheritedPin;
    private final ScheduledExecutorService requests = Platform.current().newLoop("bucket-audit");
    private final ExecutorService workers = Platform.current().newPool("bucket-upkeep", 3);
    private final List<Job> jobs = List.of(
            new Job(this::collect, StatusCode.BACKUP_NOT_COLLECTED),
            new Job(this::findMissing, StatusCode.BACKUP_NOT_AUDITED));
    /** It needs no round, because a frozen cluster has none. */
    private final Job pinCheck = new Job(prefix -> checkInheritedPin(), StatusCode.BACKUP_NOT_AUDITED);

    private volatile Optional<Notice> unpinned = Optional.empty();
    private volatile List<Notice> pinNotices = List.of();
    /** The result for each pin since the last collection. */
    private final Map<Points.Pin, Optional<BucketException>> checkedPins = new ConcurrentHashMap<>();

    /** The lost objects that readers have met, until the audit has them. */
    private final Set<ObjectKey> unreadable = ConcurrentHashMap.newKeySet();

    private interface Work {
        /** Returns the pause before the next run, in milliseconds. */
        long run(String prefix) throws BucketException;
    }

    private final class Job {
        private final Work work;
        private final StatusCode failureCode;
        private volatile long dueMs;
        private volatile int failures;
        private volatile Optional<Notice> failure = Optional.empty();

        Job(Work work, StatusCode failureCode) {
            this.work = work;
            this.failureCode = failureCode;
        }

        void run(String prefix) {
            long pauseMs = Math.min(collectionPeriodMs(), PAUSE_INTERVALS * config.intervalMs());
            int earlierFailures = failures;
            try {
                pauseMs = work.run(prefix);
                failures = 0;
                failure = Optional.empty();
            } catch (BucketException | RuntimeException e) {
                Notice notice = failureCode.of("reason", Texts.reason(e));
                failures = earlierFailures + 1;
                failure = Optional.of(notice).filter(any -> failures >= FAILURES_TO_REPORT);
                log(e, notice.text());
            } finally {
                dueMs = nowMs() + Math.min(PERIOD_MS_MAX, pauseMs);
            }
        }
    }

    public Upkeep(ObjectStore store, BucketConfig config, Cluster cluster, NodeCalls calls) {
        this.store = store;
        this.config = config;
        this.cluster = cluster;
        this.inheritedPin = new InheritedPin(store);
        this.history = new HistoryDamage(store, this::state, cluster, config);
        this.audit = new Audit(store, this::state, cluster, calls, config, history);
        this.repairReader =
                new RepairReader(store, () -> cluster.image().bucket().prefix());
        long periodMs = Math.min(REQUEST_MS_MAX, config.intervalMs());
        requests.scheduleWithFixedDelay(this::requestUploads, periodMs, periodMs, TimeUnit.MILLISECONDS);
    }

    /** Without heads if they lie in another bucket than this node's, or if the cluster must not write. */
    private BucketState state() {
        ClusterImage image = cluster.image();
        return image.bucket().url().equals(config.url()) && !Freeze.isFrozen(image) ? image.bucket() : BucketState.NONE;
    }

    public BackupScrub scrub() {
        return audit;
    }

    public BackupCopy copy() {
        return repairReader;
    }

    /** Starts the work that is due. The coordinator calls it whenever it has found no other cluster's point under the prefix. */
    public void onRound(String prefix) {
        jobs.forEach(job -> startIfDue(job, prefix));
    }

    private synchronized void startIfDue(Job job, String prefix) {
        if (nowMs() >= job.dueMs && !workers.isShutdown()) {
            job.dueMs = Long.MAX_VALUE;
            workers.execute(() -> job.run(prefix));
        }
    }

    /** A reader has met a missing or damaged object. It does not block. */
    public synchronized void onUnreadable(PartitionId partition, long from, long to, BucketException cause) {
        ObjectKey key = ObjectKey.parse(cause.key()).orElse(null);
        if (key == null || !state().isActive() || requests.isShutdown() || !unreadable.add(key)) {
            return;
        }
        requests.execute(() -> {
            try {
                audit.onFault(new References.Fault(new References.Use(partition, from, to), key, cause));
            } catch (BucketException e) {
                LOG.debug("The next read reports {} again, whose loss is unconfirmed: {}", key, e.getMessage());
            } finally {
                unreadable.remove(key);
            }
        });
    }

    private long collectionPeriodMs() {
        return config.in(cluster.image()).historyMs() / COLLECTIONS_PER_HISTORY;
    }

    private long collect(String prefix) throws BucketException {
        checkedPins.clear();
        long deleted = new Collector(store, prefix, config.in(cluster.image())).run();
        history.onCollected(prefix);
        LOG.debug("Deleted {} expired objects from the bucket", deleted);
        return collectionPeriodMs();
    }

    private long findMissing(String prefix) throws BucketException {
        long listed = ObjectCheck.findMissing(store, prefix, state().heads(), audit);
        checkPins(prefix);
        return Math.max(PAUSE_INTERVALS, listed / LISTED_PER_INTERVAL) * config.intervalMs();
    }

    private void checkPins(String prefix) throws BucketException {
        List<Notice> notices = new ArrayList<>();
        for (Points.Pin pin : new Points(store).userPins(prefix)) {
            long ageMs = Platform.current().wallClock().millis() - pin.createdMs();
            if (ageMs > Math.max(OLD_PIN_MS, config.in(cluster.image()).historyMs())) {
                notices.add(
                        StatusCode.BACKUP_PIN_OLD.of("pin", pin.name(), "days", TimeUnit.MILLISECONDS.toDays(ageMs)));
            }
            if (!checkedPins.containsKey(pin)) {
                checkedPins.put(pin, Companions.firstLoss(store, pin));
            }
            Optional<BucketException> loss = checkedPins.getOrDefault(pin, Optional.empty());
            if (loss.isPresent() && new Points(store).pins(prefix).contains(pin)) {
                notices.add(StatusCode.BACKUP_PIN_DAMAGED.of(
                        "pin", pin.name(), "key", loss.get().key()));
            }
        }
        pinNotices = notices.stream().limit(Texts.NAMES_MAX).toList();
    }

    private long checkInheritedPin() {
        ClusterImage image = cluster.image();
        try {
            unpinned = inheritedPin.check(image.bucket());
        } catch (BucketException e) {
            // Otherwise the rounds report an outage.
            if (Freeze.isFrozen(image) || e.isLoss()) {
                unpinned = Optional.of(e.notice());
            }
        }
        return config.intervalMs();
    }

    private void requestUploads() {
        ClusterImage image = cluster.image();
        if (image.bucket().onlyCopy()
                && (Freeze.isFrozen(image) || state().progress().coordinator() == cluster.nodeId())) {
            startIfDue(pinCheck, image.bucket().prefix());
        } else {
            unpinned = Optional.empty();
        }
        try {
            history.flush();
            audit.requestUploads();
        } catch (BucketException | RuntimeException e) {
            // The findings keep naming the ranges.
            log(e, "Lost objects cannot be replaced yet: " + Texts.reason(e));
        }
    }

    /** A shutdown closes the store under the work in progress, which is no fault of the bucket. */
    private void log(Exception failure, String text) {
        LOG.atLevel(requests.isShutdown() ? Level.DEBUG : Level.WARN)
                .setCause(failure instanceof BucketException ? null : failure)
                .log("{}", text);
    }

    public List<NodeFinding> findings() {
        List<NodeFinding> findings = new ArrayList<>(audit.findings());
        unpinned.or(() -> pinCheck.failure).map(Upkeep::warning).ifPresent(findings::add);
        if (state().progress().coordinator() == cluster.nodeId()) {
            Stream.concat(jobs.stream().flatMap(job -> job.failure.stream()), pinNotices.stream())
                    .forEach(notice -> findings.add(warning(notice)));
        }
        return findings;
    }

    static NodeFinding warning(Notice notice) {
        return NodeFinding.ofNode(Severity.WARNING, FindingKind.BACKUP, notice);
    }

    static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime());
    }

    /** Closing the store ends the work in progress. */
    @Override
    public synchronized void close() {
        requests.shutdown();
        workers.shutdown();
        repairReader.close();
    }
}
