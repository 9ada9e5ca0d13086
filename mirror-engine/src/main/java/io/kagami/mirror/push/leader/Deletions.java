package io.kagami.mirror.push.leader;

import io.kagami.log.LogReader;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;

/** Finds where records that either cluster has deleted keep a push from continuing the target's log. It can block on the disk. */
record Deletions(int partition, DestinationConfigs configs, boolean dropsRecords, long nowMs) {
    static Deletions of(MirrorContext mirror, MirrorPartition id) {
        return new Deletions(
                id.partition(),
                mirror.destinationConfigs(mirror.cluster().configs().overrides(id.topic())),
                mirror.policy().push().dropsRecords(),
                mirror.executor().nowMs());
    }

    Optional<Halt> obstacle(TargetLog target, LeaderLog local, PushProgress progress) {
        PushProgress.Origin origin = progress.origin();
        boolean sourceDeleted = local.deletedOffset() >= local.view().startOffset();
        if (dropsRecords && target.endOffset() < local.view().startOffset() && !sourceDeleted) {
            if (local.deletedOffset() < 0) {
                throw TargetCheck.notYet("the partition's source has not been reached yet");
            }
            return Optional.of(new Diverged(
                    new Divergence.Truncated(target.endOffset(), local.view().startOffset())));
        }
        // The start of a log that drops records says nothing about what the target must have.
        long retained = dropsRecords ? local.deletedOffset() : local.view().startOffset();
        if (retained >= 0
                && target.startOffset() > Math.max(retained, origin.fillOffset())
                && (target.startOffset() > origin.commonOffset() || !hasExpired(local, target.startOffset()))) {
            // After a handover, this cluster would follow the target's log start offset and delete the only copy.
            return Optional.of(new Halt(StatusCode.PUSH_HISTORY_MISSING.of("partitions", partition)));
        }
        boolean hasRecords = target.endOffset() > Math.max(target.startOffset(), origin.fillOffset());
        boolean compacted = local.view().removals().endOffset()
                > Math.max(target.endOffset(), progress.compaction().leastOffset());
        boolean deleted = isCompacted() && local.view().startOffset() > target.endOffset() && !sourceDeleted;
        return hasRecords && (compacted || deleted)
                ? Optional.of(new Halt(StatusCode.PUSH_TOMBSTONES_GONE.of("partitions", partition)))
                : Optional.empty();
    }

    boolean isCompacted() {
        return hasPolicy("compact");
    }

    private boolean hasPolicy(String policy) {
        return configs.value("cleanup.policy").contains(policy);
    }

    /** Whether this cluster keeps the records below the offset only because its segments end elsewhere. */
    private boolean hasExpired(LeaderLog local, long offset) {
        long retentionBytes = hasPolicy("delete") ? Long.parseLong(configs.value("retention.bytes")) : -1;
        long retentionMs = hasPolicy("delete") ? Long.parseLong(configs.value("retention.ms")) : -1;
        if (retentionBytes >= 0 && PushLag.bytesFrom(local, offset) >= retentionBytes) {
            return true;
        }
        if (retentionMs < 0) {
            return false;
        }
        return LogReader.expiredOffset(local.view(), Math.max(0, nowMs - retentionMs))
                >= Math.min(offset, local.view().endOffset());
    }
}
