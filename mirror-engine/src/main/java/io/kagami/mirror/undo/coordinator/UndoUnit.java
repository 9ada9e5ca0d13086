package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.failover.stop.core.StopRules;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.push.core.TargetConfigs;
import io.kagami.mirror.undo.coordinator.UndoProgress.Step;
import io.kagami.mirror.undo.core.Mistake;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.mirror.undo.core.UndoPlan.Position;
import io.kagami.mirror.undo.core.UndoPlan.Stage;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The topics of an undo that finish together. It takes each step for all of them that need it, which their roles and stored plans show, so a successor
 * or a repeated command continues it. The source is first changed by the push. Used on the mirror's loop only.
 */
final class UndoUnit {
    private static final int PUSHES_MAX = 3;

    private final UndoContext context;
    private final MirrorContext mirror;
    private final Operation operation;
    private final UndoReview review;
    private final UndoNotes notes;
    private final List<String> topics;
    private final UndoProgress progress;

    /** Each attempt has its own, because the writes of the last one are no application's. */
    private ApplicationWatch applications;

    UndoUnit(UndoContext context, Operation operation, UndoReview review, UndoNotes notes, List<String> topics) {
        this.context = context;
        this.mirror = context.mirror();
        this.operation = operation;
        this.review = review;
        this.notes = notes;
        this.topics = topics;
        this.progress = new UndoProgress(context, operation, topics.get(0), topics);
        this.applications = new ApplicationWatch(context);
    }

    UndoProgress progress() {
        return progress;
    }

    private List<String> at(Position position) {
        return topics.stream()
                .filter(name -> context.position(name).equals(Optional.of(position)))
                .toList();
    }

    CompletableFuture<Void> run() {
        return stop().thenCompose(stopped -> prepare()).thenCompose(prepared -> write(1));
    }

