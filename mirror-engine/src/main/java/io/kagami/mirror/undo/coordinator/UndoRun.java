package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.failover.stop.core.StopRules;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.undo.coordinator.UndoProgress.Step;
import io.kagami.mirror.undo.core.Mistake;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.mirror.undo.core.UndoPlan.Position;
import io.kagami.mirror.undo.core.UndoPlan.Stage;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/**
 * One undo. It takes each step for all topics that need it, which their roles and stored plans show, so a successor or a repeated command continues
 * it. The source is first changed by the push. Used on the mirror's loop only.
 */
final class UndoRun {
    /** What the steps report that the operator must know. */
    private static final List<StatusCode> PASSED_ON = List.of(
            StatusCode.PUSH_SALVAGED,
            StatusCode.PUSH_OFFSETS_NOT_RESTORED,
            StatusCode.HANDOVER_OFFSETS_CHANGED,
            StatusCode.HANDOVER_SKIPS_GROUPS,
            StatusCode.PUSH_CONFIGS_CHANGED);

    /** What only the preview says. */
    private static final List<StatusCode> FORECASTS = List.of(
            StatusCode.UNDO_APPLICATIONS,
            StatusCode.UNDO_RECREATES,
            StatusCode.UNDO_APPENDS,
            StatusCode.UNDO_MARKERS,
            StatusCode.UNDO_PLACEHOLDERS,
            StatusCode.PUSH_ADVANCES,
            StatusCode.PUSH_FILLERS,
            StatusCode.PUSH_HOLES);

    private static final int PUSHES_MAX = 3;

    private final UndoContext context;
    private final MirrorContext mirror;
    private final Operation operation;
    private final UndoProgress progress;
    private final UndoReview review;
    private final ApplicationWatch applications;

    /** The topics to undo, with what there is to say of them. */
    private final Map<String, List<Notice>> topics = new TreeMap<>();

    private final Map<String, Long> appended = new HashMap<>();

    UndoRun(UndoContext context, Operation operation) {
        this.context = context;
        this.mirror = context.mirror();
        this.operation = operation;
        this.progress = new UndoProgress(context, operation);
        this.review = new UndoReview(context, operation.request());
        this.applications = new ApplicationWatch(context);
    }

    Notice progress() {
        return progress.notice();
    }

    /** Never fails. */
    CompletableFuture<List<TopicResult>> run() {
        List<String> names = operation.request().selection().topics();
        return context.retry(context.plans()::load)
                .thenCompose(loaded ->
                        operation.request().isDryRun() ? completedFuture(null) : progress.awaitRunningSteps(names))
                .thenCompose(ended -> review.admit(
                        names.stream().filter(name -> !continues(name)).toList()))
                .thenCompose(admitted -> {
                    topics.putAll(review.notices());
                    return operation.request().isDryRun() || !review.refusals().isEmpty()
                            ? completedFuture(null)
                            : steps();
                })
                .handle((done, failure) -> results(failure == null ? null : Causes.of(failure)));
    }

    /** Whether the topic needs no review, because its undo has begun before, or is refused for what has happened since. */
    private boolean continues(String name) {
        if (context.isUnderWay(name)) {
            UndoPlan plan = context.plans().get(name).orElseThrow();
            boolean toPoint = operation.request().selection().permits().contains(Permit.TO_POINT);
            topics.put(name, operation.request().isDryRun() ? List.of(Undos.unfinished(null)) : List.of());
            if (toPoint && !plan.hasPoint()) {
                review.refusals()
                        .put(
                                name,
                                StatusCode.UNDO_IMPOSSIBLE.of(
                                        "its earlier undo has not finished; repeat that one without --to"));
            } else if (toPoint && plan.toTimeMs() != operation.request().toTimeMs()) {
                review.refusals()
                        .put(
                                name,
                                StatusCode.UNDO_IMPOSSIBLE.of("its undo to " + Times.format(plan.toTimeMs())
                                        + " has not finished; repeat the command without --to to continue that one"));
            }
            return true;
        }
        Optional<LocalTopic> changed =
                mirror.cluster().topic(name).filter(topic -> operation.isResumed() && operation.precedes(topic));
        if (changed.isPresent() && changed.get().role().trigger() == TopicRole.Trigger.HANDOVER) {
            topics.put(name, List.of());
        } else if (changed.isPresent()) {
            review.refusals().put(name, StatusCode.SUPERSEDED.of());
        } else if (operation.expiry(name).isPresent()) {
            review.refusals().put(name, StatusCode.OPERATION_EXPIRED.of());
        }
        return topics.containsKey(name) || review.refusals().containsKey(name);
    }

