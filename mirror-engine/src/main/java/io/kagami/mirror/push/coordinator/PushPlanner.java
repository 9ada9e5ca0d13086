package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.Recreation;
import io.kagami.mirror.core.push.TargetMemory.SavedOffset;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.HistoryStep;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.coordinator.TargetContents.Absent;
import io.kagami.mirror.push.coordinator.TargetContents.Present;
import io.kagami.mirror.push.coordinator.TargetContents.Unread;
import io.kagami.mirror.push.coordinator.TargetReaders.Readers;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads the facts from which {@link TopicChoice} and {@link PushPlan} decide. It changes nothing. A read that fails with a {@link Halt} becomes a refusal.
 * Used on the mirror's loop only.
 *
 * @param named whether the command names the topic, instead of selecting it by a pattern
 */
record PushPlanner(PushPeers peers, TopicFacts facts, boolean named) {
    /** How long the target's end offsets must stand still. */
    private static final long QUIET_MS = 2_000;

    private static final int ROUND_TRIPS = 5;

    CompletableFuture<PushPlan> plan() {
        requireOtherCluster();
        return orUnread(List.of(), this::readContents)
                .thenApply(contents -> PushPlan.of(TopicChoice.of(facts, contents)))
                .thenCompose(whileOpen(this::surveyNewTopic))
                .thenCompose(whileOpen(this::measureRoundTrip))
                .thenCompose(whileOpen(this::readOutlook))
                .thenCompose(whileOpen(this::readGroups))
                .thenCompose(this::readOrigin)
                .thenCompose(this::readRights);
    }

    /** A service that forbids markers may also lack topic IDs, which must show before the topic is created. */
    private CompletableFuture<PushPlan> readRights(PushPlan plan) {
        return peers.topics()
                .mayWriteMarkers(name())
                .thenCompose(may -> may || facts.target().exists()
                        ? completedFuture(plan.afterRights(may))
                        : peers.topics()
                                .hasTopicIds(facts.target().controller())
                                .thenApply(ids -> ids
                                        ? plan.afterRights(false)
                                        : plan.refuse(
                                                StatusCode.PUSH_UNSUPPORTED.of("reason", "its topics have no IDs"))));
    }

    private String name() {
        return facts.local().name();
    }

    private static Function<PushPlan, CompletableFuture<PushPlan>> whileOpen(
            Function<PushPlan, CompletableFuture<PushPlan>> read) {
        return plan -> plan.isOpen() ? orRefused(plan, read) : completedFuture(plan);
    }

    private static CompletableFuture<PushPlan> orRefused(
            PushPlan plan, Function<PushPlan, CompletableFuture<PushPlan>> read) {
        return unlessHalted(() -> read.apply(plan), plan::refuse);
    }

    private static CompletableFuture<TargetContents> orUnread(
            List<TargetLog> logs, Supplier<CompletableFuture<TargetContents>> read) {
        return unlessHalted(read, cause -> new Unread(logs, Optional.of(cause)));
    }

    private static <T> CompletableFuture<T> unlessHalted(
            Supplier<CompletableFuture<T>> read, Function<Notice, T> halted) {
        return Flow.attempt(read)
                .exceptionallyCompose(failure -> Causes.of(failure) instanceof Halt halt
                        ? completedFuture(halted.apply(halt.notice()))
                        : CompletableFuture.failedFuture(failure));
    }

    private void requireOtherCluster() {
        LocalTopic local = facts.local();
        if (local.role().isWrittenByMirror()
                && facts.policy().push().refusesSourcesClusterId()
                && !peers.origins().isOtherSource(local.mirror())) {
            throw new Halt(StatusCode.PUSH_TO_SOURCE.of("mirror", local.mirror()));
        }
    }

    /** The logs of a refused topic still show whether it may be an unrelated one. */
    private CompletableFuture<TargetContents> readContents() {
        Topic target = facts.target();
        Optional<Notice> refusal = facts.refusal();
        boolean readable = target.allows(AclOperation.READ);
        if (refusal.isPresent() && readable && !target.id().equals(Uuid.ZERO_UUID)) {
            return peers.logsOf(target).thenApply(logs -> new Unread(logs, refusal));
        } else if (refusal.isPresent() || !readable || !target.allows(AclOperation.DESCRIBE_CONFIGS)) {
            return completedFuture(new Unread(List.of(), refusal));
        } else if (!target.exists()) {
            return peers.topics()
                    .template(target, facts.local().partitions())
                    .thenApply(defaults -> new Absent(defaults.orElseThrow(() -> new Refused(
                            Errors.TOPIC_ALREADY_EXISTS.code(),
                            "the topic is being created or deleted on the target"))));
        }
        return peers.topics()
                .configs(name(), target.controller())
                .thenCompose(described -> peers.logsOf(target)
                        .thenCompose(logs -> orUnread(
                                logs,
                                () -> awaitSilence(logs).thenCompose(writers -> compare(described, logs, writers)))));
    }

