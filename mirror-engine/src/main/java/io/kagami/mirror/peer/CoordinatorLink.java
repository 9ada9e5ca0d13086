package io.kagami.mirror.peer;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Calls a mirror's coordinator wherever it is, and waits while it loads, or for a successor if it has failed. Thread-safe. */
public final class CoordinatorLink {
    /** Covers a broker session and an election, and ends before the CLI's request timeout. */
    private static final long PATIENCE_MS = 20_000;

    private static final long RETRY_MS = 100;
    private static final long WATCH_MS = 1_000;
    /** A controller election leaves the quorum without a leader for less than this. */
    private static final long NO_QUORUM_MS = 8_000;

    private final MirrorContext mirror;
    private final MirrorPeers peers;
    private final OpenRequests requests = new OpenRequests();

    /** @param repeatable whether the call may be repeated after an unknown outcome */
    private record Call<T>(
            Function<CoordinatorCalls, CompletionStage<T>> work,
            long timeoutMs,
            boolean repeatable,
            CompletableFuture<T> response) {}

    public CoordinatorLink(MirrorContext mirror, MirrorPeers peers) {
        this.mirror = mirror;
        this.peers = peers;
    }

    public <T> CompletionStage<T> call(
            long timeoutMs, boolean repeatable, Function<CoordinatorCalls, CompletionStage<T>> work) {
        Call<T> call = new Call<>(work, timeoutMs, repeatable, new CompletableFuture<>());
        requests.add(call.response());
        mirror.executor().post(() -> {
            attempt(call, -1);
            watchQuorum(call, 0);
        });
        return call.response();
    }

    /** Without a quorum, a coordinator that hangs is never fenced, and a dead one gets no successor. */
    private void watchQuorum(Call<?> call, long lostMs) {
        String quorum = mirror.leadership().quorumProblem();
        boolean remote = mirror.leadership().coordinator(mirror.name())
                != mirror.leadership().self();
        if (remote && !quorum.isEmpty() && lostMs >= NO_QUORUM_MS) {
            unavailable(call, "it has not responded");
        } else if (!call.response().isDone()) {
            mirror.executor().after(WATCH_MS, () -> watchQuorum(call, quorum.isEmpty() ? 0 : lostMs + WATCH_MS));
        }
    }

    /** @param failingSinceMs when the first attempt failed, or -1 */
    private <T> void attempt(Call<T> call, long failingSinceMs) {
        int node = mirror.leadership().coordinator(mirror.name());
        if (node == Leadership.NONE) {
            String remedy = mirror.leadership().coordinatorRemedy(mirror.name());
            retry(
                    call,
                    failingSinceMs,
                    "its partition of __mirror_state has no leader" + (remedy.isEmpty() ? "" : ". " + remedy));
            return;
        }
        mirror.onLoop(
                call.work().apply(peers.on(node, CoordinatorCalls.class, mirror.name(), call.timeoutMs())),
                call.response()::complete,
                failure -> {
                    Errors error = failure instanceof Refused refused ? Errors.forCode(refused.errorCode()) : null;
                    boolean notHandled = error == Errors.NOT_COORDINATOR
                            || error == Errors.COORDINATOR_LOAD_IN_PROGRESS
                            || error == Errors.BROKER_NOT_AVAILABLE;
                    boolean unknown = error == Errors.COORDINATOR_NOT_AVAILABLE;
                    if (notHandled || (unknown && call.repeatable())) {
                        retry(call, failingSinceMs, Texts.reason(failure));
                    } else if (unknown) {
                        call.response()
                                .completeExceptionally(
                                        new Refused(
                                                error.code(),
                                                "The command may or may not have taken effect: " + Texts.reason(failure)
                                                        + ". Before you repeat it, check the result with the mirrors describe command."));
                    } else {
                        call.response().completeExceptionally(failure);
                    }
                });
    }

    private <T> void retry(Call<T> call, long failingSinceMs, String reason) {
        long nowMs = mirror.executor().elapsedMs();
        long sinceMs = failingSinceMs < 0 ? nowMs : failingSinceMs;
        if (nowMs - sinceMs >= PATIENCE_MS) {
            unavailable(call, reason);
        } else if (!call.response().isDone()) {
            mirror.executor().after(RETRY_MS, () -> attempt(call, sinceMs));
        }
    }

    private void unavailable(Call<?> call, String reason) {
        String quorum = mirror.leadership().quorumProblem();
        call.response()
                .completeExceptionally(new Refused(
                        Errors.COORDINATOR_NOT_AVAILABLE.code(),
                        "The coordinator of mirror " + mirror.name() + " is not available: " + reason
                                + (quorum.isEmpty() ? "" : ". " + quorum)));
    }

    public void close() {
        requests.close();
    }
}
