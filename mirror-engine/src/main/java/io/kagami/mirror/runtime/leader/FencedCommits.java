package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalPartitions.EpochEnd;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FencedOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Commits group offsets whose partitions have not started another action, each with the leader epoch that the log has for it. Used on the mirror's loop only. */
final class FencedCommits {
    /** Bounds the search for the epoch of one offset. */
    private static final int EPOCH_STEPS_MAX = 1000;

    private final LeaderContext mirror;
    private final PartitionRegistry partitions;

    FencedCommits(LeaderContext mirror, PartitionRegistry partitions) {
        this.mirror = mirror;
        this.partitions = partitions;
    }

    CompletionStage<Set<PartitionName>> commit(String group, List<FencedOffset> offsets) {
        Map<PartitionName, Change> changes = new HashMap<>();
        for (FencedOffset offset : offsets) {
            partitions
                    .find(offset.partition())
                    .filter(part -> part.action() == offset.action())
                    .flatMap(part -> mirror.local().position(part.id()))
                    .ifPresent(log -> changes.put(offset.at(), change(offset, log)));
        }
        return mirror.groups().commit(group, changes);
    }

    private Change change(FencedOffset offset, Position log) {
        GroupPosition position = offset.original()
                .movedTo(offset.offset(), FencedOffset.range(log), below -> epochAt(offset.partition(), log, below));
        return new Change(offset.expected(), position, offset.evenIfSubscribed(), log.leaderEpoch());
    }

    /** Searches the epoch history backwards, because committed offsets are usually near the end. */
    private int epochAt(MirrorPartition id, Position log, long offset) {
        if (offset < log.startOffset() || offset >= log.endOffset()) {
            return -1;
        }
        int epoch = log.lastBatchEpoch();
        for (int i = 0; epoch > 0; i++) {
            Optional<EpochEnd> before = mirror.local().endOfEpoch(id, epoch - 1);
            if (before.isEmpty() || before.get().endOffset() <= offset) {
                return epoch;
            }
            if (i == EPOCH_STEPS_MAX) {
                return -1;
            }
            epoch = before.get().epoch();
        }
        return epoch;
    }
}
