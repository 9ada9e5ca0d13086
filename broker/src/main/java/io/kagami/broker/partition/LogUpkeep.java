package io.kagami.broker.partition;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.partition.Partition.Mode;
import io.kagami.log.PartitionLog;
import io.kagami.log.StorageFault;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.cut.CutHold;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Queues segment rolls, producer expiry and retention on the partition loops, and limits how far retention and compaction may go. */
public final class LogUpkeep {
    /** An idle log is checked this many times within its {@code segment.ms}, because each check is a task on its loop. */
    private static final int ROLL_CHECKS = 100;

    private static final long ROLL_CHECK_MS_MAX = 300_000;

    /** Durable states of mirror partitions. Any thread. */
    public interface Phases {
        /** Null when none is known. */
        Phase of(TopicImage topic, int partition);
    }

    private final Collection<LocalPartition> partitions;
    private final Supplier<ClusterImage> image;
    private final CleaningGate cleaning;
    private volatile Phases phases = (topic, partition) -> null;
    private long rollCheckedMs;

    /** @param partitions a live view of the node's replicas */
    LogUpkeep(Collection<LocalPartition> partitions, Supplier<ClusterImage> image, CleaningGate cleaning) {
        this.partitions = partitions;
        this.image = image;
        this.cleaning = cleaning;
    }

    /** Until this is called, no mirror partition has a known state. */
    public void phases(Phases known) {
        phases = known;
    }

    /** Asks every loop to roll what is due; from the housekeeping thread. */
    public void rollDue(long nowMs) {
        for (LocalPartition each : partitions) {
            PartitionLog current = each.log();
            if (current != null && !current.offline()) {
                long periodMs = Math.max(
                        1, Math.min(ROLL_CHECK_MS_MAX, current.options().rollMs(0) / ROLL_CHECKS));
                if (nowMs / periodMs != rollCheckedMs / periodMs) {
                    each.queueUpkeep(log -> log.rollIfDue(nowMs));
                }
            }
        }
        rollCheckedMs = nowMs;
    }

    /** Lets every partition forget producers that have been idle for too long. */
    public void expireProducers(long nowMs) {
        partitions.forEach(each -> each.queueUpkeep(log -> log.expireProducers(nowMs)));
    }

    /** Lets every partition delete segments that are too old or too many. */
    public void retain(long nowMs) {
        cleaning.prune(image.get());
        for (LocalPartition each : partitions) {
            // A follower of a mirror partition only follows its leader's log start.
            if (each.tenure() != Partition.NOT_LEADER || each.mode() != Mode.MIRRORED) {
                each.queueUpkeep(log -> each.retain(
                        nowMs, Math.min(cleanBound(each, log), hold(each).retentionOffset())));
            }
        }
    }

    /** Partitions whose logs can be compacted; which of them need it, they say themselves. */
    public List<Cleanable> cleanables() {
        List<Cleanable> all = new ArrayList<>();
        for (LocalPartition each : partitions) {
            PartitionLog log = each.log();
            if (log != null && log.options().compaction().enabled() && !log.offline() && each.mode() != Mode.OFFLINE) {
                all.add(new Cleanable(
                        each.toString(),
                        log,
                        () -> Math.min(
                                cleanBound(each, log),
                                Math.min(pushedEnd(each), hold(each).compactionOffset())),
                        each.role()::removalBound,
                        each.owner(),
                        () -> each.queueUpkeep(LogUpkeep::requireOnline)));
            }
        }
        return all;
    }

    private static void requireOnline(PartitionLog log) {
        if (log.offline()) {
            throw new StorageFault("log " + log.name() + " failed while it was compacted", null);
        }
    }

    private long cleanBound(LocalPartition partition, PartitionLog log) {
        long bound = partition.cleanBound(partition.tenure() != Partition.NOT_LEADER && mirroring(partition));
        boolean suspended =
                mirroredTopic(partition).isPresent() && !cleaning.allows(partition.topicId(), log.options());
        return suspended ? Math.min(bound, log.view().startOffset()) : bound;
    }

    private CutHold hold(LocalPartition partition) {
        return cleaning.hold(image.get(), partition.topicId(), partition.partition());
    }

    /** Compaction waits for a push, or the target could miss a tombstone. */
    private long pushedEnd(LocalPartition partition) {
        return image.get()
                .topic(partition.topicId())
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

    private Optional<TopicImage> mirroredTopic(Partition partition) {
        return Optional.ofNullable(image.get().topics().get(partition.topic())).filter(TopicImage::mirrored);
    }
}
