package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.BackupStep;
import io.kagami.mirror.peer.PushCalls.SalvageStep;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.coordinator.TargetReaders.Readers;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.core.Push;
import io.kagami.mirror.push.core.SavedTarget;
import io.kagami.mirror.push.core.TargetConfigs;
import io.kagami.mirror.push.core.TargetMemory.GroupPartition;
import io.kagami.mirror.push.core.TargetMemory.Recreation;
import io.kagami.mirror.push.core.TargetMemory.SeenOffset;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Plans the push of one topic, prepares the target and stores the push. A successor repeats it from the beginning, and plans with what it finds
 * and with the stored {@link Recreation}.
 * Used on the mirror's loop only.
 *
 * @param named whether the command names the topic, instead of selecting it by a pattern
 * @param kept what an undo has of the target's records
 */
record PushStart(PushPeers peers, Operation operation, LocalTopic local, boolean named, SavedTarget kept) {
    CompletableFuture<TopicResult> run() {
        boolean recreate = operation.request().selection().permits().contains(Permit.RECREATE);
        PushedTopic running = peers.mirror().pushed(local.name()).orElse(null);
        TopicResult unchanged = Optional.ofNullable(running)
                .flatMap(topic -> topic.push().failure())
                .map(cause -> PushResults.refused(local.name(), cause))
                .orElse(PushResults.ok(
                        local.name(),
                        running != null && running.push().paused()
                                ? List.of(StatusCode.ALREADY_PUSHED.of(), StatusCode.TOPIC_PAUSED.of())
                                : List.of(StatusCode.ALREADY_PUSHED.of())));
        if (running != null && !recreate) {
            return completedFuture(unchanged);
        }
        return retry(() -> peers.topics().describe(local.name()))
                .thenCompose(target -> running != null
                                && running.push().divergence().isEmpty()
                                && running.push().target().topicId().equals(target.id())
                        ? completedFuture(unchanged)
                        : plan(recreate));
    }

    private CompletableFuture<TopicResult> plan(boolean recreate) {
        return retry(() -> peers.topics().describe(local.name()).thenCompose(target -> plan(target, recreate, false)))
                .thenCompose(plan -> {
                    if (plan.isRefused() || operation.request().isDryRun()) {
                        return completedFuture(plan.result());
                    }
                    // The partitions of a failed push that still write would look like active writers, and reach the
                    // new topic.
                    PushedTopic running = peers.mirror()
                            .pushed(local.name())
                            .filter(topic -> !topic.push().paused())
                            .orElse(null);
                    return running == null
                            ? carryOut(plan)
                            : peers.change(List.of(running.paused(true)))
                                    .thenCompose(paused -> peers.awaitRelease(local.name()))
                                    .thenCompose(released -> plan(recreate));
                });
    }

    /** @param passed whether an earlier plan of this command has judged the result */
    private CompletableFuture<PushPlan> plan(Topic target, boolean recreate, boolean passed) {
        Set<Permit> permits = operation.request().selection().permits();
        return PushPlan.of(
                peers,
                local,
                target,
                new PushPlan.Options(
                        recreate,
                        passed || permits.contains(Permit.ACCEPT_CONFIG),
                        passed || permits.contains(Permit.ACCEPT_MARKERS),
                        permits.contains(Permit.UNDO)),
                new OriginCheck(peers, local, named));
    }

    private CompletableFuture<TopicResult> carryOut(PushPlan plan) {
        CompletableFuture<PushPlan> ready = plan.isReady()
                ? completedFuture(plan)
                : salvage(plan)
                        .thenCompose(common -> retry(() -> peers.topics()
                                .describe(local.name())
                                .thenCompose(target -> prepare(plan, target, common))));
        return ready.thenCompose(last -> last.isRefused()
                ? completedFuture(last.result())
                : restoreOffsets(plan, last)
                        .thenCompose(readers -> retry(() -> store(last, readers)))
                        .thenApply(stored -> plan.result()));
    }

