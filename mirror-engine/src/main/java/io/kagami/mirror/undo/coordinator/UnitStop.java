package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.failover.stop.core.StopRules;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.undo.coordinator.core.UnitState.Obstacle;
import io.kagami.mirror.undo.core.Mistake;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.mirror.undo.core.UndoPlan.Position;
import io.kagami.mirror.undo.core.UndoPlan.Stage;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The steps of an {@link UndoUnit} that change only this cluster, up to PREPARE. Used on the mirror's loop only. */
final class UnitStop {
    private final UnitTopics topics;
    private final UndoContext context;
    private final MirrorContext mirror;
    private final UndoCommands commands;
    private final UndoReview review;
    private final UndoNotes notes;

    /** The topics that no earlier attempt has stopped. */
    private final List<String> mirrored;

    /** The last look at those. */
    private List<TopicReview> reviews = List.of();

    UnitStop(UnitTopics topics, UndoCommands commands, UndoReview review, UndoNotes notes) {
        this.topics = topics;
        this.context = topics.context();
        this.mirror = context.mirror();
        this.commands = commands;
        this.review = review;
        this.notes = notes;
        this.mirrored =
                topics.names().stream().filter(review.notices()::containsKey).toList();
    }

    boolean isNeeded() {
        return !mirrored.isEmpty();
    }

    CompletableFuture<Optional<Obstacle>> findObstacle(ApplicationWatch applications) {
        return review.look(mirrored)
                .thenAccept(this::accept)
                .thenCompose(possible -> context.flow()
                        .each(
                                reviews,
                                UndoContext.TOPICS_AT_ONCE,
                                each -> applications
                                        .users(each.copy(), each.source())
                                        .thenApply(users -> users.or(() -> each.obstacle()
                                                .map(reason -> each.topic().name() + ": " + reason)))))
                .thenApply(reasons -> ApplicationWatch.joined(reasons).map(Obstacle::of));
    }

    /** @throws Halt if the undo of any topic has become impossible */
    private void accept(List<TopicReview> found) {
        topics.names().stream()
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
        found.forEach(TopicReview::requirePossible);
        reviews = found;
    }

    CompletionStage<?> sync() {
        return isNeeded() ? context.syncs().now(mirrored) : completedFuture(null);
    }

    /** Completes with whether any topic returns to a predecessor. */
    CompletableFuture<Boolean> review() {
        return review.settled(mirrored)
                .thenAccept(this::accept)
                .thenCompose(
                        possible -> context.flow().each(reviews, UndoContext.TOPICS_AT_ONCE, review::requirePlaces))
                .thenApply(placed -> !predecessors().isEmpty());
    }

    private List<Predecessor> predecessors() {
        return reviews.stream().flatMap(each -> each.earlier().stream()).toList();
    }

    CompletableFuture<Void> reinstate() {
        return context.flow()
                .each(predecessors(), UndoContext.TOPICS_AT_ONCE, context.replacements()::reinstate)
                .thenCompose(reinstated -> review.settled(mirrored))
                .thenAccept(this::accept);
    }

    CompletableFuture<?> storePlans() {
        Map<String, UndoPlan> plans = new TreeMap<>();
        long toTimeMs = commands.undo().request().toTimeMs();
        reviews.forEach(each -> plans.put(each.topic().name(), each.plan(toTimeMs)));
        List<UndoPlan> withPoint =
                plans.values().stream().filter(UndoPlan::hasPoint).toList();
        return context.flow()
                .each(
                        plans.keySet(),
                        1,
                        name -> context.retry(() -> context.plans().put(Map.of(name, plans.get(name)))))
                .thenCompose(stored -> context.flow()
                        .each(
                                withPoint,
                                1,
                                plan -> context.retry(() -> mirror.points().pin(plan.pin(), plan.point()))));
    }

    /** A group must not skip input whose output was lost with a deleted topic, so that topic's groups go to their covered offsets. */
    CompletableFuture<Void> stop() {
        Map<Boolean, List<String>> replaced = reviews.stream()
                .collect(Collectors.partitioningBy(
                        each -> each.mistake().filter(Mistake::replacesTopic).isPresent(),
                        Collectors.mapping(each -> each.topic().name(), Collectors.toList())));
        return stop(replaced.get(false), Permit.LATEST_OFFSETS)
                .thenCompose(stopped -> stop(replaced.get(true), Permit.COVERED_OFFSETS));
    }

    /** The stop's command can end before a long rewrite, which continues. */
    private CompletableFuture<Void> stop(List<String> names, Permit offsets) {
        if (!topics.at(Position.UNSTOPPED).containsAll(names)) {
            throw new Halt(StatusCode.SUPERSEDED.of());
        }
        return commands.run(Kind.STOP, names, Mark.UNDO, Permit.FORCE, Permit.NO_OFFSET_GAP, offsets)
                .handle((results, failure) -> {
                    if (names.stream().allMatch(context::isUnderWay)) {
                        return null;
                    } else if (failure != null) {
                        throw new CompletionException(Causes.of(failure));
                    }
                    notes.requireSuccess(results);
                    throw new Halt(StatusCode.SUPERSEDED.of());
                });
    }

    /** A leader's note changes as its rewrite advances. */
    CompletableFuture<Optional<Obstacle>> findRewrites() {
        return context.leaders().statuses(topics.at(Position.STOPPING)).thenApply(statuses -> {
            if (topics.at(Position.STOPPING).isEmpty()) {
                return Optional.empty();
            }
            Map<MirrorPartition, String> rewrites = new HashMap<>();
            statuses.all().filter(part -> !part.writable()).forEach(part -> rewrites.put(part.id(), part.note()));
            String reason = StopRules.waitingFor(statuses.all())
                    .map(UndoProgress::detailOf)
                    .orElse("the partitions are being released");
            return Optional.of(new Obstacle(reason, rewrites));
        });
    }

    /** The source is as it was, so mirroring can continue. */
    CompletableFuture<Void> giveUp() {
        Map<Boolean, List<String>> reinstated = Stream.concat(
                        topics.in(Stage.ABANDONED).stream(), topics.in(Stage.PLANNED).stream())
                .collect(Collectors.partitioningBy(name ->
                        context.predecessors().reinstated(context.topic(name)).isPresent()));
        return context.flow()
                .each(reinstated.get(true), 1, name -> context.replacements().withdraw(context.topic(name)))
                .thenCompose(withdrawn -> commands.run(Kind.RESTORE, reinstated.get(false)))
                .thenAccept(notes::requireSuccess);
    }

    CompletableFuture<?> prepare() {
        Map<String, List<String>> byPoint = topics.in(Stage.PLANNED).stream()
                .collect(Collectors.groupingBy(name -> topics.plan(name).point(), TreeMap::new, Collectors.toList()));
        return context.flow().each(byPoint.values(), 1, names -> past(names).thenCompose(past -> prepare(names, past)));
    }

    /** @param names return to the same point, or to none */
    private CompletableFuture<Optional<PastState>> past(List<String> names) {
        UndoPlan plan = topics.plan(names.getFirst());
        return plan.hasPoint()
                ? context.retry(() -> mirror.points().load(mirror.name(), names, plan.point()))
                        .thenApply(found -> Optional.of(PastState.of(mirror, found, plan.transactional())))
                : completedFuture(Optional.empty());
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
                                        name -> name, name -> topics.plan(name).with(Stage.PREPARED))))));
    }
}
