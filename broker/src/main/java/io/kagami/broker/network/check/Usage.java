package io.kagami.broker.network.check;

import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.Locale;
import java.util.Optional;

/** How much of a limited resource a node uses. */
public record Usage(Resource resource, long used, long limit) {
    /** The shipped alert has the same threshold. */
    private static final double WARNING_RATIO = 0.8;

    public enum Resource {
        /** Reported only if the limits exceed the heap. */
        HEAP(StatusCode.HEAP_OVERCOMMITTED),
        LOG_HEAP(StatusCode.LOG_HEAP_NEAR_LIMIT),
        SEGMENTS(StatusCode.SEGMENTS_NEAR_LIMIT),
        PRODUCERS(StatusCode.PRODUCERS_NEAR_LIMIT),
        COORDINATOR_IDS(StatusCode.SHARD_NEAR_LIMIT),
        FILES(StatusCode.FILES_NEAR_LIMIT),
        CONNECTIONS(StatusCode.CONNECTIONS_NEAR_LIMIT);

        private final StatusCode code;

        Resource(StatusCode code) {
            this.code = code;
        }

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public double ratio() {
        return limit <= 0 ? 1 : (double) used / limit;
    }

    Optional<NodeFinding> finding() {
        return ratio() < WARNING_RATIO
                ? Optional.empty()
                : Optional.of(NodeFinding.ofNode(
                        Severity.WARNING, FindingKind.CAPACITY, resource.code.of("used", used, "limit", limit)));
    }
}
