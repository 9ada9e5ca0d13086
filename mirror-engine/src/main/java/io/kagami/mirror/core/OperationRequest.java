package io.kagami.mirror.core;

import io.kagami.protocol.MirrorOperation;

/**
 * A start, stop, drain or restore. A repeated request finds the operation of the first by its id.
 *
 * @param timeoutMs how long a drain waits
 */
public record OperationRequest(String id, MirrorOperation.Kind kind, TopicRequest selection, long timeoutMs) {
    public static OperationRequest start(String id, TopicRequest selection) {
        return new OperationRequest(id, MirrorOperation.Kind.START, selection, 0);
    }

    public static OperationRequest stop(String id, TopicRequest selection, long timeoutMs) {
        return selection.permits().contains(Permit.DRAIN)
                ? new OperationRequest(id, MirrorOperation.Kind.DRAIN, selection, timeoutMs)
                : new OperationRequest(id, MirrorOperation.Kind.STOP, selection, 0);
    }

    public boolean isDryRun() {
        return selection.permits().contains(Permit.DRY_RUN);
    }
}