    /** The last plan has watched the new topic for seconds, so that Kafka has dropped its predecessor's offsets by now. */
    private CompletableFuture<Readers> restoreOffsets(PushPlan plan, PushPlan last) {
        return plan.saved()
                .map(saved -> retry(() -> {
                            requireUnchanged();
                            return new DroppedOffsets(peers, local.name(), saved).restore();
                        })
                        .thenAccept(notices -> notices.forEach(plan::add))
                        .thenCompose(restored -> retry(() -> peers.readers().of(last.target()))))
                .orElse(completedFuture(last.readers()));
    }

    /** @param saved the partition's saved tail, or null */
    private CompletableFuture<BackupStep> salvage(
            MirrorPartition id, PushCalls.Target target, PushCalls.TailRange saved) {
        TargetLog log = target.log();
        SavedTarget.Range skipped =
                kept.rangeOf(target.topicId(), id.partition()).orElse(null);
        if (skipped != null) {
            long end = Math.min(skipped.from(), log.endOffset());
            return salvage(id, target.below(end), saved, log.startOffset())
                    .thenCompose(before -> salvage(id, target, saved, Math.max(skipped.to(), log.startOffset()))
                            .thenApply(before::then));
        }
        if (log.isEmpty()) {
            return retry(() -> peers.atLeader(id, leader -> leader.survey(id, target)))
                    .thenApply(survey -> BackupStep.of(
                            new SalvageStep(log.endOffset(), 0, survey.start().verifiedOffset())));
        }
        return salvage(id, target, saved, log.startOffset());
    }

    private CompletableFuture<BackupStep> salvage(
            MirrorPartition id, PushCalls.Target target, PushCalls.TailRange saved, long fromOffset) {
        long endOffset = target.log().endOffset();
        return peers.flow()
                .iterate(
                        BackupStep.of(new SalvageStep(fromOffset, 0, endOffset)),
                        sum -> sum.salvaged().nextOffset() >= endOffset,
                        sum -> retry(() ->
                                        salvageStep(id, target, sum.salvaged().nextOffset(), saved))
                                .thenApply(sum::then));
    }

    private CompletableFuture<BackupStep> salvageStep(
            MirrorPartition id, PushCalls.Target target, long from, PushCalls.TailRange saved) {
        return saved != null && saved.sourceTopicId().equals(target.topicId())
                ? peers.atLeader(id, leader -> leader.salvageWithBackup(id, target, from, saved))
                : peers.atLeader(id, leader -> leader.salvage(id, target, from)).thenApply(BackupStep::of);
    }

    /** Completes with the offset below which each partition is equal on both clusters. */
    private CompletableFuture<List<Long>> salvage(PushPlan plan) {
        if (!plan.recreates()) {
            return completedFuture(List.of());
        }
        requireAppended(plan);
        return retry(() -> peers.tails().saved(local))
                .thenCompose(saved -> peers.flow()
                        .each(
                                peers.mirror()
                                        .partitionsOf(local)
                                        .subList(
                                                0,
                                                Math.min(
                                                        local.partitions(),
                                                        plan.logs().size())),
                                PushPeers.PARTITIONS_AT_ONCE,
                                id -> salvage(
                                        id,
                                        plan.partition(plan.logs().get(id.partition())),
                                        saved.get(id.partition()))))
                .thenApply(steps -> {
                    long backedUp =
                            steps.stream().mapToLong(BackupStep::backedUp).sum();
                    if (backedUp > 0) {
                        plan.add(StatusCode.PUSH_BACKED_UP
                                .of("records", backedUp)
                                .with("mirror", peers.mirror().name()));
                    }
                    List<SalvageStep> all =
                            steps.stream().map(BackupStep::salvaged).toList();
                    long records = all.stream().mapToLong(SalvageStep::records).sum();
                    if (records > 0) {
                        plan.add(StatusCode.PUSH_SALVAGED
                                .of("records", records)
                                .with("mirror", peers.mirror().name()));
                    }
                    return all.stream().map(SalvageStep::commonOffset).toList();
                });
    }

