package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.failover.tail.Tails;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.StoredRows;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.coordinator.Pushes;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.mirror.undo.core.UndoPlan.Position;
import io.kagami.mirror.undo.core.UndoPlan.Stage;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entry point of this package: runs the undos of one mirror, and removes what the ended ones have left. Used on the mirror's loop only. */
public final class Undos {
    private static final Logger LOG = LoggerFactory.getLogger(Undos.class);

    private static final long SWEEP_RETRY_MS = 10_000;

    /** A leader asks for its rewrite once for each attempt. After so many, and after so long, the undo is abandoned. */
    private static final int ATTEMPTS_MAX = 3;

    private static final long ATTEMPTS_MS = 120_000;

    private record Running(OperationRequest request, UndoRun run, CompletableFuture<List<TopicResult>> results) {}

    private record Attempts(long desiredIndex, int count, long sinceMs) {}

    private final MirrorContext mirror;
    private final StoredRows<UndoPlan> plans;
    private final UndoContext context;

    /** By topic. */
    private final Map<String, Running> running = new HashMap<>();

    private final Map<MirrorPartition, Attempts> attempts = new HashMap<>();

    /** The abandoned plans whose restore this coordinator has begun. */
    private final Set<String> restored = new HashSet<>();

    /** Null unless one is running. */
    private CompletableFuture<Void> sweep;

    private boolean sweepAgain;

    /** @param submit begins or finds the operation of one step */
    public Undos(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            Pushes pushes,
            Tails tails,
            Predecessors predecessors,
            TopicReplacements replacements,
            Function<OperationRequest, CompletionStage<MirrorOperation>> submit) {
        this.mirror = mirror;
        this.plans = new StoredRows<>(mirror, Table.UNDOS, UndoRows::bytes, UndoRows::plan);
        UndoTarget target = pushes.forUndos(topic -> plans.load()
                .thenApply(loaded -> plans.get(topic).map(UndoPlan::saved).orElse(SavedTarget.NONE)));
        this.context = new UndoContext(
                mirror,
                source,
                leaders,
                syncs,
                pushes,
                target,
                tails.appender(),
                plans,
                new StoredUnits(mirror),
                predecessors,
                replacements,
                submit);
    }

    public void begin() {
        sweep();
    }

    public void onMetadata() {
        watchUnfinished();
        if (!ended().isEmpty()) {
            sweep();
        }
    }

    public Runnable command(Operation operation) {
        return () -> {
            UndoProgress.keepAlive(mirror, operation);
            List<String> topics = operation.request().selection().topics();
            Running other = topics.stream()
                    .map(running::get)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse(null);
            CompletableFuture<List<TopicResult>> results = other == null ? start(operation) : join(operation, other);
            mirror.whenDone(
                    results,
                    all -> {
                        all.forEach(operation::add);
                        if (all.isEmpty()) {
                            operation.fail(new LocalCluster.Refused(
                                    Errors.INVALID_REQUEST.code(),
                                    "No selected topic has a mistake to undo. " + Remedy.UNDO_TO_POINT.text(Map.of())
                                            + "."));
                        }
                        operation.finish();
                    },
                    operation::fail);
        };
    }

    private CompletableFuture<List<TopicResult>> start(Operation operation) {
        UndoRun run = new UndoRun(context.with(operation.request().credentials()), operation, this::onFinished);
        Runnable release =
                context.replacements().hold(operation.request().selection().topics());
        if (operation.request().isDryRun()) {
            return run.start().whenComplete((results, failure) -> release.run());
        }
        Running started = new Running(operation.request(), run, new CompletableFuture<>());
        operation.request().selection().topics().forEach(topic -> running.put(topic, started));
        operation.waitingFor(run::progress);
        watchUnfinished();
        // A sweep that began earlier must not delete the new plan.
        Stages.forward(
                sweep().thenCompose(swept -> run.start()).thenCompose(results -> {
                    running.values().removeIf(started::equals);
                    release.run();
                    return sweep().thenApply(swept -> withRemaining(results));
                }),
                started.results());
        return started.results();
    }

    /** Names the records that an undo has taken out of each topic. The sweep has ended the ranges of those that have returned. */
    private List<TopicResult> withRemaining(List<TopicResult> results) {
        Map<String, List<KeptRange>> byTopic = mirror.saved().kept().stream()
                .filter(range -> range.cause() == Cause.UNDONE)
                .collect(Collectors.groupingBy(range -> range.origin().topic()));
        return results.stream()
                .map(result -> withRemaining(result, byTopic.getOrDefault(result.topic(), List.of())))
                .toList();
    }

