package io.kagami.mirror.runtime;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.status.MirrorPeer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Calls a mirror's coordinator wherever it is, and waits for a successor if it has failed. Thread-safe. */
final class CoordinatorLink {
    /** Covers a broker session and an election, and ends before the CLI's request timeout. */
    private static final long PATIENCE_MS = 20_000;

    private static final long RETRY_MS = 100;
    /** A controller election leaves the quorum without a leader for less than this. */
    private static final long NO_QUORUM_MS = 8_000;

    private final MirrorContext mirror;
    private final MirrorPeer.Directory peers;
    private final OpenRequests requests = new OpenRequests();

    /** @param repeatable whether the call may be repeated after an unknown outcome */
    private record Call<T>(
            Function<MirrorPeer, CompletionStage<T>> work,
            long timeoutMs,
            boolean repeatable,
            CompletableFuture<T> response) {}

    /** @param peers also finds this node */
    CoordinatorLink(MirrorContext mirror, MirrorPeer.Directory peers) {
        this.mirror = mirror;
        this.peers = peers;
    }

    <T> CompletionStage<T> call(long timeoutMs, boolean repeatable, Function<MirrorPeer, CompletionStage<T>> work) {
        Leadership nodes = mirror.leadership();
        if (nodes.singleNode()) {
            return work.apply(peers.on(nodes.self(), mirror.name(), timeoutMs));
        }
        Call<T> call = new Call<>(work, timeoutMs, repeatable, new CompletableFuture<>());
        requests.add(call.response());
        mirror.executor().post(() -> attempt(call, 0));
        return call.response();
    }

    private <T> void attempt(Call<T> call, long waitedMs) {
        int node = mirror.leadership().coordinator(mirror.name());
        if (node == Leadership.NONE) {
            retry(call, waitedMs, "its partition of __mirror_state has no leader");
            return;
        }
        mirror.onLoop(
                call.work().apply(peers.on(node, mirror.name(), call.timeoutMs())),
                call.response()::complete,
                failure -> {
                    Errors error = failure instanceof Refused refused ? Errors.forCode(refused.errorCode()) : null;
                    boolean notHandled = error == Errors.NOT_COORDINATOR
                            || error == Errors.COORDINATOR_LOAD_IN_PROGRESS
                            || error == Errors.BROKER_NOT_AVAILABLE;
                    boolean unknown = error == Errors.COORDINATOR_NOT_AVAILABLE;
                    if (notHandled || (unknown && call.repeatable())) {
                        retry(call, waitedMs, Texts.reason(failure));
                    } else if (unknown) {
                        call.response()
                                .completeExceptionally(new Refused(
                                        error.code(),
                                        "The command may or may not have taken effect: " + Texts.reason(failure)
                                                + ". Check with --describe before you repeat it."));
                    } else {
                        call.response().completeExceptionally(failure);
                    }
                });
    }

    private <T> void retry(Call<T> call, long waitedMs, String reason) {
        String quorum = mirror.leadership().quorumProblem();
        if (waitedMs < (quorum.isEmpty() ? PATIENCE_MS : NO_QUORUM_MS)) {
            mirror.executor().after(RETRY_MS, () -> attempt(call, waitedMs + RETRY_MS));
            return;
        }
        call.response()
                .completeExceptionally(new Refused(
                        Errors.COORDINATOR_NOT_AVAILABLE.code(),
                        "The coordinator of mirror " + mirror.name() + " is not available: " + reason
                                + (quorum.isEmpty() ? "" : ". " + quorum)));
    }

    void close() {
        requests.close();
    }
}