    /** A partition that this cluster lacks cannot be salvaged, so an undo must have all its records. */
    private void requireAppended(PushPlan plan) {
        List<Long> ends = plan.logs().stream().map(TargetLog::endOffset).toList();
        List<Integer> grown = kept.grown(plan.target().id(), ends);
        // An undo appends nothing after its first push. The records of a topic that has replaced that one are salvaged.
        if (!grown.isEmpty()
                && plan.earlier().isEmpty()
                && peers.mirror().pushed(local.name()).isEmpty()) {
            throw new Halt(StatusCode.PUSH_ACTIVE_WRITERS.of("partitions", Texts.named(grown, String::valueOf)));
        }
        if (grown.stream().anyMatch(partition -> partition >= local.partitions())
                || (!kept.complete() && ends.stream().skip(local.partitions()).anyMatch(end -> end > 0))) {
            throw new Halt(StatusCode.PUSH_MORE_PARTITIONS.of("target", ends.size(), "partitions", local.partitions()));
        }
    }

    /** Takes one step and fails, until the target's metadata shows the wanted topic. That topic gets a plan of its own. */
    private CompletableFuture<PushPlan> prepare(PushPlan plan, Topic target, List<Long> commonOffsets) {
        CompletableFuture<?> step;
        if (!target.exists()) {
            step = peers.topics().create(target, local.partitions(), plan.template());
        } else if (plan.recreates() && target.id().equals(plan.target().id())) {
            step = save(plan, commonOffsets)
                    .thenCompose(saved -> dropAddedOverrides(plan, target))
                    .thenCompose(dropped ->
                            peers.flow().on(peers.mirror().leadership().catchUp()))
                    .thenCompose(current -> plan.requireQuiet())
                    .thenCompose(quiet -> {
                        requireUnchanged();
                        if (target.partitions() != plan.target().partitions()) {
                            throw new Halt(StatusCode.SUPERSEDED.of());
                        }
                        return peers.topics().delete(target);
                    })
                    // At once, because any client's metadata request may create the topic with the target's defaults.
                    .thenCompose(deleted -> peers.topics().create(target, local.partitions(), plan.template()));
        } else if (target.partitions() < local.partitions()) {
            step = requireTemplate(plan, target)
                    .thenCompose(same -> peers.topics().grow(target, local.partitions()));
        } else {
            return requireTemplate(plan, target).thenCompose(same -> plan(target, false, true));
        }
        return step.thenApply(done -> {
            throw new Refused(
                    Errors.LEADER_NOT_AVAILABLE.code(),
                    "the target's metadata does not show the prepared topic yet; repeat the command");
        });
    }

    /** A salvage can take long, so the offsets are read again. A retry keeps them, because the deletion may have dropped them by then. */
    private CompletableFuture<Void> save(PushPlan plan, List<Long> commonOffsets) {
        if (plan.saved().isPresent()) {
            return completedFuture(null);
        }
        return peers.readers().of(plan.target()).thenCompose(readers -> {
            requireUnchanged();
            Recreation saved = new Recreation(
                    peers.client().cluster().pinned(),
                    plan.target().id(),
                    plan.template().replicas(),
                    plan.template().configs().overrides(),
                    commonOffsets,
                    readers.offsetsBelow(local.partitions()));
            return peers.remember(local.topicId(), peers.memory(local.name()).withRecreation(saved))
                    .thenRun(() -> plan.onSaved(saved));
        });
    }

    /** Gives a topic that another client has created the planned configs, and fails if it has too few replicas. */
    private CompletableFuture<Void> requireTemplate(PushPlan plan, Topic target) {
        if (target.id().equals(plan.target().id()) && plan.interrupted().isEmpty()) {
            return completedFuture(null);
        }
        Map<String, String> wanted = plan.template().configs().overrides();
        plan.taken(target).ifPresent(cause -> {
            throw new Halt(cause);
        });
        return peers.topics().configs(local.name(), target.controller()).thenCompose(configs -> {
            wanted.keySet().removeAll(configs.overridden());
            return wanted.isEmpty()
                    ? completedFuture(null)
                    : peers.topics().alter(local.name(), wanted, false).thenRun(() -> {
                        throw new Refused(
                                Errors.INVALID_CONFIG.code(),
                                "the target does not show the topic's configs yet; repeat the command");
                    });
        });
    }

