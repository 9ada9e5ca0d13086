package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.operation.Steps;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.undo.coordinator.core.UndoState;
import io.kagami.mirror.undo.coordinator.core.UndoState.Admission;
import io.kagami.mirror.undo.coordinator.core.UndoState.Step;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/** Runs the steps of one {@link UndoState}, and reports. Used on the mirror's loop only. */
final class UndoRun implements Steps<UndoState> {
    private final UndoContext context;
    private final MirrorContext mirror;
    private final Operation operation;
    private final List<String> topics;
    private final boolean dryRun;
    private final Consumer<List<String>> onFinished;
    private final UndoReview review;
    private final UndoNotes notes = new UndoNotes();
    private final List<UndoUnit> running = new ArrayList<>();
    private final Set<String> finished = new TreeSet<>();

    /** Of the units that have ended, by topic. */
    private final Map<String, TopicResult> results = new TreeMap<>();

    private List<List<String>> units = List.of();

    /** That of the review, and then of the last unit that has ended. */
    private UndoProgress progress;

    /** @param onFinished receives the topics of each unit that has been handed over */
    UndoRun(UndoContext context, Operation operation, Consumer<List<String>> onFinished) {
        this.context = context;
        this.mirror = context.mirror();
        this.operation = operation;
        this.topics = operation.request().selection().topics();
        this.dryRun = operation.request().isDryRun();
        this.onFinished = onFinished;
        this.progress = new UndoProgress(mirror, operation, topics);
        this.review = new UndoReview(context, operation.request());
    }

    /** That of the unit which is furthest behind. */
    Notice progress() {
        return running.stream()
                .map(UndoUnit::progress)
                .min(Comparator.comparing(UndoProgress::phase))
                .orElse(progress)
                .notice()
                .with("finished", finished.isEmpty() ? null : Texts.some(List.copyOf(finished)));
    }

    /** Never fails. */
    CompletableFuture<List<TopicResult>> start() {
        return new Runner<>(mirror.executor(), this, UndoState.FIRST).start().thenApply(last -> {
            Collection<String> reported =
                    last.failure() != null && notes.topics().isEmpty() ? topics : selected();
            return reported.stream()
                    .map(name -> results.computeIfAbsent(name, any -> result(name, review.refusals(), last.failure())))
                    .toList();
        });
    }

    @Override
    public boolean isFinal(UndoState state) {
        return state.step() == Step.END;
    }

    @Override
    public long pauseMs(UndoState state) {
        return 0;
    }

    @Override
    public CompletionStage<UndoState> run(UndoState state, BooleanSupplier current) {
        return switch (state.step()) {
            case LOAD -> context.retry(this::load).thenApply(loaded -> state.afterLoad(dryRun));
            case AWAIT_COMMANDS ->
                new UndoCommands(context, operation, progress)
                        .awaitRunning(topics)
                        .thenApply(ended -> state.afterCommands());
            case REVIEW ->
                review().thenApply(reviewed ->
                        state.afterReview(selected(), review.refusals().keySet(), dryRun));
            case DIVIDE ->
                new UndoTies(context, operation.request(), review)
                        .units(selected())
                        .thenApply(found -> {
                            units = found;
                            return state.afterDivision();
                        });
            case RUN_UNITS ->
                Tasks.all(units.stream().map(this::runUnit).toList()).thenApply(all -> state.afterUnits());
            case END -> throw new IllegalStateException("The undo has ended");
        };
    }

    @Override
    public Optional<UndoState> onFailure(UndoState state, Throwable failure) {
        return Optional.of(state.afterFailure(failure));
    }

    private CompletableFuture<Void> load() {
        return context.plans()
                .load()
                .thenCompose(loaded -> context.units().load())
                .thenCompose(loaded -> context.predecessors().load());
    }