    private static TopicResult withRemaining(TopicResult result, List<KeptRange> ranges) {
        long records = ranges.stream().mapToLong(KeptRange::records).sum();
        return result.errorCode() != 0 || records == 0
                ? result
                : TopicResults.plus(
                        result,
                        List.of(StatusCode.KEPT_REMAINS
                                .of("kind", Cause.UNDONE, "records", records)
                                .with("bound", ranges.stream().allMatch(KeptRange::isCounted) ? null : "at most")));
    }

    /** The other topics of their undo may still be running. */
    private void onFinished(List<String> topics) {
        topics.forEach(running::remove);
        sweep();
    }

    /** A command that is repeated while it runs gets the same result. */
    private CompletableFuture<List<TopicResult>> join(Operation operation, Running other) {
        List<String> topics = operation.request().selection().topics();
        boolean repeated = other.request().selection().topics().containsAll(topics)
                && (operation.request().toTimeMs() == 0
                        || operation.request().toTimeMs() == other.request().toTimeMs());
        if (!repeated) {
            return completedFuture(topics.stream()
                    .map(topic -> TopicResults.invalidState(
                            topic,
                            StatusCode.UNDO_RUNNING.of(
                                    "operation", other.request().id())))
                    .toList());
        }
        operation.waitingFor(other.run()::progress);
        return operation.request().isDryRun()
                ? completedFuture(topics.stream()
                        .map(topic ->
                                TopicResult.of(topic, Errors.NONE, other.run().progress()))
                        .toList())
                : other.results();
    }

    /** Whether an undo of the topic is running or unfinished, so that nothing which it needs may be removed. It is true while that is unknown. */
    public boolean concerns(String topic) {
        return !plans.isLoaded() || running.containsKey(topic) || context.isUnderWay(topic);
    }

    /** @param reason null if there is none */
    static Notice unfinished(String reason) {
        return StatusCode.UNDO_UNFINISHED.of().with("reason", reason);
    }

    private List<String> unfinishedTopics() {
        return plans.all().keySet().stream()
                .filter(name -> context.isUnderWay(name) && !running.containsKey(name))
                .toList();
    }

    /** Publishes their number, and mirrors those again whose undo was abandoned after its command had ended. The source is unchanged then. */
    private void watchUnfinished() {
        List<String> topics = unfinishedTopics();
        mirror.meters().kept().publishUnfinishedUndos(topics.size());
        for (String name : topics) {
            UndoPlan plan = plans.get(name).orElseThrow();
            if (plan.stage() == Stage.ABANDONED
                    && context.position(name).equals(Optional.of(Position.STOPPED))
                    && restored.add(plan.pin())) {
                mirror.whenDone(
                        mirrorAgain(context.topic(name)), submitted -> {}, failure -> restored.remove(plan.pin()));
            }
        }
    }

    private CompletionStage<?> mirrorAgain(LocalCluster.LocalTopic topic) {
        if (context.predecessors().reinstated(topic).isPresent()) {
            return context.replacements().withdraw(topic);
        }
        TopicRequest selection = new TopicRequest(List.of(CommandText.onlyMatching(topic.name())), List.of(), Set.of());
        return context.submit()
                .apply(new OperationRequest(
                        "undo-restore-" + MirrorOperation.newId(), MirrorOperation.Kind.RESTORE, selection, 0));
    }

    /** Names the topics whose undo needs its command again, and those whose predecessor needs a decision. */
    public List<Notice> notes() {
        Map<Notice, List<String>> recreated = context.predecessors().replaced().stream()
                .map(Predecessor::name)
                .distinct()
                .sorted()
                .collect(Collectors.groupingBy(mirror::predecessorKept, LinkedHashMap::new, Collectors.toList()));
        return Stream.concat(
                        about(unfinished(null), unfinishedTopics()),
                        recreated.entrySet().stream().flatMap(each -> about(each.getKey(), each.getValue())))
                .toList();
    }

    private static Stream<Notice> about(Notice notice, List<String> topics) {
        return topics.isEmpty() ? Stream.empty() : Stream.of(notice.with(Notice.SUBJECTS, Texts.some(topics)));
    }

