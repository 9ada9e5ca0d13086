package io.kagami.mirror.peer;

import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import org.apache.kafka.common.protocol.Errors;

/** Finds the {@link LeaderCalls} or {@link CoordinatorCalls} of a mirror on a node. Thread-safe. */
public interface MirrorPeers {
    /**
     * A call on the result fails with BROKER_NOT_AVAILABLE if it was not delivered, and with COORDINATOR_NOT_AVAILABLE if its outcome is unknown,
     * because the node was fenced or stayed silent for the timeout.
     */
    <T> T on(int node, Class<T> calls, String mirror, long timeoutMs);

    /** Whether a call was refused because the other node runs another release. */
    static boolean awaitsUpgrade(Throwable failure) {
        return Causes.of(failure) instanceof Refused refused
                && refused.errorCode() == Errors.UNSUPPORTED_VERSION.code();
    }
}