    private CompletableFuture<Void> review() {
        List<String> unreviewed = new ArrayList<>();
        for (String name : topics) {
            switch (admission(name)) {
                case REVIEW -> unreviewed.add(name);
                case CONTINUE -> {
                    notes.put(name, dryRun ? List.of(Undos.unfinished(null)) : List.of());
                    UndoState.conflict(
                                    context.plans().get(name).orElseThrow(),
                                    operation.request().toTimeMs())
                            .ifPresent(cause -> review.refusals().put(name, cause));
                }
                case DONE -> notes.put(name, List.of());
                case SUPERSEDED -> review.refusals().put(name, StatusCode.SUPERSEDED.of());
                case EXPIRED -> review.refusals().put(name, StatusCode.OPERATION_EXPIRED.of());
            }
        }
        return review.admit(unreviewed).thenRun(() -> review.notices().forEach(notes::put));
    }

    /** The return of a predecessor is this undo's own change. */
    private Admission admission(String name) {
        Optional<TopicRole.Trigger> changedBy = mirror.cluster()
                .topic(name)
                .filter(topic -> operation.isResumed() && operation.precedes(topic))
                .filter(topic -> context.predecessors().reinstated(topic).isEmpty())
                .map(topic -> topic.role().trigger());
        return UndoState.admission(
                context.isUnderWay(name), changedBy, operation.expiry(name).isPresent());
    }

    /** Without the topics that a pattern has selected in vain. */
    private NavigableSet<String> selected() {
        NavigableSet<String> all = new TreeSet<>(notes.topics());
        all.addAll(review.refusals().keySet());
        return all;
    }

    private CompletableFuture<Void> runUnit(List<String> names) {
        Map<String, Notice> refusals = new TreeMap<>(review.refusals());
        refusals.keySet().retainAll(names);
        if (!refusals.isEmpty() || dryRun) {
            names.forEach(name -> results.put(name, result(name, refusals, null)));
            return completedFuture(null);
        }
        UndoUnit unit = new UndoUnit(context, operation, review, notes, names);
        running.add(unit);
        return unit.start().thenAccept(last -> {
            names.forEach(name -> results.put(name, result(name, Map.of(), last.failure())));
            running.remove(unit);
            progress = unit.progress();
            if (names.stream().allMatch(this::isDone)) {
                finished.addAll(names);
                onFinished.accept(names);
            }
        });
    }

    private boolean isDone(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> operation.precedes(topic) && topic.role().trigger() == TopicRole.Trigger.HANDOVER)
                .isPresent();
    }

    /** @param failure null if there is none */
    private TopicResult result(String name, Map<String, Notice> refusals, Throwable failure) {
        boolean underWay = context.isUnderWay(name);
        return switch (UndoState.outcome(name, refusals.keySet(), dryRun && failure == null, isDone(name), underWay)) {
            case REFUSED -> TopicResults.invalidState(name, refusals.get(name));
            case TIED -> {
                String reason = "the topics are undone together, and "
                        + refusals.keySet().iterator().next() + " is refused";
                yield TopicResults.invalidState(
                        name, underWay ? Undos.unfinished(reason) : StatusCode.UNDO_NOT_BEGUN.of("reason", reason));
            }
            case PREVIEWED -> TopicResult.of(name, Errors.NONE, notes.preview(name));
            case DONE -> TopicResult.of(name, Errors.NONE, notes.outcome(name));
            case UNFINISHED -> TopicResults.invalidState(name, unfinished(failure));
            case NOT_BEGUN -> TopicResults.invalidState(name, notBegun(failure));
        };
    }

    /** The remedy of a step's own failure would not finish the undo. */
    private static Notice unfinished(Throwable failure) {
        return switch (failure) {
            case null -> Undos.unfinished(null);
            case Halt halt -> Undos.unfinished(halt.notice().cause()).causedBy(List.of(halt.notice()));
            default -> Undos.unfinished(Texts.reason(failure));
        };
    }

    private static Notice notBegun(Throwable failure) {
        return switch (failure) {
            case null -> StatusCode.SUPERSEDED.of();
            case Halt halt -> halt.notice();
            default -> StatusCode.UNDO_NOT_BEGUN.of("reason", Texts.reason(failure));
        };
    }
}
