package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.LogUpkeep.Phases;
import io.kagami.log.core.Hold;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.protocol.use.StreamsTopics;
import java.util.Optional;
import java.util.function.Supplier;

/** Finds the offset of each {@link Hold} for the replicas of this node. Thread-safe. */
final class RemovalHolds {
    static final long NONE = Long.MAX_VALUE;

    private final Supplier<ClusterImage> image;
    private final CleaningGate cleaning;
    private volatile Phases phases = (topic, partition) -> null;

    RemovalHolds(Supplier<ClusterImage> image, CleaningGate cleaning) {
        this.image = image;
        this.cleaning = cleaning;
    }

    void phases(Phases known) {
        phases = known;
    }

    /** Forgets the topics that are no longer mirrored. */
    void prune() {
        cleaning.prune(image.get());
    }

    /** The offset from which the hold keeps the log, or {@link #NONE}. */
    long offsetOf(Hold hold, LocalPartition partition) {
        return switch (hold) {
            case UNCOMMITTED -> partition.watermarks(partition.view()).high();
            case ALIGNMENT ->
                partition.isReadOnly() && !followsSource(partition)
                        ? partition.mirrorWrites().commonEndOffset()
                        : NONE;
            case CONFIGS -> mirroredTopic(partition).isPresent() ? comparedEnd(partition) : NONE;
            case CUT_RECORDS -> cut(partition).retentionOffset();
            case BEYOND_CUT -> cut(partition).compactionOffset();
            case CUT_START -> cut(partition).startOffset();
            case SOURCE_MISTAKE -> isStartHeld(partition) ? partition.view().startOffset() : NONE;
            case LAST_COPY ->
                heldFromClients(partition).any() ? partition.view().startOffset() : NONE;
            case LAST_COPY_CLEANUP ->
                heldAfterStop(partition).any() ? partition.view().startOffset() : NONE;
            case FROZEN -> Freeze.isFrozen(image.get()) ? partition.view().startOffset() : NONE;
            case PUSH -> pushedEnd(partition);
            case RELAY -> isRelayed(partition) && !partition.needsSpace() ? pushedEnd(partition) : NONE;
            case BACKUP_RECORDS -> partition.backup().heldRecords();
            case BEYOND_BACKUP -> partition.backup().heldCompaction();
            case BACKUP_TOMBSTONES ->
                partition.backup().heldTombstones(image.get().bucket());
            case FOLLOWERS -> partition.role().removalBound();
        };
    }

    boolean isBackedUp() {
        return image.get().bucket().isActive();
    }

    /** Kafka Streams must be able to purge, and an operator to free a full disk. */
    HeldRecords heldFromClients(LocalPartition partition) {
        return StreamsTopics.isRepartition(partition.topic()) || partition.needsSpace()
                ? HeldRecords.NONE
                : heldAfterStop(partition);
    }

    private HeldRecords heldAfterStop(Partition partition) {
        return image.get()
                .topic(partition.topicId())
                .filter(topic -> topic.mirror() != null && !topic.mirrored())
                .map(topic -> HeldRecords.marked(topic.configs()))
                .orElse(HeldRecords.NONE);
    }

    private boolean followsSource(LocalPartition partition) {
        return partition.tenure() != Partition.NOT_LEADER
                && mirroredTopic(partition)
                        .filter(topic -> phases.of(topic, partition.partition()) == Phase.MIRRORING)
                        .isPresent();
    }

    /** A full disk does not wait for the next comparison. */
    private long comparedEnd(LocalPartition partition) {
        long startOffset = partition.view().startOffset();
        if (!cleaning.allows(partition.topicId(), partition.log().options())) {
            return startOffset;
        }
        return partition.needsSpace()
                ? NONE
                : Math.max(startOffset, cleaning.comparedEnd(partition.topicId(), partition.partition()));
    }

    private boolean isStartHeld(Partition partition) {
        return mirroredTopic(partition)
                .filter(topic -> HeldRecords.marked(topic.configs()).deleted())
                .isPresent();
    }

    CutHold cut(Partition partition) {
        return cleaning.hold(image.get(), partition.topicId(), partition.partition());
    }

    /** See {@link CleaningGate#committedReadLimit}. */
    long committedReadLimit(Partition partition) {
        return cleaning.committedReadLimit(image.get(), partition.topicId(), partition.partition());
    }

    /** A mirrored log that is not following its source may be about to be truncated, and Kafka cannot take records back. */
    long pushableOffset(LocalPartition partition) {
        if (!partition.isReadOnly()) {
            return NONE;
        }
        return followsSource(partition) ? cut(partition).compactionOffset() : 0;
    }

    private boolean isRelayed(Partition partition) {
        return image.get()
                .topic(partition.topicId())
                .filter(topic -> topic.role().isRelayed())
                .isPresent();
    }

    private long pushedEnd(Partition partition) {
        return image.get()
                .topic(partition.topicId())
                .filter(topic -> topic.role().isPushed())
                .map(topic ->
                        topic.push().partitions().get(partition.partition()).confirmedOffset())
                .orElse(NONE);
    }

    private Optional<TopicImage> mirroredTopic(Partition partition) {
        return Optional.ofNullable(image.get().topics().get(partition.topic())).filter(TopicImage::mirrored);
    }
}
