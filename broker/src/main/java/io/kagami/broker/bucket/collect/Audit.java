package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.collect.References.Fault;
import io.kagami.broker.bucket.collect.References.Use;
import io.kagami.broker.bucket.format.ChunkPages;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.UploadCalls;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.storage.scrub.BackupScrub;
import io.kagami.log.clean.Pace;
import io.kagami.mirror.Texts;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the lost objects of the current heads, and has the leaders upload their ranges again. The scrub of a partition's first running replica
 * reads its objects, so the passes of all nodes together download the bucket once. Thread-safe.
 */
final class Audit implements BackupScrub, ObjectCheck.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Audit.class);
    private static final long CALL_TIMEOUT_MS = 10_000;
    private static final int ATTEMPTS = 4;
    private static final long RETRY_MS = 10_000;
    private static final long CURRENT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long POLL_MS = 200;
    private static final int HEAL_INTERVALS = 4;
    private static final long HEAL_MS_MAX = 300_000;

    private final ObjectStore store;
    private final Supplier<BucketState> state;
    private final Cluster cluster;
    private final NodeCalls calls;
    private final BucketConfig config;
    private final HistoryDamage history;
    private final LostRanges lost = new LostRanges();
    private volatile Optional<String> scrubFailure = Optional.empty();
    private volatile long currentUntilNanos = Platform.nanoTime();

    Audit(
            ObjectStore store,
            Supplier<BucketState> state,
            Cluster cluster,
            NodeCalls calls,
            BucketConfig config,
            HistoryDamage history) {
        this.history = history;
        this.store = store;
        this.state = state;
        this.cluster = cluster;
        this.calls = calls;
        this.config = config;
    }

    @Override
    public void onFault(Fault fault) throws BucketException {
        new Points(store).confirmLoss(state.get().prefix(), fault.cause());
        history.onFound(fault);
        if (References.needs(store, currentHead(fault.use().partition()), fault) && lost.add(fault)) {
            LOG.warn(
                    "An object in the bucket is lost, and its offsets will be uploaded again: {}",
                    fault.cause().getMessage());
        }
    }

    /** A long pass, or a node that was paused, has outdated heads, whose objects may have been replaced and collected since. */
    private BucketHead currentHead(PartitionId partition) throws BucketException {
        if (Platform.nanoTime() - currentUntilNanos >= 0) {
            try {
                Tasks.orTimeout(cluster.barrier().toCompletableFuture().copy(), CALL_TIMEOUT_MS)
                        .join();
            } catch (CompletionException e) {
                throw new BucketException(
                        BucketException.Kind.UNAVAILABLE, "", "the metadata may be outdated: " + Causes.rootMessage(e));
            }
            currentUntilNanos = Platform.nanoTime() + CURRENT_NANOS;
        }
        return state.get().head(partition);
    }

    /** The key gets the bytes that it has had, which also mends the older points. */
    @Override
    public void onLostCopy(ChunkList.Page page, Fault fault) throws BucketException {
        LOG.warn(
                "Restoring an index page in the bucket from its other copy: {}",
                fault.cause().getMessage());
        ObjectKey other = page.copies().stream()
                .filter(copy -> !copy.equals(fault.key()))
                .findFirst()
                .orElseThrow();
        ChunkPages.writeCopy(store, fault.key(), ChunkPages.readCopy(store, other));
    }

    /** Asks for all ranges that have not healed, because a leader forgets the request with its leadership. */
    void requestUploads() throws BucketException {
        BucketState current = state.get();
        List<Fault> faults = lost.review(store, current::head);
        faults.stream().findFirst().map(Fault::key).ifPresent(history::onNeeded);
        for (Fault fault : faults) {
            Use use = fault.use();
            cluster.image()
                    .partition(use.partition())
                    .map(PartitionImage::leader)
                    .filter(leader -> leader >= 0)
                    .ifPresent(leader -> calls.on(leader, UploadCalls.class, "", CALL_TIMEOUT_MS)
                            .uploadAgain(
                                    use.partition(),
                                    current.head(use.partition()).generation(),
                                    use.startOffset(),
                                    use.endOffset())
                            .exceptionally(failure -> {
                                LOG.debug(
                                        "Node {} will be asked again for {}: {}",
                                        leader,
                                        use,
                                        Causes.rootMessage(failure));
                                return null;
                            }));
        }
    }

    @Override
    public void run(Position from, Pass pass) throws Pace.Stopped {
        Scan scan = new Scan(from, pass);
        for (int failures = 0; ; ) {
            Position before = scan.position;
            try {
                scan.run();
                scrubFailure = Optional.empty();
                break;
            } catch (BucketException e) {
                failures = scan.position.equals(before) ? failures + 1 : 1;
                pass.rest(RETRY_MS);
                if (failures == ATTEMPTS) {
                    LOG.warn("The scrub skips the bucket: {}", e.getMessage());
                    scrubFailure = Optional.of(Texts.reason(e));
                    return;
                }
            }
        }
        for (long leftMs = Math.min(HEAL_MS_MAX, RETRY_MS + HEAL_INTERVALS * config.intervalMs());
                leftMs > 0 && !lost.isEmpty();
                leftMs -= POLL_MS) {
            pass.rest(POLL_MS);
        }
    }

    /** Reads the tails, and then the chunks of one partition after another. */
    private final class Scan implements ObjectCheck.Listener {
        private final Pass pass;
        private Position position;

        Scan(Position from, Pass pass) {
            this.position = from;
            this.pass = pass;
        }

        void run() throws BucketException {
            Map<PartitionId, BucketHead> share = new TreeMap<>(Comparator.comparing(Audit::sortKey));
            share.putAll(state.get().heads());
            share.keySet()
                    .removeIf(
                            partition -> !isOwn(partition) || sortKey(partition).compareTo(position.log()) < 0);
            References.Visitor reading = new ObjectCheck.Reading(store, any -> true, this);
            if (position.equals(Position.START)) {
                References.walkTails(store, share, reading);
            }
            for (PartitionId partition : share.keySet()) {
                if (!sortKey(partition).equals(position.log())) {
                    position = new Position(sortKey(partition), 0);
                }
                References.walkChunks(
                        store,
                        partition,
                        state.get().head(partition).chunks().within(position.offset(), Long.MAX_VALUE),
                        reading);
            }
        }

        @Override
        public void onRead(long endOffset, long bytes) throws BucketException {
            if (!position.equals(Position.START)) {
                position = new Position(position.log(), endOffset);
            }
            try {
                pass.spent(bytes);
                // After a restart, the pass must find again what has not healed.
                if (lost.isEmpty() && history.isRecorded()) {
                    pass.reached(position);
                }
            } catch (Pace.Stopped e) {
                // The pause before the next attempt ends the step.
                throw new BucketException(BucketException.Kind.UNAVAILABLE, "", "the pass was stopped");
            }
        }

        @Override
        public void onFault(Fault fault) throws BucketException {
            Audit.this.onFault(fault);
        }

        @Override
        public void onLostCopy(ChunkList.Page page, Fault fault) throws BucketException {
            Audit.this.onLostCopy(page, fault);
        }
    }

    private static String sortKey(PartitionId partition) {
        return partition.topicId() + "/" + partition.partition();
    }

    private boolean isOwn(PartitionId id) {
        ClusterImage image = cluster.image();
        return image.partition(id)
                .flatMap(partition -> partition.replicas().stream()
                        .filter(node ->
                                node == cluster.nodeId() || image.brokers().isActive(node))
                        .findFirst())
                .equals(Optional.of(cluster.nodeId()));
    }

    @Override
    public List<NodeFinding> findings() {
        List<NodeFinding> findings = new ArrayList<>();
        lost.all().stream()
                .limit(Texts.NAMES_MAX)
                .forEach(fault -> cluster.image()
                        .topic(fault.use().partition().topicId())
                        .ifPresent(topic -> findings.add(NodeFinding.ofNode(
                                Severity.ERROR,
                                FindingKind.BACKUP,
                                StatusCode.BACKUP_OBJECT_LOST.of(
                                        "key",
                                        fault.key().path(),
                                        "firstOffset",
                                        fault.use().startOffset(),
                                        "lastOffset",
                                        fault.use().endOffset() - 1,
                                        "log",
                                        topic.name() + "-"
                                                + fault.use().partition().partition())))));
        history.notice().map(Upkeep::warning).ifPresent(findings::add);
        scrubFailure.ifPresent(
                reason -> findings.add(Upkeep.warning(StatusCode.BACKUP_NOT_AUDITED.of("reason", reason))));
        return findings;
    }
}