    private List<String> at(Position position) {
        return topics.keySet().stream()
                .filter(name -> context.position(name).equals(Optional.of(position)))
                .toList();
    }

    private CompletableFuture<Void> steps() {
        return stop().thenCompose(stopped -> prepare())
                .thenCompose(prepared -> push(1))
                .thenCompose(pushed -> handOver());
    }

    private CompletableFuture<Void> stop() {
        List<String> mirrored = List.copyOf(review.notices().keySet());
        progress.begin(Step.WAIT);
        return progress.await(false, () -> review.look(mirrored)
                        .thenApply(this::requirePossible)
                        .thenCompose(this::obstacle))
                .thenCompose(quiet -> mirrored.isEmpty()
                        ? completedFuture(null)
                        : context.syncs().now(mirrored))
                .thenCompose(synced -> review.settled(mirrored))
                .thenApply(this::requirePossible)
                .thenCompose(reviews -> context.flow()
                        .each(reviews, UndoContext.TOPICS_AT_ONCE, review::requirePlaces)
                        .thenApply(placed -> reviews))
                .thenCompose(this::stop)
                .thenCompose(recorded -> progress.await(true, () -> context.leaders()
                        .statuses(at(Position.STOPPING))
                        .thenApply(statuses -> at(Position.STOPPING).isEmpty()
                                ? Optional.empty()
                                : Optional.of(StopRules.waitingFor(statuses.all())
                                        .map(UndoProgress::detailOf)
                                        .orElse("the partitions are being released")))));
    }

    private List<TopicReview> requirePossible(List<TopicReview> reviews) {
        review.refusals().values().stream().findFirst().ifPresent(cause -> {
            throw new Halt(
                    cause.is(StatusCode.TOPIC_PAUSED)
                            ? StatusCode.UNDO_NOT_BEGUN.of(
                                    "a pause has cancelled the undo; the topic stays paused until you resume it")
                            : cause);
        });
        reviews.forEach(TopicReview::requirePossible);
        return reviews;
    }

    private CompletableFuture<Optional<String>> obstacle(List<TopicReview> reviews) {
        return context.flow()
                .each(reviews, UndoContext.TOPICS_AT_ONCE, each -> applications
                        .users(each.topic(), each.source())
                        .thenApply(users -> users.or(
                                () -> each.obstacle().map(reason -> each.topic().name() + ": " + reason))))
                .thenApply(UndoRun::joined);
    }

    private static Optional<String> joined(List<Optional<String>> reasons) {
        return Optional.of(reasons.stream().flatMap(Optional::stream).toList())
                .filter(found -> !found.isEmpty())
                .map(Texts::some);
    }

    /** A group must not skip input whose output was lost with a deleted topic, so that topic's groups go to their covered offsets. */
    private CompletableFuture<?> stop(List<TopicReview> reviews) {
        progress.begin(Step.STOP);
        Map<String, UndoPlan> plans = new TreeMap<>();
        reviews.forEach(each ->
                plans.put(each.topic().name(), each.plan(operation.request().toTimeMs())));
        Map<Boolean, List<String>> replaced = reviews.stream()
                .collect(Collectors.partitioningBy(
                        each -> each.mistake().filter(Mistake::replacesTopic).isPresent(),
                        Collectors.mapping(each -> each.topic().name(), Collectors.toList())));
        return context.flow()
                .each(
                        plans.keySet(),
                        1,
                        name -> context.retry(() -> context.plans().put(Map.of(name, plans.get(name)))))
                .thenCompose(stored -> context.flow()
                        .each(
                                plans.values().stream()
                                        .filter(UndoPlan::hasPoint)
                                        .toList(),
                                1,
                                plan -> context.retry(() -> mirror.points().pin(plan.pin(), plan.point()))))
                .thenCompose(pinned -> stop(replaced.get(false), Permit.LATEST_OFFSETS))
                .thenCompose(stopped -> stop(replaced.get(true), Permit.COVERED_OFFSETS));
    }