    public CompletionStage<Map<MirrorPartition, LogRewrite>> rewritesOf(List<MirrorPartition> partitions) {
        return plans.load()
                .thenCompose(loaded -> {
                    Map<String, UndoPlan> abandoned = new TreeMap<>();
                    partitions.forEach(id -> planOf(id)
                            .filter(plan -> plan.stage() == Stage.PLANNED && isHopeless(id, plan))
                            .ifPresent(plan -> abandoned.put(id.topic(), plan.with(Stage.ABANDONED))));
                    return plans.put(abandoned);
                })
                .thenApply(stored -> {
                    Map<MirrorPartition, LogRewrite> rewrites = new LinkedHashMap<>();
                    partitions.forEach(id -> planOf(id)
                            .ifPresent(plan -> rewrites.put(
                                    id,
                                    plan.stage() == Stage.ABANDONED
                                            ? LogRewrite.ROLLBACK
                                            : plan.rewrites().get(id.partition()))));
                    return rewrites;
                });
    }

    private Optional<UndoPlan> planOf(MirrorPartition id) {
        return plans.get(id.topic())
                .filter(plan ->
                        plan.topicId().equals(id.topicId()) && plan.rewrites().containsKey(id.partition()));
    }

    private boolean isHopeless(MirrorPartition id, UndoPlan plan) {
        long nowMs = mirror.executor().elapsedMs();
        Attempts all = attempts.compute(
                id,
                (same, before) -> before == null || before.desiredIndex() != plan.desiredIndex()
                        ? new Attempts(plan.desiredIndex(), 1, nowMs)
                        : new Attempts(before.desiredIndex(), before.count() + 1, before.sinceMs()));
        return all.count() >= ATTEMPTS_MAX && nowMs - all.sinceMs() >= ATTEMPTS_MS;
    }

    /** The topics whose plan no step needs any more. */
    private List<String> ended() {
        return plans.all().keySet().stream()
                .filter(name -> !running.containsKey(name) && !context.isUnderWay(name) && !isBeingStopped(name))
                .toList();
    }

    /** The stop of an undo can outlast the undo's own operation. */
    private boolean isBeingStopped(String name) {
        return mirror.cluster().operations().of(mirror.name()).stream()
                .map(StoredOperation::request)
                .anyMatch(request -> request != null
                        && request.kind() == MirrorOperation.Kind.STOP
                        && request.selection().permits().contains(Mark.UNDO)
                        && request.forcesStopOf(name));
    }

    /** Completes when no sweep is running, also after a failure, which is retried later. */
    private CompletableFuture<Void> sweep() {
        if (sweep != null) {
            sweepAgain = true;
            return sweep;
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        sweep = done;
        sweepAgain = false;
        mirror.whenDone(
                context.predecessors()
                        .load()
                        .thenCompose(loaded -> plans.load())
                        .thenCompose(loaded -> mirror.flow().each(ended(), 1, this::remove))
                        .thenCompose(removed -> context.units()
                                .removeIf(name -> !running.containsKey(name) && !context.isUnderWay(name))),
                removed -> {
                    sweep = null;
                    watchUnfinished();
                    Stages.forward(sweepAgain && !ended().isEmpty() ? sweep() : completedFuture(null), done);
                },
                failure -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Cannot remove what an undo has left; retrying");
                    sweep = null;
                    mirror.executor().after(SWEEP_RETRY_MS, this::sweep);
                    done.complete(null);
                });
        return done;
    }

    private CompletableFuture<Void> remove(String name) {
        UndoPlan plan = plans.get(name).orElseThrow();
        boolean undone = context.position(name).equals(Optional.of(Position.HANDED_OVER));
        Flow flow = mirror.flow();
        attempts.keySet().removeIf(id -> id.topic().equals(name));
        restored.remove(plan.pin());
        return (undone
                        ? context.predecessors()
                                .remove(plan.topicId())
                                .thenCompose(removed -> new ReturnedRecords(mirror, name, plan).settle())
                        : completedFuture(null))
                .thenCompose(
                        removed -> plan.hasPoint() ? flow.on(mirror.points().unpin(plan.pin())) : completedFuture(null))
                .thenCompose(unpinned -> context.appender().prune())
                .thenCompose(pruned -> plans.get(name).equals(Optional.of(plan))
                        ? plans.remove(List.of(name))
                        : completedFuture(null));
    }
}
