package io.kagami.mirror.peer;

import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Reaches the coordinator of any mirror from any node. Thread-safe. */
public interface Coordinators {
    /** The call is repeated on the successor if the coordinator fails meanwhile. */
    <T> CompletionStage<T> atCoordinator(String mirror, Function<CoordinatorCalls, CompletionStage<T>> work);

    /** Completes with the operation's result, however long it runs. */
    default CompletionStage<MirrorResponse> run(String mirror, OperationRequest request) {
        // A chain of stages would grow with each poll.
        CompletableFuture<MirrorResponse> result = new CompletableFuture<>();
        follow(mirror, request, result);
        return result;
    }

    private void follow(String mirror, OperationRequest request, CompletableFuture<MirrorResponse> result) {
        atCoordinator(mirror, coordinator -> coordinator.submit(request)).whenComplete((status, failure) -> {
            if (failure instanceof Refused refused
                    && refused.errorCode() == Errors.COORDINATOR_NOT_AVAILABLE.code()
                    && !request.isDryRun()) {
                String hint = " (if operation " + request.id() + " has begun, the next coordinator resumes it)";
                result.completeExceptionally(new Refused(refused.errorCode(), refused.getMessage() + hint));
            } else if (failure != null) {
                result.completeExceptionally(failure);
            } else if (status.result() != null) {
                result.complete(status.result());
            } else {
                follow(mirror, request, result);
            }
        });
    }
}