    /** Kafka 4.4 has been seen to give a deleted topic's overrides to its successor when a broker restarts, and they cannot be deleted then. */
    private CompletableFuture<Void> dropAddedOverrides(PushPlan plan, Topic target) {
        return peers.topics().configs(local.name(), target.controller()).thenCompose(configs -> {
            Map<String, String> original = plan.template().configs().overrides();
            Map<String, String> changes = configs.overrides();
            if (!changes.equals(plan.described().overrides()) && !changes.equals(original)) {
                throw new Halt(StatusCode.PUSH_PLAN_OUTDATED.of());
            }
            changes.entrySet().removeAll(original.entrySet());
            changes.replaceAll((key, value) -> original.get(key));
            requireUnchanged();
            return peers.topics().alter(local.name(), changes, false);
        });
    }

    /** A restore or a deletion can have come in between, after which this cluster's log is no longer the one to keep. */
    private void requireUnchanged() {
        if (operation.hasEnded()
                || peers.mirror().leadership().coordinatorTerm(peers.mirror().name()) != peers.term()
                || peers.mirror()
                        .cluster()
                        .topic(local.name())
                        .filter(now -> now.topicId().equals(local.topicId())
                                && now.partitions() == local.partitions()
                                && now.desiredIndex() == local.desiredIndex())
                        .isEmpty()) {
            throw new Halt(StatusCode.SUPERSEDED.of());
        }
    }

    private CompletableFuture<Void> store(PushPlan plan, Readers readers) {
        TargetConfigs configs = plan.template().configs();

        CompletableFuture<Long> producerId = plan.earlier()
                .map(push -> completedFuture(push.target().producerId()))
                .orElseGet(peers.topics()::newProducerId);
        CompletableFuture<Long> expiryMs =
                peers.topics().producerExpiryMs(plan.target().controller());
        return CompletableFuture.allOf(producerId, expiryMs, peers.awaitSourceGroups(local))
                .thenCompose(valid -> {
                    requireUnchanged();
                    Optional<Push> before =
                            peers.mirror().pushes().find(local.name()).map(PushedTopic::push);
                    if (before.filter(push -> push.isActive()
                                    && !push.mirror().equals(peers.mirror().name()))
                            .isPresent()) {
                        throw new Halt(StatusCode.TOPIC_PUSHED.of(
                                "mirror", before.get().mirror()));
                    } else if (before.filter(push -> push.isActive()
                                    && push.target()
                                            .topicId()
                                            .equals(plan.target().id()))
                            .isPresent()) {
                        return completedFuture(null); // An attempt with an unknown outcome has stored it.
                    }
                    Push.Target target = new Push.Target(
                            plan.target().id(),
                            producerId.join(),
                            expiryMs.join(),
                            plan.configs().mergedBytesMax(),
                            configs.original(),
                            plan.configs().sealBytes());
                    Push push = new Push(
                            peers.mirror().name(),
                            0,
                            before.map(Push::index).orElse(0L),
                            Push.Stage.PREPARING,
                            false,
                            target,
                            plan.starts());
                    Map<GroupPartition, SeenOffset> seen = new HashMap<>();
                    readers.offsets().forEach((key, found) -> seen.put(key, plan.seen(key, found.offset())));
                    return peers.remember(
                                    local.topicId(), peers.memory(local.name()).withOffsets(seen))
                            .thenCompose(
                                    remembered -> peers.mirror().pushes().start(peers.term(), local.topicId(), push))
                            .thenApply(stored -> null);
                });
    }

    private <T> CompletableFuture<T> retry(Supplier<CompletableFuture<T>> step) {
        return peers.flow().retry(PushPeers.RETRY_MS, peers.mirror().options().pauseMs(Flow.RETRY_MS), step);
    }
}
