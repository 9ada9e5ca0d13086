package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.undo.coordinator.StoredUnits.Wait;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Shows the step of one undo, runs the operations of its steps, and ends a wait without progress. Used on the mirror's loop only. */
final class UndoProgress {
    private static final long HEARTBEAT_MS = 5_000;
    private static final long POLL_MS = 500;

    /** The watch for writes takes its time even if there are none, and again on each new coordinator. */
    private static final long WAIT_MS_MIN = ApplicationWatch.QUIET_MS + HEARTBEAT_MS;

    /** In order. */
    enum Step {
        WAIT("waiting for the applications to stop"),
        STOP("preparing Kagami's copy"),
        APPEND("copying any newer records from the source"),
        PUSH("writing the records to the source"),
        HANDOVER("comparing the records, and setting the configs and group offsets");

        private final String doing;

        Step(String doing) {
            this.doing = doing;
        }
    }

    private final UndoContext context;
    private final Operation operation;
    private final String unit;
    private final List<String> topics;

    /** Null until it has begun one. */
    private Step step;

    /** Null if there is none. */
    private String detail;

    /** The wait of an earlier coordinator, until this one has begun one. */
    private Wait inherited;

    /** @param unit its first topic, or empty for the review */
    UndoProgress(UndoContext context, Operation operation, String unit, List<String> topics) {
        this.topics = topics;
        this.unit = unit;
        this.inherited = context.units().waitOf(operation.request().id(), unit);
        this.context = context;
        this.operation = operation;
    }

    /** Each wait has a timeout of its own. */
    static void keepAlive(MirrorContext mirror, Operation operation) {
        if (!operation.hasEnded()) {
            operation.advance(
                    operation.request().isDryRun() ? State.CHECKING : State.UNDOING,
                    0,
                    operation.request().selection().topics().size());
            mirror.executor().after(HEARTBEAT_MS, () -> keepAlive(mirror, operation));
        }
    }

    /** Before this coordinator has begun a step, the topics' roles show how far an earlier one has come. */
    Step step() {
        return step != null
                ? step
                : topics.stream()
                        .map(this::reached)
                        .filter(reached -> reached != Step.WAIT)
                        .min(Comparator.naturalOrder())
                        .orElse(Step.WAIT);
    }

    private Step reached(String name) {
        return switch (context.mirror().cluster().topic(name).orElse(null)) {
            case null -> Step.WAIT;
            case LocalTopic topic
            when operation.isResumed()
                    && operation.precedes(topic)
                    && topic.role().trigger() == TopicRole.Trigger.HANDOVER -> Step.HANDOVER;
            case LocalTopic topic when !topic.role().lastStop().isUndo() -> Step.WAIT;
            case LocalTopic topic when topic.role().isStopping() -> Step.STOP;
            case LocalTopic topic when topic.role().isHandingOver() -> Step.HANDOVER;
            case LocalTopic topic -> topic.role().isPushed() ? Step.PUSH : Step.APPEND;
        };
    }

    Notice notice() {
        return StatusCode.UNDO_STEP
                .of(
                        "number",
                        List.of(Step.values()).indexOf(step()) + 1,
                        "steps",
                        Step.values().length,
                        "step",
                        step().doing)
                .with("detail", detail);
    }

    void begin(Step next) {
        if (operation.hasEnded()) {
            throw new Halt(StatusCode.SUPERSEDED.of());
        }
        step = next;
        show(null);
    }

    /** The text of a pending stop is about a failover, so only its partitions are shown. */
    static String detailOf(Notice waitingFor) {
        return waitingFor.is(StatusCode.STOP_PENDING)
                ? waitingFor.values().getOrDefault("partitions", waitingFor.cause())
                : waitingFor.cause();
    }

    void show(String text) {
        detail = text;
    }

    /**
     * Repeats a check until it finds nothing to wait for. It fails with the last reason after the operation's timeout, which includes the wait of an earlier coordinator.
     *
     * @param showsProgress whether another reason is progress, which begins the timeout anew
     */
    CompletableFuture<Void> await(boolean showsProgress, Supplier<CompletableFuture<Optional<String>>> check) {
        return check.get()
                .thenCompose(
                        first -> first.isEmpty() ? completedFuture(null) : await(showsProgress, first.get(), check))
                .thenAccept(none -> show(null));
    }