    /** The stop's command can end before a long rewrite, which continues. */
    private CompletableFuture<Void> stop(List<String> names, Permit offsets) {
        if (!at(Position.UNSTOPPED).containsAll(names)) {
            throw new Halt(StatusCode.SUPERSEDED.of());
        }
        return progress.run(Kind.STOP, names, Permit.UNDO, Permit.FORCE, Permit.NO_OFFSET_GAP, offsets)
                .handle((results, failure) -> {
                    if (!names.stream().allMatch(context::isUnderWay)) {
                        if (failure != null) {
                            throw new CompletionException(Causes.of(failure));
                        }
                        requireSuccess(results);
                        throw new Halt(StatusCode.SUPERSEDED.of());
                    }
                    return null;
                });
    }

    private void requireSuccess(List<TopicResult> results) {
        for (TopicResult result : results) {
            topics.computeIfPresent(result.topic(), (name, notices) -> Stream.concat(
                            notices.stream(), result.causes().stream().filter(cause -> PASSED_ON.stream()
                                    .anyMatch(cause::is)))
                    .distinct()
                    .toList());
        }
        results.stream().filter(result -> result.errorCode() != 0).findFirst().ifPresent(result -> {
            throw result.causes().isEmpty()
                    ? new LocalCluster.Refused(result.errorCode(), result.topic() + ": " + result.errorMessage())
                    : new Halt(result.causes().get(0));
        });
    }

    private List<String> in(Stage stage) {
        return at(Position.STOPPED).stream()
                .filter(name -> context.plans().get(name).orElseThrow().stage() == stage)
                .toList();
    }

    private CompletableFuture<?> prepare() {
        if (!in(Stage.ABANDONED).isEmpty()) {
            return giveUp();
        }
        Map<String, List<String>> byPoint = in(Stage.PLANNED).stream()
                .collect(Collectors.groupingBy(
                        name -> context.plans().get(name).orElseThrow().point(), TreeMap::new, Collectors.toList()));
        return context.flow().each(byPoint.entrySet(), 1, together -> past(together.getKey(), together.getValue())
                .thenCompose(past -> prepare(together.getValue(), past)));
    }

    private CompletableFuture<Optional<PastState>> past(String point, List<String> names) {
        return point.isEmpty()
                ? completedFuture(Optional.empty())
                : context.retry(() -> mirror.points().load(mirror.name(), names, point))
                        .thenApply(found -> Optional.of(PastState.of(
                                mirror,
                                found,
                                context.plans().get(names.get(0)).orElseThrow().transactional())));
    }

    /** The topics of a point get their stage together, because their group offsets are chosen together. */
    private CompletableFuture<?> prepare(List<String> names, Optional<PastState> past) {
        return context.deletions(names.stream()
                        .map(name -> context.topic(name).topicId())
                        .toList())
                .thenCompose(deletions -> context.flow()
                        .each(names, UndoContext.TOPICS_AT_ONCE, name -> new StoppedTopic(context, context.topic(name))
                                .prepare(past, deletions)))
                .thenCompose(prepared -> context.retry(() -> context.plans()
                        .put(names.stream().collect(Collectors.toMap(name -> name, name -> context.plans()
                                .get(name)
                                .orElseThrow()
                                .with(Stage.PREPARED))))));
    }

