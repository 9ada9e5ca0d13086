package io.kagami.mirror.core.push;

import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * The push of one topic, as the metadata has it. The target's log is the checkpoint; the offsets here only shorten comparisons.
 *
 * @param id metadata index of its start
 * @param index metadata index of the last change by a coordinator, which the next one must name
 */
public record Push(
        String mirror,
        long id,
        long index,
        Stage stage,
        boolean paused,
        Target target,
        List<PushProgress> partitions,
        TargetMemory memory) {
    /** Only earlier releases have stored the first of these. */
    private static final Set<StatusCode> DIVERGENCES = Set.of(
            StatusCode.PUSH_TOO_SPARSE,
            StatusCode.PUSH_DIFFERS,
            StatusCode.PUSH_FOREIGN_WRITE,
            StatusCode.PUSH_UNVERIFIABLE,
            StatusCode.PUSH_TARGET_REPLACED,
            StatusCode.PUSH_HISTORY_MISSING,
            StatusCode.PUSH_TOMBSTONES_GONE);

    /** The names are stored. */
    public enum Stage {
        /** The coordinator sets the target's configs. */
        PREPARING,
        /** A sweep begins: the leaders stop writing, and store a digest of the target's records. */
        MEASURING,
        /** The target's segments are small, and each partition with fillers writes one offset, which rolls its segment. */
        SEALING,
        /** The target's cleaner runs. The leaders wait until no replica has a filler, and check the digest. */
        SWEEPING,
        PUSHING,
        /** A handover has made the topic read-only. */
        CLOSED,
        /** The logs are equal and the group offsets are committed. The target may have its final configs. */
        RESTORING,
        /** The topic belongs to the target, and no timeout reopens it. */
        HANDED_OVER,
        /** The coordinator restores the target's configs without a handover. */
        ENDING,
        /** Kept so that a later push recognizes its own records. */
        OFF;

        public boolean isSweep() {
            return this == MEASURING || this == SEALING || this == SWEEPING;
        }

        public boolean isReadOnly() {
            return this == CLOSED || this == RESTORING || this == HANDED_OVER;
        }
    }

    /**
     * The topic on the target.
     *
     * @param batchBytes the size up to which batches are merged
     * @param configs as they were before the push
     * @param sealBytes the segment size with which a sweep rolls the target's segments; 0 if the push writes no fillers
     */
    public record Target(
            Uuid topicId,
            long producerId,
            long producerExpiryMs,
            int batchBytes,
            TargetConfigs configs,
            int sealBytes) {
        public Target(Uuid topicId, long producerId, long producerExpiryMs, int batchBytes, TargetConfigs configs) {
            this(topicId, producerId, producerExpiryMs, batchBytes, configs, 0);
        }
    }

    public Push {
        partitions = List.copyOf(partitions);
    }

    public Push(
            String mirror,
            long id,
            long index,
            Stage stage,
            boolean paused,
            Target target,
            List<PushProgress> partitions) {
        this(mirror, id, index, stage, paused, target, partitions, TargetMemory.NONE);
    }

    /** Holds the memory of a topic that was never pushed. Kafka gives its topic ID to no client's topic. */
    public static Push unstarted(String mirror) {
        Target none = new Target(Uuid.ONE_UUID, -1, 0, 0, new TargetConfigs(Map.of(), Set.of()));
        return new Push(mirror, 0, 0, Stage.OFF, false, none, List.of());
    }

    /** @param relayed see {@link FinalConfigs} */
    public PushConfigs configs(DestinationConfigs local, boolean relayed) {
        return new PushConfigs(
                new FinalConfigs(target.configs(), local, relayed),
                target.sealBytes(),
                partitions.stream().anyMatch(progress -> progress.traces().transactions()));
    }

    /** Whether the target has no records of its own. */
    public boolean isAllPushed() {
        return partitions.stream().allMatch(PushProgress::isAllPushed);
    }

    public boolean isActive() {
        return stage != Stage.OFF;
    }

    /** Whether the partition leaders may write to the target. */
    public boolean writes() {
        return !paused && (stage == Stage.PUSHING || stage == Stage.CLOSED || stage.isSweep());
    }

    /** Whether a sweep must come before a handover. */
    public boolean hasFillers() {
        return target.sealBytes() > 0
                && partitions.stream().anyMatch(each -> !each.fillers().isSettled());
    }

    /** The numbers of the partitions that may have fillers on the target. */
    public List<Integer> filledPartitions() {
        return IntStream.range(0, partitions.size())
                .filter(number -> partitions.get(number).fillers().pending())
                .boxed()
                .toList();
    }

    /** The failure of the first partition that has one. */
    public Optional<Notice> failure() {
        return failures("").findFirst();
    }

    /** As {@link #failure}, for a message about several topics. */
    public Optional<Notice> failureOf(String topic) {
        return failures(" of " + topic).findFirst();
    }

    /** The first failure that a new topic on the target can repair, and a recover on the same leader cannot. */
    public Optional<Notice> divergence() {
        return failures("")
                .filter(cause -> DIVERGENCES.stream().anyMatch(cause::is))
                .findFirst();
    }

    private Stream<Notice> failures(String suffix) {
        return IntStream.range(0, partitions.size())
                .filter(number -> partitions.get(number).failure() != null)
                .mapToObj(number ->
                        partitions.get(number).failure().with(Notice.SUBJECTS, "partition " + number + suffix));
    }

    public Push with(List<PushProgress> changed) {
        return new Push(mirror, id, index, stage, paused, target, changed, memory);
    }

    /** The mirror of a relayed topic has added partitions. The coordinator prepares the target for them, which also reverts an undecided handover. */
    public Push grownTo(int count, long changeIndex) {
        List<PushProgress> all = new ArrayList<>(partitions);
        all.addAll(Collections.nCopies(count - partitions.size(), PushProgress.NEW));
        Stage next = stage == Stage.HANDED_OVER || stage == Stage.ENDING ? stage : Stage.PREPARING;
        return new Push(mirror, id, changeIndex, next, paused, target, all, memory);
    }

    public Push with(TargetMemory changed) {
        return new Push(mirror, id, index, stage, paused, target, partitions, changed);
    }

    public PushState state() {
        return switch (stage) {
            case PREPARING -> paused ? PushState.PAUSED : PushState.PREPARING;
            case PUSHING, MEASURING, SEALING, SWEEPING -> paused ? PushState.PAUSED : PushState.PUSHING;
            case CLOSED, RESTORING, HANDED_OVER -> PushState.HANDING_OVER;
            case ENDING, OFF -> PushState.ENDING;
        };
    }
}