    private CompletableFuture<Void> stop() {
        List<String> mirrored =
                topics.stream().filter(review.notices()::containsKey).toList();
        progress.begin(mirrored.isEmpty() ? progress.step() : Step.WAIT);
        return progress.await(
                        false,
                        () -> review.look(mirrored)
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
                .thenCompose(this::reinstate)
                .thenCompose(this::stop)
                .thenCompose(recorded -> progress.await(
                        true,
                        () -> context.leaders()
                                .statuses(at(Position.STOPPING))
                                .thenApply(statuses -> at(Position.STOPPING).isEmpty()
                                        ? Optional.empty()
                                        : Optional.of(StopRules.waitingFor(statuses.all())
                                                .map(UndoProgress::detailOf)
                                                .orElse("the partitions are being released")))));
    }

    /** It comes last before the stop, because the later topic has no standby from then on. */
    private CompletableFuture<List<TopicReview>> reinstate(List<TopicReview> reviews) {
        List<Predecessor> rows =
                reviews.stream().flatMap(each -> each.earlier().stream()).toList();
        if (rows.isEmpty()) {
            return completedFuture(reviews);
        }
        progress.begin(Step.STOP);
        return context.flow()
                .each(rows, UndoContext.TOPICS_AT_ONCE, context.replacements()::reinstate)
                .thenCompose(reinstated -> review.settled(
                        reviews.stream().map(each -> each.topic().name()).toList()))
                .thenApply(this::requirePossible);
    }

    private List<TopicReview> requirePossible(List<TopicReview> reviews) {
        topics.stream()
                .map(review.refusals()::get)
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(cause -> {
                    throw new Halt(
                            cause.is(StatusCode.TOPIC_PAUSED)
                                    ? StatusCode.UNDO_NOT_BEGUN.of(
                                            "reason",
                                            "a pause has cancelled the undo; the topic stays paused until you resume it")
                                    : cause);
                });
        reviews.forEach(TopicReview::requirePossible);
        return reviews;
    }

    private CompletableFuture<Optional<String>> obstacle(List<TopicReview> reviews) {
        return context.flow()
                .each(
                        reviews,
                        UndoContext.TOPICS_AT_ONCE,
                        each -> applications
                                .users(each.copy(), each.source())
                                .thenApply(users -> users.or(() -> each.obstacle()
                                        .map(reason -> each.topic().name() + ": " + reason))))
                .thenApply(UndoUnit::joined);
    }

    private static Optional<String> joined(List<Optional<String>> reasons) {
        return Optional.of(reasons.stream().flatMap(Optional::stream).toList())
                .filter(found -> !found.isEmpty())
                .map(Texts::some);
    }

    /** A group must not skip input whose output was lost with a deleted topic, so that topic's groups go to their covered offsets. */
    private CompletableFuture<?> stop(List<TopicReview> reviews) {
        progress.begin(reviews.isEmpty() ? progress.step() : Step.STOP);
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
        results.forEach(notes::add);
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
        return context.flow()
                .each(
                        byPoint.entrySet(),
                        1,
                        together -> past(together.getKey(), together.getValue())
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
                        .each(
                                names,
                                UndoContext.TOPICS_AT_ONCE,
                                name -> new StoppedTopic(context, context.topic(name)).prepare(past, deletions)))
                .thenCompose(prepared -> context.retry(() -> context.plans()
                        .put(names.stream()
                                .collect(Collectors.toMap(
                                        name -> name,
                                        name -> context.plans()
                                                .get(name)
                                                .orElseThrow()
                                                .with(Stage.PREPARED))))));
    }

    /** The source is as it was, so mirroring can continue. */
    private CompletableFuture<?> giveUp() {

        Map<Boolean, List<String>> reinstated = Stream.concat(in(Stage.ABANDONED).stream(), in(Stage.PLANNED).stream())
                .collect(Collectors.partitioningBy(name ->
                        context.predecessors().reinstated(context.topic(name)).isPresent()));
        return context.flow()
                .each(reinstated.get(true), 1, name -> context.replacements().withdraw(context.topic(name)))
                .thenCompose(withdrawn -> progress.run(Kind.RESTORE, reinstated.get(false)))
                .thenAccept(results -> {
                    requireSuccess(results);
                    throw new Halt(StatusCode.UNDO_GIVEN_UP.of());
                });
    }

    /**
     * A write that slips into the new topic fails the push. The next attempt waits for that producer, and salvages its records. But a tool that
     * applies the wrong config again would spoil each attempt, and a handover would leave that config in place.
     */
    private CompletableFuture<Void> write(int attempt) {
        return push().thenCompose(pushed -> requireOwnConfigs())
                .thenCompose(intact -> handOver())
                .exceptionallyCompose(failure -> {
                    if (pushed().stream()
                            .noneMatch(topic -> topic.push().divergence().isPresent())) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    applications = new ApplicationWatch(context);
                    return requireOwnConfigs()
                            .thenCompose(intact -> attempt < PUSHES_MAX
                                    ? write(attempt + 1)
                                    : CompletableFuture.failedFuture(failure));
                });
    }

    private CompletableFuture<?> requireOwnConfigs() {
        return context.flow()
                .each(
                        pushed(),
                        UndoContext.TOPICS_AT_ONCE,
                        topic -> context.retry(() -> context.target().harmfulConfigs(topic))
                                .thenAccept(configs -> {
                                    if (!configs.isEmpty()) {
                                        throw new Halt(StatusCode.UNDO_CONFIG_REAPPLIED
                                                .of("configs", TargetConfigs.describe(configs))
                                                .with(Notice.SUBJECTS, topic.name()));
                                    }
                                }));
    }

    /** A write that slips in before the source's topic is deleted makes the push refuse, and is appended by the next attempt. */
    private CompletableFuture<Void> push() {
        return resumePushes()
                .thenCompose(resumed -> progress.await(
                        false,
                        () -> takeOver(at(Position.STOPPED))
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
                                    requireSuccess(results.stream()
                                            .filter(inUse.negate())
                                            .toList());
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

    /** A push that fails again is created anew. Until then its other partitions must rest, or the undo would wait for its own writes. */
    private CompletableFuture<?> resumePushes() {
        Map<Boolean, List<LocalPushes.PushedTopic>> diverged = pushed().stream()
                .collect(Collectors.partitioningBy(
                        topic -> topic.push().divergence().isPresent()));
        return context.pushes()
                .silence(diverged.get(true))
                .thenCompose(silent -> context.pushes()
                        .resume(diverged.get(false).stream()
                                .filter(topic -> topic.push().paused())
                                .toList()))
                .thenCompose(resumed -> context.pushes()
                        .recover(pushed().stream()
                                .filter(topic -> topic.push().failure().isPresent()
                                        && topic.push().divergence().isEmpty())
                                .toList()));
    }

    private CompletableFuture<?> takeOver(List<String> names) {
        Map<String, UndoTarget.State> sources = new HashMap<>();
        progress.begin(names.isEmpty() && failedPushes().isEmpty() ? Step.PUSH : Step.APPEND);
        return progress.await(
                        false,
                        () -> context.flow()
                                .each(
                                        Stream.concat(names.stream(), failedPushes().stream())
                                                .toList(),
                                        UndoContext.TOPICS_AT_ONCE,
                                        name -> context.retry(
                                                        () -> context.target().read(context.copy(name)))
                                                .thenCompose(source -> {
                                                    sources.put(name, source);
                                                    return applications.users(context.copy(name), source);
                                                }))
                                .thenApply(UndoUnit::joined)
                                .thenApply(users -> users.map(this::withRestart)))
                .thenCompose(quiet -> context.flow()
                        .each(
                                names,
                                1,
                                name -> new StoppedTopic(context, context.topic(name))
                                        .takeOver(
                                                sources.get(name),
                                                records -> progress.show(
                                                        name + ": " + notes.addAppended(name, records) + " records"))));
    }

    private String withRestart(String reason) {
        return pushed().stream()
                .flatMap(topic -> topic.push().failure().stream())
                .findFirst()
                .map(cause -> reason + "; it starts over, because " + cause.cause())
                .orElse(reason);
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
}
