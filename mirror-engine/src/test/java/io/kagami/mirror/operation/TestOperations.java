package io.kagami.mirror.operation;

import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation;
import java.util.List;
import java.util.Set;

/** Creates operations for the tests of other packages. */
public final class TestOperations {
    private TestOperations() {}

    public static Operation begin(MirrorExecutor clock, OperationRequest request) {
        return new Operation(clock, request, null);
    }

    /** As an earlier coordinator has stored it at this index of the metadata. */
    public static Operation resume(MirrorExecutor clock, OperationRequest request, long ageMs, long index) {
        return new Operation(clock, request, stored(request, clock.nowMs() - ageMs, index));
    }

    public static StoredOperation stored(OperationRequest request, long createdAtMs, long index) {
        MirrorOperation status = new MirrorOperation(
                request.id(), request.kind(), createdAtMs, MirrorOperation.State.CHECKING, 0, 0, 0, null, null);
        return new StoredOperation(status, request, index);
    }

    /** Ends the operation. */
    public static List<TopicResult> results(Operation operation) {
        operation.finish();
        return operation.outcome().toCompletableFuture().join().result().topics();
    }

    public static Operation drain(MirrorExecutor clock, String topic) {
        return new Operation(
                clock,
                OperationRequest.resolved("id", MirrorOperation.Kind.DRAIN, List.of(topic), List.of(), Set.of(), 0),
                null);
    }
}