    /** Completes with the producers that have recently written. An undo has waited for the slow ones itself, and a move knows who has written the last records. */
    private CompletableFuture<SortedSet<Long>> awaitSilence(List<TargetLog> logs) {
        TargetWriters writers = new TargetWriters(peers, facts);
        boolean watches =
                facts.policy().push().watchesUnusedTopic() || logs.stream().anyMatch(log -> log.endOffset() > 0);
        return peers.flow()
                .delay(watches ? QUIET_MS : 0)
                .thenCompose(later -> writers.requireQuiet(logs))
                .thenCompose(still -> writers.find(logs))
                .thenApply(found -> {
                    if (!facts.options().undo()
                            && !facts.policy().push().continuesLiveTopics()
                            && !found.producers().haveStopped()) {
                        throw new Halt(StatusCode.PUSH_SLOW_WRITERS.of(
                                "seconds", found.producers().quietSeconds()));
                    }
                    return found.ids();
                });
    }

    private CompletableFuture<TargetContents> compare(
            TargetConfigs described, List<TargetLog> logs, SortedSet<Long> writers) {
        Template template = facts.template(described);
        if (facts.mismatch(template).isPresent()) {
            return completedFuture(new Present(described, logs, writers, Surveys.NONE, Optional.empty()));
        }
        return survey(template, logs, false)
                .thenCompose(surveys -> compareHistory(template, logs, surveys)
                        .thenApply(difference -> new Present(described, logs, writers, surveys, difference)));
    }

    /** @param logs those that the target has now */
    private CompletableFuture<Surveys> survey(Template template, List<TargetLog> logs, boolean recreates) {
        boolean empty = logs.stream().allMatch(TargetLog::isEmpty);
        boolean pushedAll =
                recreates || empty || facts.earlier().filter(Push::isAllPushed).isPresent();
        boolean inUse = facts.policy().push().continuesLiveTopics()
                && !empty
                && facts.earlier().filter(Push::hasFillers).isEmpty();
        // Only a new topic gets rid of fillers that no cleaner removes, and an undo has stopped the applications.
        return new TargetCleaner(peers, pushedAll && !facts.options().undo())
                .obstacle(trial(template), facts.sweepingConfigs(template, recreates), pushedAll)
                .thenApply(obstacle -> obstacle.orElse(inUse ? TargetCleaner.IN_USE : null))
                .thenCompose(noFillers -> mustFill()
                        .thenCompose(fills -> peers.flow()
                                .each(peers.mirror().partitionsOf(facts.local()), PushPeers.PARTITIONS_AT_ONCE, id -> {
                                    TargetLog log = recreates || id.partition() >= logs.size()
                                            ? TargetLog.NEW
                                            : logs.get(id.partition());
                                    PushCalls.Target partition = facts.partition(template, log, noFillers == null)
                                            .filling(fills);
                                    return peers.atLeader(id, leader -> leader.survey(id, partition));
                                })
                                .thenApply(found -> new Surveys(found, noFillers))));
    }

    /** Whether empty records advance a new log by even a few offsets. That needs DELETE, unless markers can do it. */
    private CompletableFuture<Boolean> mustFill() {
        return facts.target().allows(AclOperation.DELETE)
                ? completedFuture(true)
                : peers.topics().mayWriteMarkers(name()).thenApply(may -> !may);
    }

    private ConfigTrial trial(Template template) {
        return new ConfigTrial(peers.topics(), facts.target(), facts.local().partitions(), template);
    }

    private CompletableFuture<Optional<Notice>> compareHistory(
            Template template, List<TargetLog> logs, Surveys surveys) {
        if (!surveys.obstacles().isEmpty() || !facts.needsWholeComparison()) {
            return completedFuture(Optional.empty());
        }
        return peers.flow()
                .each(
                        peers.mirror().partitionsOf(facts.local()).subList(0, logs.size()),
                        PushPeers.PARTITIONS_AT_ONCE,
                        id -> compareHistory(
                                id, facts.partition(template, logs.get(id.partition()), surveys.allowFillers())))
                .thenApply(all -> all.stream().flatMap(Optional::stream).findFirst());
    }