    private CompletableFuture<?> await(
            boolean showsProgress, String first, Supplier<CompletableFuture<Optional<String>>> check) {
        MirrorExecutor clock = context.mirror().executor();
        long timeoutMs = Math.max(operation.request().timeoutMs(), WAIT_MS_MIN);
        long waitedMs = inherited.step().equals(step().name())
                ? Math.max(0, Math.min(timeoutMs - WAIT_MS_MIN, clock.nowMs() - inherited.sinceMs()))
                : 0;
        inherited = Wait.NONE;
        AtomicLong sinceMs = new AtomicLong(clock.elapsedMs() - waitedMs);
        AtomicLong storedAtMs = new AtomicLong(clock.elapsedMs());
        store(new Wait(step().name(), clock.nowMs() - waitedMs));
        show(first);
        return context.flow()
                .iterate(Optional.of(first), Optional::isEmpty, reason -> {
                    if (showsProgress && !reason.orElseThrow().equals(detail)) {
                        sinceMs.set(clock.elapsedMs());
                        if (clock.elapsedMs() - storedAtMs.get() >= HEARTBEAT_MS) {
                            storedAtMs.set(clock.elapsedMs());
                            store(new Wait(step().name(), clock.nowMs()));
                        }
                    }
                    if (operation.hasEnded() || clock.elapsedMs() - sinceMs.get() > timeoutMs) {
                        throw new LocalCluster.Refused(
                                Errors.REQUEST_TIMED_OUT.code(), "the timeout has passed: " + reason.orElseThrow());
                    }
                    show(reason.orElseThrow());
                    return context.flow().delay(POLL_MS).thenCompose(later -> check.get());
                })
                .thenRun(() -> store(Wait.NONE));
    }

    private void store(Wait waiting) {
        context.units().put(operation.request().id(), unit, waiting);
    }

    /** Completes with the results of its topics. */
    CompletableFuture<List<TopicResult>> run(MirrorOperation.Kind kind, List<String> topics, Permit... permits) {
        String id = operation.request().id() + "-" + kind.name().toLowerCase(Locale.ROOT) + "-"
                + MirrorOperation.newId().substring(0, 12);
        boolean takesPatterns = kind == MirrorOperation.Kind.STOP || kind == MirrorOperation.Kind.RESTORE;
        TopicRequest selection = new TopicRequest(
                takesPatterns ? topics.stream().map(CommandText::onlyMatching).toList() : topics,
                List.of(),
                Set.of(permits));
        return topics.isEmpty()
                ? completedFuture(List.of())
                : follow(new OperationRequest(
                        id,
                        kind,
                        selection,
                        kind == MirrorOperation.Kind.HANDOVER
                                ? operation.request().timeoutMs()
                                : 0));
    }

    /** Waits for the steps that an earlier coordinator or an earlier command has begun for these topics. */
    CompletableFuture<?> awaitRunningSteps(List<String> topics) {
        List<OperationRequest> running = context
                .mirror()
                .cluster()
                .operations()
                .of(context.mirror().name())
                .stream()
                .map(StoredOperation::request)
                .filter(request ->
                        request != null && request.selection().permits().contains(Permit.UNDO))
                .filter(request -> topics.stream()
                        .anyMatch(name -> request.selection().topics().contains(name)
                                || request.selection().topics().contains(CommandText.onlyMatching(name))))
                .toList();
        // The topics' roles show the outcome.
        return context.flow().each(running, 1, request -> follow(request).exceptionally(failure -> List.of()));
    }

    private CompletableFuture<List<TopicResult>> follow(OperationRequest request) {

        return context.flow()
                .iterate(
                        Optional.<MirrorResponse>empty(),
                        Optional::isPresent,
                        running -> context.retry(() -> context.submit().apply(request))
                                .thenApply(status -> {
                                    show(status.waitingFor() == null ? null : detailOf(status.waitingFor()));
                                    return Optional.ofNullable(status.result());
                                }))
                .thenApply(ended -> {
                    MirrorResponse result = ended.orElseThrow();
                    show(null);
                    if (result.errorCode() != 0) {
                        throw new LocalCluster.Refused(result.errorCode(), result.errorMessage());
                    }
                    return result.topics();
                });
    }
}