    /** The source is as it was, so mirroring can continue. */
    private CompletableFuture<?> giveUp() {

        return progress.run(
                        Kind.RESTORE,
                        Stream.concat(in(Stage.ABANDONED).stream(), in(Stage.PLANNED).stream())
                                .toList())
                .thenAccept(results -> {
                    requireSuccess(results);
                    throw new Halt(StatusCode.UNDO_GIVEN_UP.of());
                });
    }

    /** A write that slips into the new topic fails the push. The next attempt waits for that producer, and salvages its records. */
    private CompletableFuture<Void> push(int attempt) {
        return push().exceptionallyCompose(failure -> attempt < PUSHES_MAX
                        && pushed().stream()
                                .anyMatch(topic -> topic.push().divergence().isPresent())
                ? push(attempt + 1)
                : CompletableFuture.failedFuture(failure));
    }

    /** A write that slips in before the source's topic is deleted makes the push refuse, and is appended by the next attempt. */
    private CompletableFuture<Void> push() {
        return resumePushes()
                .thenCompose(resumed -> progress.await(false, () -> takeOver(at(Position.STOPPED))
                        .thenCompose(appendedAll -> {
                            progress.begin(Step.PUSH);
                            return progress.run(
                                    Kind.PUSH,
                                    Stream.concat(at(Position.STOPPED).stream(), failedPushes().stream())
                                            .toList(),
                                    Permit.UNDO,
                                    Permit.RECREATE);
                        })
                        .thenApply(results -> {
                            Predicate<TopicResult> inUse = result -> result.causes().stream()
                                    .anyMatch(cause -> cause.is(StatusCode.PUSH_ACTIVE_WRITERS));
                            requireSuccess(
                                    results.stream().filter(inUse.negate()).toList());
                            return results.stream()
                                    .filter(inUse)
                                    .map(result -> result.topic() + ": producers are writing")
                                    .findFirst();
                        })))
                .thenCompose(started -> progress.await(true, this::backlog));
    }

    private List<LocalPushes.PushedTopic> pushed() {
        return at(Position.PUSHED).stream()
                .flatMap(name -> mirror.pushed(name).stream())
                .toList();
    }

    private List<String> failedPushes() {
        return pushed().stream()
                .filter(topic -> topic.push().failure().isPresent())
                .map(LocalPushes.PushedTopic::name)
                .toList();
    }

    /** A push that fails again is created anew. */
    private CompletableFuture<?> resumePushes() {
        return context.pushes()
                .resume(pushed().stream().filter(topic -> topic.push().paused()).toList())
                .thenCompose(resumed -> context.pushes()
                        .recover(pushed().stream()
                                .filter(topic -> topic.push().failure().isPresent()
                                        && topic.push().divergence().isEmpty())
                                .toList()));
    }

    private CompletableFuture<?> takeOver(List<String> names) {
        Map<String, UndoTarget.State> sources = new HashMap<>();
        progress.begin(Step.APPEND);
        return progress.await(false, () -> context.flow()
                        .each(
                                Stream.concat(names.stream(), failedPushes().stream())
                                        .toList(),
                                UndoContext.TOPICS_AT_ONCE,
                                name -> context.retry(() -> context.target().read(context.topic(name)))
                                        .thenCompose(source -> {
                                            sources.put(name, source);
                                            return applications.users(context.topic(name), source);
                                        }))
                        .thenApply(UndoRun::joined))
                .thenCompose(
                        quiet -> context.flow().each(names, 1, name -> new StoppedTopic(context, context.topic(name))
                                .takeOver(
                                        sources.get(name),
                                        records -> progress.show(
                                                name + ": " + appended.merge(name, records, Long::sum) + " records"))));
    }

