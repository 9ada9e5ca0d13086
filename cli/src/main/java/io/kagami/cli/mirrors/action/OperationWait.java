package io.kagami.cli.mirrors.action;

import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Unanswered;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.MirrorOperation;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Waits for a start, stop or drain for as long as it makes progress. The command occupies its connection until it ends, so a second one polls the
 * progress. If the command's broker fails, the polls get the result from another.
 */
public final class OperationWait {
    /** For the command's connection. The polls decide when to give up. */
    public static final Duration REQUEST_TIMEOUT = Duration.ofDays(2);

    private static final long POLL_MS = 500;
    /** The coordinator fails an idle operation first, and can tell why. */
    private static final long PATIENCE_MS = MirrorOperation.IDLE_MS_MAX + 30_000;
    /** Consecutive polls that fail after the command's response was lost, or that have a result which the command's broker does not send. */
    private static final int POLLS_MAX = 4;

    private final String mirror;
    private final String id;
    private final String waitCommand;
    private final Supplier<Wire> connect;
    private final OperationView view;
    private final CompletableFuture<MirrorResponse> result = new CompletableFuture<>();
    private volatile Collection<Node> brokers = List.of();
    private volatile long deadlineMs;
    private volatile boolean seen;
    private volatile boolean dryRun;
    /** Why the command's own response will not come; null while it may. */
    private volatile String lost;

    /**
     * @param connect opens the connection for the polls
     * @param waitCommand gets the result if this wait ends without it
     */
    public OperationWait(String mirror, String id, Supplier<Wire> connect, OperationView view, String waitCommand) {
        this.waitCommand = waitCommand;
        this.mirror = mirror;
        this.id = id;
        this.connect = connect;
        this.view = view;
    }

    /** @param id null for all running and recent operations */
    public static List<MirrorOperation> describe(Wire wire, String mirror, String id) {
        DescribeMirrorOperationsResponse response = wire.mirrors(
                PrivateApi.DESCRIBE_MIRROR_OPERATIONS,
                new DescribeMirrorOperationsRequest(mirror, id),
                DescribeMirrorOperationsResponse.class);
        wire.check(response.errorCode(), response.errorMessage(), "Cannot describe the operations of mirror " + mirror);
        return response.operations();
    }

    /** Sends the command. */
    public MirrorResponse run(Wire wire, PrivateApi api, MirrorTopicsRequest request, PrintWriter err) {
        dryRun = request.options().contains("dry-run");
        inBackground("operation-request", () -> {
            brokers = wire.metadata(List.of()).nodes().values();
            try {
                MirrorResponse response =
                        UpgradeWait.send(() -> wire.mirrors(api, request, MirrorResponse.class), err, () -> {
                            deadlineMs = nowMs() + PATIENCE_MS;
                            return !result.isDone();
                        });
                if (seen && response.errorCode() == Errors.COORDINATOR_NOT_AVAILABLE.code()) {
                    lost = Wire.sentence(response.errorCode(), response.errorMessage()) + ".";
                } else {
                    result.complete(response);
                }
            } catch (Unanswered e) {
                lost = e.getMessage();
            }
        });
        return await();
    }

    /** Waits for an operation that another client has begun. */
    public MirrorResponse attach(Wire wire) {
        brokers = wire.metadata(List.of()).nodes().values();
        lost = "The result is not available.";
        return await();
    }

    private void inBackground(String name, Runnable work) {
        CompletableFuture.runAsync(work, Tasks.blocking(name)).exceptionally(failure -> {
            result.completeExceptionally(Causes.of(failure));
            return null;
        });
    }

    private MirrorResponse await() {
        view.onExit(this::interruption);
        inBackground("operation-progress", () -> {
            if (isPendingAfterPause()) {
                try (Wire wire = connect.get()) {
                    poll(wire);
                }
            }
        });
        try {
            return result.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
        } catch (InterruptedException e) {
            result.cancel(false);
            Thread.currentThread().interrupt();
            throw new Refused(interruption(), e);
        } finally {
            view.close();
        }
    }

    private void poll(Wire wire) {
        deadlineMs = nowMs() + PATIENCE_MS;
        int strikes = 0;
        do {
            String problem = "";
            try {
                MirrorOperation operation = describe(wire, mirror, id).stream()
                        .findAny()
                        .orElseThrow(() -> new Refused("The cluster does not know the operation."));
                seen = true;
                deadlineMs = nowMs() + PATIENCE_MS - operation.idleMs();
                if (operation.result() == null) {
                    strikes = 0;
                    view.show(operation, wire, nowMs());
                } else if (lost != null || ++strikes >= POLLS_MAX) {
                    result.complete(operation.result());
                }
            } catch (Refused e) {
                wire.client().learn(brokers);
                problem = " " + e.getMessage();
                if (lost != null && ++strikes >= POLLS_MAX) {
                    throw unfinished(lost + problem);
                }
            }
            if (nowMs() >= deadlineMs) {
                throw unfinished("No progress for " + PATIENCE_MS / 1000 + " s." + problem);
            }
        } while (isPendingAfterPause());
    }

    private String interruption() {
        return dryRun
                ? unfinished("Interrupted.").getMessage()
                : "Interrupted. The operation may still be running. To get its result:\n  " + waitCommand;
    }

    private boolean isPendingAfterPause() {
        return Tasks.completeOnTimeout(result.handle((response, failure) -> false), true, POLL_MS)
                .join();
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime());
    }

    private Refused unfinished(String cause) {
        if (dryRun) {
            return new Refused(cause + " A dry run changes nothing. Run it again.");
        }
        return new Refused(cause
                + " The command may or may not have been applied, and may still continue. Run it again"
                + (seen ? ", or get its result with: " + waitCommand : "."));
    }
}
