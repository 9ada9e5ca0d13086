package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/** One undo: reviews its topics, runs an {@link UndoUnit} for those that are tied, and reports. Used on the mirror's loop only. */
final class UndoRun {
    private final UndoContext context;
    private final MirrorContext mirror;
    private final Operation operation;
    private final Consumer<List<String>> onFinished;
    /** That of the review, and then of the last unit that has ended. */
    private UndoProgress progress;

    private final UndoReview review;
    private final UndoNotes notes = new UndoNotes();
    private final List<UndoUnit> running = new ArrayList<>();
    private final Set<String> finished = new TreeSet<>();

    /** @param onFinished receives the topics of each unit that has been handed over */
    UndoRun(UndoContext context, Operation operation, Consumer<List<String>> onFinished) {
        this.context = context;
        this.mirror = context.mirror();
        this.operation = operation;
        this.onFinished = onFinished;
        this.progress = new UndoProgress(
                context, operation, "", operation.request().selection().topics());
        this.review = new UndoReview(context, operation.request());
    }

    /** That of the unit which is furthest behind. */
    Notice progress() {
        return running.stream()
                .map(UndoUnit::progress)
                .min(Comparator.comparing(UndoProgress::step))
                .orElse(progress)
                .notice()
                .with("finished", finished.isEmpty() ? null : Texts.some(List.copyOf(finished)));
    }

    /** Never fails. */
    CompletableFuture<List<TopicResult>> run() {
        List<String> names = operation.request().selection().topics();
        return context.retry(() -> context.plans()
                        .load()
                        .thenCompose(loaded -> context.units().load())
                        .thenCompose(loaded -> context.predecessors().load()))
                .thenCompose(loaded ->
                        operation.request().isDryRun() ? completedFuture(null) : progress.awaitRunningSteps(names))
                .thenCompose(ended -> review.admit(
                        names.stream().filter(name -> !continues(name)).toList()))
                .thenCompose(admitted -> {
                    review.notices().forEach(notes::put);
                    NavigableSet<String> all = selected();
                    boolean alike = review.refusals().keySet().containsAll(all)
                            || (operation.request().isDryRun()
                                    && review.refusals().isEmpty());
                    return alike
                            ? completedFuture(results(all, review.refusals(), null))
                            : new UndoTies(context, operation.request(), review)
                                    .units(all)
                                    .thenCompose(this::runUnits);
                })
                .exceptionally(failure ->
                        results(notes.topics().isEmpty() ? names : selected(), review.refusals(), Causes.of(failure)));
    }

    /** Without the topics that a pattern has selected in vain. */
    private NavigableSet<String> selected() {
        NavigableSet<String> all = new TreeSet<>(notes.topics());
        all.addAll(review.refusals().keySet());
        return all;
    }

    private CompletableFuture<List<TopicResult>> runUnits(List<List<String>> units) {
        return Tasks.all(units.stream().map(this::runUnit).toList())
                .thenApply(all -> all.stream().flatMap(List::stream).toList());
    }

    private CompletableFuture<List<TopicResult>> runUnit(List<String> names) {
        Map<String, Notice> refusals = new TreeMap<>(review.refusals());
        refusals.keySet().retainAll(names);
        if (!refusals.isEmpty() || operation.request().isDryRun()) {
            return completedFuture(results(names, refusals, null));
        }
        UndoUnit unit = new UndoUnit(context, operation, review, notes, names);
        running.add(unit);
        return Flow.attempt(unit::run).handle((done, failure) -> {
            List<TopicResult> results = results(names, Map.of(), failure == null ? null : Causes.of(failure));
            running.remove(unit);
            progress = unit.progress();
            if (names.stream().allMatch(this::isDone)) {
                finished.addAll(names);
                onFinished.accept(names);
            }
            return results;
        });
    }

    /** Whether the topic needs no review, because its undo has begun before, or is refused for what has happened since. */
    private boolean continues(String name) {
        if (context.isUnderWay(name)) {
            UndoPlan plan = context.plans().get(name).orElseThrow();
            boolean toPoint = operation.request().selection().permits().contains(Permit.TO_POINT);
            notes.put(name, operation.request().isDryRun() ? List.of(Undos.unfinished(null)) : List.of());
            if (toPoint && !plan.hasPoint()) {
                review.refusals()
                        .put(
                                name,
                                StatusCode.UNDO_IMPOSSIBLE.of(
                                        "reason", "its earlier undo has not finished; repeat that one without --to"));
            } else if (toPoint && plan.toTimeMs() != operation.request().toTimeMs()) {
                review.refusals()
                        .put(
                                name,
                                StatusCode.UNDO_IMPOSSIBLE.of(
                                        "reason",
                                        "its undo to " + Times.format(plan.toTimeMs())
                                                + " has not finished; repeat the command without --to to continue that one"));
            }
            return true;
        }
        Optional<LocalTopic> changed = mirror.cluster()
                .topic(name)
                .filter(topic -> operation.isResumed() && operation.precedes(topic))
                .filter(topic -> context.predecessors().reinstated(topic).isEmpty());
        if (changed.isPresent() && changed.get().role().trigger() == TopicRole.Trigger.HANDOVER) {
            notes.put(name, List.of());
        } else if (changed.isPresent()) {
            review.refusals().put(name, StatusCode.SUPERSEDED.of());
        } else if (operation.expiry(name).isPresent()) {
            review.refusals().put(name, StatusCode.OPERATION_EXPIRED.of());
        }
        return notes.topics().contains(name) || review.refusals().containsKey(name);
    }

    private boolean isDone(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> operation.precedes(topic) && topic.role().trigger() == TopicRole.Trigger.HANDOVER)
                .isPresent();
    }

    /** @param failure null if there is none */
    private List<TopicResult> results(Collection<String> names, Map<String, Notice> refusals, Throwable failure) {
        return names.stream().map(name -> result(name, refusals, failure)).toList();
    }

    private TopicResult result(String name, Map<String, Notice> refusals, Throwable failure) {
        Notice cause = failure == null
                ? null
                : failure instanceof Halt halt
                        ? halt.notice()
                        : StatusCode.UNDO_NOT_BEGUN.of("reason", Texts.reason(failure));
        if (refusals.containsKey(name)) {
            return TopicResults.invalidState(name, refusals.get(name));
        } else if (!refusals.isEmpty() && !isDone(name)) {
            String reason = "the topics are undone together, and "
                    + refusals.keySet().iterator().next() + " is refused";
            return TopicResults.invalidState(
                    name,
                    context.isUnderWay(name)
                            ? Undos.unfinished(reason)
                            : StatusCode.UNDO_NOT_BEGUN.of("reason", reason));
        } else if (failure == null && operation.request().isDryRun()) {
            return TopicResult.of(name, Errors.NONE, notes.preview(name));
        } else if (isDone(name)) {
            return TopicResult.of(name, Errors.NONE, notes.outcome(name));
        } else if (context.isUnderWay(name)) {
            // The remedy of a step's own failure would not finish the undo.
            return TopicResults.invalidState(
                    name,
                    failure instanceof Halt
                            ? Undos.unfinished(cause.cause()).with("cause", cause.code())
                            : Undos.unfinished(failure == null ? null : Texts.reason(failure)));
        }
        return TopicResults.invalidState(name, Objects.requireNonNullElse(cause, StatusCode.SUPERSEDED.of()));
    }
}
