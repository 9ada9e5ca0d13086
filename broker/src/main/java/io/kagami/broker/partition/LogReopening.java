package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.PartitionLog;
import io.kagami.log.StorageFault;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings replicas online again after a crash or a storage failure. A recovered log may have lost records, so the metadata must reflect that
 * before the log is used: by a new leader epoch on a single node, and by a directory audit in a cluster.
 */
public final class LogReopening {
    private static final Logger LOG = LoggerFactory.getLogger(LogReopening.class);

    /** While no log is offline, a large node spaces its scans so that they visit about this many replicas per call. */
    private static final int HEALTHY_REPLICAS_PER_RECONCILE = 1_000;

    /** Raises any number of leader epochs in the metadata. Any thread. */
    public interface Epochs {
        CompletionStage<?> raise(List<LeaderEpochRaised> raises);
    }

    private final Map<LogName, LocalPartition> byName;
    private final Supplier<ClusterImage> image;
    private final LogDirectory directory;
    private final LogRemoval removal;
    private final BiFunction<String, Map<String, String>, LogOptions> logOptions;
    private final LocalNode node;
    private final Consumer<LocalPartition> place;
    private final AtomicBoolean auditing = new AtomicBoolean();
    private volatile Epochs epochs = raises -> CompletableFuture.failedFuture(new IllegalStateException("not started"));
    private int reconcilesToSkip;

    /**
     * @param byName a live view of the node's replicas
     * @param place moves a partition to a loop of the directory that has its log
     */
    LogReopening(
            Map<LogName, LocalPartition> byName,
            Supplier<ClusterImage> image,
            LogDirectory directory,
            LogRemoval removal,
            BiFunction<String, Map<String, String>, LogOptions> logOptions,
            LocalNode node,
            Consumer<LocalPartition> place) {
        this.byName = byName;
        this.image = image;
        this.directory = directory;
        this.removal = removal;
        this.logOptions = logOptions;
        this.node = node;
        this.place = place;
    }

    /**
     * Raises the leader epoch of each partition that did not stop cleanly, so that consumers detect lost records (KIP-320). Mirror partitions
     * keep their epochs and refetch the records. With several nodes, the registration and its elections do this instead. Call it once, before
     * any read or write.
     *
     * @return completes when the metadata and the partitions have the epochs
     */
    public CompletionStage<?> begin(Epochs raising) {
        epochs = raising;
        List<LeaderEpochRaised> raises = byName.entrySet().stream()
                .filter(each -> !directory.stoppedCleanly(each.getKey())
                        && !isMirrored(each.getValue())
                        && image.get().brokers().singleNode())
                .map(each -> nextEpoch(each.getValue()))
                .toList();
        return raises.isEmpty() ? CompletableFuture.completedFuture(null) : raising.raise(raises);
    }

    /**
     * Takes a partition offline if its idle log has failed, and online if its log was reopened. Once all directories are online, a partition
     * whose log is in none of them gets an empty one. Runs on the housekeeping thread.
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
            PartitionLog found = directory.get(each.logName()).orElse(null);
            boolean offline = each.mode() == Mode.OFFLINE;
            boolean lost = found == null && offline && complete;
            boolean returns = lost || (found != null && offline && !found.offline());
            if (returns && !image.get().brokers().singleNode()) {
                if (mayReturn(each)) {
                    unaudited.put(each, lost);
                }
            } else if (lost && hasUnclaimedCopy(each)) {
                unaudited.put(each, true);
            } else if (returns && !each.beginsAnew() && !isMirrored(each)) {
                back.put(each, lost);
            } else if (returns) {
                queueReopen(each, lost);
            } else if (each.outOfStep(found)) {
                queue(each, () -> noteFault(each));
            }
        }
        if (!unaudited.isEmpty() && auditing.compareAndSet(false, true)) {
            returnAfterAudit(unaudited);
        }
        if (!back.isEmpty()) {
            epochs.raise(back.keySet().stream().map(LogReopening::nextEpoch).toList())
                    .whenComplete((raised, failure) -> {
                        if (failure == null) {
                            back.forEach(this::queueReopen);
                        } else {
                            LOG.warn(
                                    "{} partitions stay offline until their leader epochs can be raised: {}",
                                    back.size(),
                                    failure.toString());
                        }
                    });
        }
    }

    /**
     * The cluster must know of the failure first, or it would trust records that recovery has removed. It knows of a crash from the
     * registration, but a replica that was elected while it was loading must first give up that leadership.
     */
    private boolean mayReturn(LocalPartition replica) {
        return replica.role().image().offline().contains(node.id()) || replica.delaysElection();
    }

    /** Whether the bucket has a copy that the next round would replace with the empty log, unless the metadata records the loss. */
    private boolean hasUnclaimedCopy(LocalPartition partition) {
        BucketHead head = image.get().bucket().head(partition.id());
        return head.endOffset() > head.offloadedEnd() && !head.refillDue();
    }

    /** A log may be missing or an older copy, which the metadata must have recorded before the replica goes online. */
    private void returnAfterAudit(Map<LocalPartition, Boolean> missingByReplica) {
        Set<PartitionId> missing = missingByReplica.keySet().stream()
                .filter(missingByReplica::get)
                .map(LocalPartition::id)
                .collect(Collectors.toSet());
        node.evidence().audit(missing).thenAccept(usable -> {
            missingByReplica.forEach((replica, lost) -> {
                Optional<Path> root = directory.rootOf(replica.logName());
                if (root.map(usable::contains).orElse(lost)) {
                    queueReopen(replica, lost);
                }
            });
            auditing.set(false);
        });
    }

    private void queueReopen(LocalPartition partition, boolean lost) {
        queue(partition, () -> reopen(partition, lost));
    }

    private static void queue(LocalPartition partition, Runnable task) {
        try {
            partition.owner().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("no look at {}: {}", partition, e.getMessage());
        }
    }

    /** A log that has opened meanwhile waits for the next round, which tells the cluster first. */
    private void noteFault(LocalPartition partition) {
        partition.noteFault(directory.get(partition.logName()).filter(PartitionLog::offline));
    }

    private void reopen(LocalPartition partition, boolean lost) {
        LogName name = partition.logName();
        if (byName.get(name) != partition) {
            return;
        }
        TopicImage topic = image.get().topics().get(partition.topic());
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
                removal.setAside(name, found.topicId());
            } catch (StorageFault e) {
                LOG.error("{} stays offline: {}", partition, e.getMessage());
            }
            return;
        }
        partition.reopen(found, options);
        place.accept(partition);
    }

    private boolean isMirrored(Partition partition) {
        TopicImage topic = image.get().topics().get(partition.topic());
        return topic != null && topic.mirrored();
    }

    private static LeaderEpochRaised nextEpoch(LocalPartition partition) {
        return new LeaderEpochRaised(partition.topicId(), partition.partition(), partition.leaderEpoch() + 1);
    }
}
