package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.BackupStep;
import io.kagami.mirror.peer.PushCalls.SalvageStep;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Keeps the records that only the target has, before its topic is deleted. It can be repeated. Used on the mirror's loop only.
 *
 * @param kept what an undo has of the target's records
 */
record TargetSalvage(PushPeers peers, PushPlan plan, SavedTarget kept) {
    /** @param commonOffsets by partition; below them, both clusters have the same records */
    record Result(List<Long> commonOffsets, List<Notice> notices) {}

    CompletableFuture<Result> run() {
        LocalTopic local = plan.facts().local();
        List<TargetLog> logs = plan.choice().logs();
        boolean first = plan.facts().earlier().isEmpty()
                && peers.mirror().pushed(local.name()).isEmpty();
        List<Long> ends = logs.stream().map(TargetLog::endOffset).toList();
        refusal(kept, plan.facts().target().id(), ends, local.partitions(), first)
                .ifPresent(cause -> {
                    throw new Halt(cause);
                });
        List<MirrorPartition> shared =
                peers.mirror().partitionsOf(local).stream().limit(logs.size()).toList();
        return retry(() -> peers.tails().saved(local))
                .thenCompose(tails -> peers.flow()
                        .each(shared, PushPeers.PARTITIONS_AT_ONCE, id -> salvage(id, tails.get(id.partition()))))
                .thenApply(this::result);
    }

    /**
     * A partition that this cluster lacks cannot be salvaged, so an undo must have all its records.
     *
     * @param first whether the topic has had no push. An undo appends nothing after its first, so later records are salvaged.
     */
    static Optional<Notice> refusal(SavedTarget kept, Uuid targetId, List<Long> ends, int partitions, boolean first) {
        List<Integer> grown = kept.grown(targetId, ends);
        if (!grown.isEmpty() && first) {
            return Optional.of(StatusCode.PUSH_ACTIVE_WRITERS.of("partitions", Texts.named(grown, String::valueOf)));
        }
        boolean unsaved = kept.complete()
                ? grown.stream().anyMatch(partition -> partition >= partitions)
                : ends.stream().skip(partitions).anyMatch(end -> end > 0);
        return unsaved
                ? Optional.of(StatusCode.PUSH_MORE_PARTITIONS.of("target", ends.size(), "partitions", partitions))
                : Optional.empty();
    }

    /** @param tail the partition's saved tail, or null */
    private CompletableFuture<BackupStep> salvage(MirrorPartition id, PushCalls.TailRange tail) {
        TargetLog log = plan.choice().logs().get(id.partition());
        PushCalls.Target target = plan.facts()
                .partition(plan.choice().template(), log, plan.surveys().allowFillers());
        SavedTarget.Range skipped =
                kept.rangeOf(target.topicId(), id.partition()).orElse(null);
        if (skipped != null) {
            long end = Math.min(skipped.from(), log.endOffset());
            return salvage(id, target.below(end), tail, log.startOffset())
                    .thenCompose(before -> salvage(id, target, tail, Math.max(skipped.to(), log.startOffset()))
                            .thenApply(before::then));
        }
        if (log.isEmpty()) {
            return retry(() -> peers.atLeader(id, leader -> leader.survey(id, target)))
                    .thenApply(survey -> BackupStep.of(
                            new SalvageStep(log.endOffset(), 0, survey.start().verifiedOffset())));
        }
        return salvage(id, target, tail, log.startOffset());
    }

    private CompletableFuture<BackupStep> salvage(
            MirrorPartition id, PushCalls.Target target, PushCalls.TailRange tail, long fromOffset) {
        long endOffset = target.log().endOffset();
        return peers.flow()
                .iterate(
                        BackupStep.of(new SalvageStep(fromOffset, 0, endOffset)),
                        sum -> sum.salvaged().nextOffset() >= endOffset,
                        sum -> retry(() -> step(id, target, sum.salvaged().nextOffset(), tail))
                                .thenApply(sum::then));
    }

    private CompletableFuture<BackupStep> step(
            MirrorPartition id, PushCalls.Target target, long from, PushCalls.TailRange tail) {
        return tail != null && tail.sourceTopicId().equals(target.topicId())
                ? peers.atLeader(id, leader -> leader.salvageWithBackup(id, target, from, tail))
                : peers.atLeader(id, leader -> leader.salvage(id, target, from)).thenApply(BackupStep::of);
    }

    private Result result(List<BackupStep> partitions) {
        long backedUp = partitions.stream().mapToLong(BackupStep::backedUp).sum();
        List<SalvageStep> all = partitions.stream().map(BackupStep::salvaged).toList();
        long salvaged = all.stream().mapToLong(SalvageStep::records).sum();
        return new Result(
                all.stream().map(SalvageStep::commonOffset).toList(),
                Stream.concat(
                                counting(StatusCode.PUSH_BACKED_UP, backedUp),
                                counting(StatusCode.PUSH_SALVAGED, salvaged))
                        .toList());
    }

    private Stream<Notice> counting(StatusCode code, long records) {
        return records == 0
                ? Stream.empty()
                : Stream.of(code.about(records).with("mirror", peers.mirror().name()));
    }

    private <T> CompletableFuture<T> retry(Supplier<CompletableFuture<T>> step) {
        return peers.flow().retry(PushPeers.RETRY_MS, peers.mirror().options().pauseMs(Flow.RETRY_MS), step);
    }
}