    private CompletableFuture<Optional<String>> backlog() {
        List<LocalPushes.PushedTopic> pushed = pushed();
        pushed.stream()
                .flatMap(topic -> topic
                        .push()
                        .failure()
                        .or(() -> Optional.of(StatusCode.TOPIC_PAUSED.of())
                                .filter(paused -> topic.push().paused()))
                        .stream())
                .findFirst()
                .ifPresent(cause -> {
                    throw new Halt(cause);
                });
        return context.pushes()
                .describe(
                        pushed.stream()
                                .filter(topic -> !topic.push().stage().isReadOnly())
                                .toList(),
                        true)
                .thenApply(described -> {
                    List<MirrorPartitionDescription> parts = described.stream()
                            .flatMap(topic -> topic.partitions().stream())
                            .toList();
                    long offsets = parts.stream()
                            .mapToLong(part -> Math.max(0, part.lag()))
                            .sum();
                    return parts.stream().allMatch(part -> part.lag() == 0)
                                    && pushed.stream()
                                            .noneMatch(topic -> topic.push().hasFillers())
                            ? Optional.empty()
                            : Optional.of(parts.stream()
                                    .flatMap(part -> part.notes().stream())
                                    .filter(note -> !note.is(StatusCode.PUSH_SKIPPED))
                                    .map(Notice::cause)
                                    .findFirst()
                                    .orElse(offsets + " offsets are left"));
                });
    }

    /** The source gets the configs from before the mistake, even where they remove more than its present ones. */
    private CompletableFuture<Void> handOver() {
        progress.begin(Step.HANDOVER);
        return progress.run(Kind.HANDOVER, at(Position.PUSHED), Permit.UNDO, Permit.ACCEPT_CONFIG)
                .thenAccept(this::requireSuccess);
    }

    private boolean isDone(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> operation.precedes(topic) && topic.role().trigger() == TopicRole.Trigger.HANDOVER)
                .isPresent();
    }

    /** @param failure null if there is none */
    private List<TopicResult> results(Throwable failure) {
        List<TopicResult> results = new ArrayList<>();
        Notice cause = failure == null
                ? null
                : failure instanceof Halt halt ? halt.notice() : StatusCode.UNDO_NOT_BEGUN.of(Texts.reason(failure));
        Map<String, Notice> refusals = failure == null ? review.refusals() : Map.of();
        refusals.forEach((name, refusal) -> results.add(TopicResults.invalidState(name, refusal)));
        Set<String> names = new TreeSet<>(
                failure != null && topics.isEmpty()
                        ? operation.request().selection().topics()
                        : topics.keySet());
        names.removeAll(refusals.keySet());
        for (String name : names) {
            List<Notice> notices = topics.getOrDefault(name, List.of());
            if (!refusals.isEmpty() && !isDone(name)) {
                String reason = "the topics are undone together, and "
                        + refusals.keySet().iterator().next() + " is refused";
                results.add(TopicResults.invalidState(
                        name,
                        context.isUnderWay(name) ? Undos.unfinished(reason) : StatusCode.UNDO_NOT_BEGUN.of(reason)));
            } else if (failure == null && operation.request().isDryRun()) {
                results.add(TopicResult.of(name, Errors.NONE, notices.toArray(Notice[]::new)));
            } else if (isDone(name)) {
                results.add(TopicResult.of(name, Errors.NONE, outcome(name, notices)));
            } else if (context.isUnderWay(name)) {
                // The remedy of a step's own failure would not finish the undo.
                results.add(TopicResults.invalidState(
                        name,
                        failure instanceof Halt
                                ? Undos.unfinished(cause.cause()).with("cause", cause.code())
                                : Undos.unfinished(failure == null ? null : Texts.reason(failure))));
            } else {
                results.add(
                        TopicResults.invalidState(name, Objects.requireNonNullElse(cause, StatusCode.SUPERSEDED.of())));
            }
        }
        return results;
    }

    private Notice[] outcome(String name, List<Notice> notices) {
        Stream<Notice> past =
                notices.stream().filter(notice -> FORECASTS.stream().noneMatch(notice::is));
        Stream<Notice> added = Stream.ofNullable(appended.get(name))
                .filter(records -> records > 0)
                .map(StatusCode.UNDO_APPENDS::of);
        return Stream.of(Stream.of(StatusCode.UNDONE.of()), past, added)
                .flatMap(each -> each)
                .toArray(Notice[]::new);
    }
}
