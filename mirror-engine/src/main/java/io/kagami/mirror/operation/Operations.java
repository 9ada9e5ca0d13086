package io.kagami.mirror.operation;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.failover.FailoverChoice;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.StoredFailover;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The operations of one coordinator. Each is stored before it runs, so that a successor can resume it. Its end is stored before it is reported, so
 * that no successor resumes an operation that is known to have failed. A dry run is not stored. Used on the mirror's loop only.
 */
public final class Operations {
    private static final Logger LOG = LoggerFactory.getLogger(Operations.class);
    /** How long one call waits for the end. */
    private static final long POLL_MS = 5_000;
    /** How long a request or a result waits for the metadata quorum. It covers a controller election. */
    private static final long STORE_MS = 8_000;

    private static final long RETRY_MS = 500;
    /** How long a complete result stays in memory. The stored one may be abridged. */
    private static final long RESULT_MS = 60_000;

    /** The estimated heap of those results, apart from the newest. */
    private static final long RESULT_BYTES_MAX = 8 << 20;

    private static final int ROW_BYTES = 200;

    /** @param reported completes with the final status when clients may see it, or fails if the request was not stored */
    private record Entry(Operation operation, CompletableFuture<MirrorOperation> reported) {
        MirrorOperation status() {
            return reported.getNow(operation.progress());
        }
    }

    private final MirrorContext mirror;
    private final int term;
    private final Function<Operation, Runnable> commands;
    private final Map<String, Entry> entries = new LinkedHashMap<>();
    /** The sizes of the reported entries, oldest first. */
    private final Map<String, Long> resultBytes = new LinkedHashMap<>();

    /** @param commands returns the command that runs an operation, or throws {@link Refused} for an invalid request */
    public Operations(MirrorContext mirror, int term, Function<Operation, Runnable> commands) {
        this.mirror = mirror;
        this.term = term;
        this.commands = commands;
    }

    /** Runs the operations that earlier coordinators have not finished. */
    public void resume() {
        for (StoredOperation stored : mirror.cluster().operations().of(mirror.name())) {
            if (!stored.hasEnded()) {
                log(stored.status()).log("Resuming an operation");
                Operation operation = new Operation(mirror.executor(), stored.request(), stored);
                run(register(operation), () -> commands.apply(operation).run());
            }
        }
    }

    /** Begins the operation unless its id is known. Completes when it ends, or with its progress after a few seconds. */
    public CompletionStage<MirrorOperation> submit(OperationRequest request) {
        MirrorOperation known = find(request.id()).orElse(null);
        Entry running = entries.get(request.id());
        if (running == null
                ? known != null && known.kind() != request.kind()
                : !repeats(request, running.operation().request())) {
            throw new Refused(
                    Errors.INVALID_REQUEST.code(),
                    "The operation id " + request.id() + " belongs to another command. Use a new id.");
        }
        if (known != null && known.state().isFinal()) {
            return CompletableFuture.completedFuture(known);
        }
        Entry entry = running == null ? begin(request) : running;
        CompletableFuture<MirrorOperation> response = entry.reported().copy();
        unlessDone(response, () -> response.complete(entry.operation().progress()));
        return response;
    }

    /** The mirror's configs may have changed since the first request. */
    private static boolean repeats(OperationRequest request, OperationRequest first) {
        return FailoverChoice.appliedTo(first).applyTo(request).repeats(first);
    }

    public Optional<MirrorOperation> find(String id) {
        return Optional.ofNullable(entries.get(id))
                .map(Entry::status)
                .or(() -> stored().filter(status -> status.id().equals(id)).findAny());
    }

    /** The running and recent operations without their results, oldest first. */
    public List<MirrorOperation> list() {
        return Stream.concat(
                        stored().filter(status -> !entries.containsKey(status.id())),
                        entries.values().stream()
                                .filter(entry -> !entry.operation().request().isDryRun())
                                .map(Entry::status))
                .map(status -> status.withResult(null))
                .sorted(Comparator.comparingLong(MirrorOperation::createdAtMs))
                .toList();
    }

    private Stream<MirrorOperation> stored() {
        return mirror.cluster().operations().of(mirror.name()).stream().map(StoredOperation::status);
    }

    private Entry register(Operation operation) {
        FailoverChoice.appliedTo(operation.request())
                .status()
                .map(StoredFailover::toNotice)
                .ifPresent(operation::inform);
        Entry entry = new Entry(operation, new CompletableFuture<>());
        entries.put(operation.request().id(), entry);
        return entry;
    }

    /** A failover is stored with its effective options, so that a successor resumes the same one. */
    private Entry begin(OperationRequest request) {
        Operation operation =
                new Operation(mirror.executor(), mirror.config().failover().applyTo(request), null);
        Runnable command = commands.apply(operation);
        Entry entry = register(operation);
        if (request.isDryRun()) {
            run(entry, command);
        } else {
            storeRequest(entry, command, false);
        }
        return entry;
    }