    private CompletableFuture<Optional<Notice>> compareHistory(MirrorPartition id, PushCalls.Target partition) {
        Function<HistoryStep, CompletionStage<HistoryStep>> next =
                step -> peers.atLeader(id, leader -> leader.compareHistory(id, partition, step.nextOffset()));
        return peers.flow()
                .iterate(
                        new HistoryStep(partition.log().startOffset(), null),
                        step -> step.difference() != null
                                || step.nextOffset() >= partition.log().endOffset(),
                        step -> peers.flow().retry(PushPeers.RETRY_MS, () -> next.apply(step)))
                .thenApply(last -> Optional.ofNullable(last.difference())
                        .map(found -> found.with(Notice.SUBJECTS, "partition " + id.partition())));
    }

    private CompletableFuture<PushPlan> surveyNewTopic(PushPlan plan) {
        TopicChoice choice = plan.choice();
        if (choice.action() == TopicChoice.Action.CONTINUE) {
            return completedFuture(plan);
        } else if (choice.template().replicas() > facts.target().brokers().size()) {
            throw new Refused(
                    Errors.INVALID_REPLICATION_FACTOR.code(),
                    "the topic cannot be recreated with " + choice.template().replicas()
                            + " replicas; start the target's missing brokers");
        }
        // Nothing is deleted unless the target permits a creation.
        CompletableFuture<?> permitted = choice.recreates()
                ? peers.topics().template(facts.target(), facts.local().partitions())
                : completedFuture(null);
        return permitted
                .thenCompose(mayCreate -> survey(choice.template(), choice.logs(), choice.recreates()))
                .thenApply(plan::afterNewSurveys);
    }

    /** The least of a few, because the plans of other topics share the connection. Only transactions depend on it. */
    private CompletableFuture<PushPlan> measureRoundTrip(PushPlan plan) {
        if (plan.surveys().cost().transactionRate() == 0) {
            return completedFuture(plan.afterRoundTrip(0));
        }
        return peers.flow()
                .each(IntStream.range(0, ROUND_TRIPS).boxed().toList(), 1, attempt -> {
                    long sentAtMs = peers.flow().loop().elapsedMs();
                    return peers.client()
                            .sendToAny(MetadataCalls.clusterId())
                            .thenApply(id -> peers.flow().loop().elapsedMs() - sentAtMs);
                })
                .thenApply(times -> plan.afterRoundTrip(Collections.min(times)));
    }

    /** The configs are tried even if the outlook refuses, so that one command names both. */
    private CompletableFuture<PushPlan> readOutlook(PushPlan plan) {
        if (!facts.target().allows(AclOperation.ALTER_CONFIGS)) {
            return completedFuture(plan);
        }
        long compactionLagMs =
                plan.surveys().allowFillers() ? plan.finalConfigs().compactionLagMs() : -1;
        return peers.outlook(peers.mirror().copyOf(facts.local()), plan::firstOffset, Map.of(), compactionLagMs)
                .thenCompose(outlook -> orRefused(plan.afterOutlook(outlook), this::tryConfigs));
    }

    private CompletableFuture<PushPlan> tryConfigs(PushPlan plan) {
        return trial(plan.choice().template()).run(plan.configs()).thenApply(plan::afterTrial);
    }

    private CompletableFuture<PushPlan> readGroups(PushPlan plan) {
        return (facts.target().exists() ? peers.readers().of(facts.target()) : completedFuture(Readers.NONE))
                .thenCompose(readers -> orRefused(plan.afterGroups(readers), this::previewDroppedOffsets));
    }

    private CompletableFuture<PushPlan> previewDroppedOffsets(PushPlan plan) {
        if (!plan.choice().recreates() && facts.interrupted().isEmpty()) {
            return completedFuture(plan);
        }
        Map<GroupPartition, SavedOffset> offsets = facts.interrupted()
                .map(Recreation::offsets)
                .orElse(plan.readers().offsets());
        return DroppedOffsets.preview(peers, offsets, plan.readers()).thenApply(plan::note);
    }

    private CompletableFuture<PushPlan> readOrigin(PushPlan plan) {
        OriginCheck origin = new OriginCheck(peers, facts.local(), named);
        boolean blocked = plan.isRefused() && !facts.options().mayRecreate();
        return (plan.choice().mayBeUnrelated()
                        ? origin.ofConflict(facts.target().id(), blocked)
                        : completedFuture(origin.notice()))
                .thenApply(plan::afterOrigin);
    }
}
