package io.kagami.mirror.operation;

import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.protocol.status.MirrorOperation;

/** Creates operations as a new coordinator finds them, for the tests of other packages. */
public final class ResumedOperations {
    private ResumedOperations() {}

    /** @param index of the metadata record that has stored it */
    public static Operation resume(MirrorExecutor clock, OperationRequest request, long ageMs, long index) {
        MirrorOperation status = new MirrorOperation(
                request.id(),
                request.kind(),
                clock.nowMs() - ageMs,
                MirrorOperation.State.CHECKING,
                0,
                0,
                0,
                null,
                null);
        return new Operation(clock, request, new StoredOperation(status, request, index));
    }
}