    /** @param maybeStored whether an earlier attempt has an unknown outcome */
    private void storeRequest(Entry entry, Runnable command, boolean maybeStored) {
        Operation operation = entry.operation();
        mirror.onLoop(
                store(new StoredOperation(operation.progress(), operation.request(), 0)),
                index -> {
                    operation.onStored(index);
                    run(entry, command);
                },
                failure -> {
                    short code = Refused.codeOf(failure);
                    boolean unknown = maybeStored || code == Errors.REQUEST_TIMED_OUT.code();
                    if ((unknown || code == Errors.NOT_CONTROLLER.code()) && operation.idleMs() < STORE_MS) {
                        mirror.executor().after(RETRY_MS, () -> storeRequest(entry, command, unknown));
                    } else if (unknown) {
                        run(entry, () -> operation.fail(failure));
                    } else {
                        entries.remove(operation.request().id());
                        entry.reported().completeExceptionally(failure);
                    }
                });
    }

    private CompletionStage<Long> store(StoredOperation operation) {
        return mirror.cluster().operations().store(mirror.name(), term, operation);
    }

    private void run(Entry entry, Runnable command) {
        entry.operation().outcome().thenAccept(status -> mirror.executor().post(() -> onEnded(entry, status)));
        watch(entry.operation());
        try {
            command.run();
        } catch (Refused e) {
            entry.operation().fail(e);
        }
    }

    private void watch(Operation operation) {
        if (operation.idleMs() >= MirrorOperation.IDLE_MS_MAX) {
            operation.fail(
                    new Refused(
                            Errors.REQUEST_TIMED_OUT.code(),
                            "The operation made no progress for " + MirrorOperation.IDLE_MS_MAX / 1000
                                    + " s, and may have changed some topics. Check them with the mirrors describe command, then repeat the operation."));
        } else if (!operation.hasEnded()) {
            unlessDone(operation.outcome(), () -> watch(operation));
        }
    }

    /** Runs the task after {@link #POLL_MS}. The end of the stage drops it, so that no timer keeps a large result in memory. */
    private void unlessDone(CompletionStage<?> stage, Runnable task) {
        AtomicReference<Runnable> pending = new AtomicReference<>(task);
        stage.whenComplete((result, failure) -> pending.set(() -> {}));
        mirror.executor().after(POLL_MS, () -> pending.get().run());
    }

    private void onEnded(Entry entry, MirrorOperation status) {
        if (entry.operation().request().isDryRun()) {
            report(entry, status);
            return;
        }
        log(status).addKeyValue("state", status.state()).log("An operation has ended");
        storeEnd(entry, status);
        String id = status.id();
        mirror.executor()
                .after(STORE_MS, () -> Optional.ofNullable(entries.get(id)).ifPresent(this::reportUnstored));
    }

    private void reportUnstored(Entry entry) {
        entry.operation().outcome().thenAccept(status -> {
            MirrorResponse result = status.result();
            List<String> warnings = new ArrayList<>(result.warnings());
            warnings.add(
                    "the end of operation " + status.id()
                            + " is not stored in the metadata yet, so a new coordinator may resume it; the mirrors operations command shows its state");
            entry.reported().complete(status.withResult(result.with(result.topics(), warnings)));
        });
    }

    /** Retries until the term ends. */
    private void storeEnd(Entry entry, MirrorOperation status) {
        StoredOperation ended = StoredOperation.ended(
                status, topic -> mirror.cluster().topic(topic).isPresent());
        mirror.onLoop(store(ended), index -> report(entry, status), failure -> {
            if (!entry.reported().isDone()) {
                log(status).addKeyValue("reason", Texts.reason(failure)).log("Cannot store the result yet");
            }
            mirror.executor().after(RETRY_MS, () -> storeEnd(entry, status));
        });
    }

    private void report(Entry entry, MirrorOperation status) {
        entry.reported().complete(status);
        while (resultBytes.values().stream().mapToLong(Long::longValue).sum() > RESULT_BYTES_MAX) {
            forget(resultBytes.keySet().iterator().next());
        }
        // The timer must not refer to the result.
        String id = status.id();
        resultBytes.put(id, bytesOf(entry.operation().request().selection(), status.result()));
        mirror.executor().after(RESULT_MS, () -> forget(id));
    }

    private void forget(String id) {
        if (resultBytes.remove(id) != null) {
            entries.remove(id);
        }
    }

    private static long bytesOf(TopicRequest request, MirrorResponse result) {
        return Stream.of(
                        request.topics().stream(),
                        request.exclude().stream(),
                        result.topics().stream().map(TopicResult::topic))
                .flatMap(names -> names)
                .mapToLong(name -> ROW_BYTES + name.length())
                .sum();
    }

    private LoggingEventBuilder log(MirrorOperation status) {
        return LOG.atInfo()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("operation", status.id())
                .addKeyValue("kind", status.kind());
    }

    /** Ends the commands, and stores nothing because the term's tasks no longer run. The source's callbacks outlive the term. */
    public void close() {
        Refused moved = new Refused(Errors.NOT_COORDINATOR.code(), "the coordinator has moved");
        entries.values().forEach(entry -> entry.operation().fail(moved));
    }
}
