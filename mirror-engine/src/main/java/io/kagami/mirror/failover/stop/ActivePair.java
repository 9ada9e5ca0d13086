package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;

/** Refuses the failover of a prefixed copy if the source copies this cluster too. It skips the copies of its own topics, and so would miss their writes. */
final class ActivePair {
    private final MirrorContext mirror;
    private final boolean prefixed;
    private final boolean paired;
    private final boolean known;

    ActivePair(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.prefixed = !mirror.config().prefix().isEmpty();
        this.paired = prefixed && source.mirrors().copiesDestination();
        this.known = source.mirrors().hasResponded();
    }

    Optional<Notice> refusal(LocalTopic topic) {
        if (paired) {
            return Optional.of(StatusCode.STOP_OF_PEER_COPY.of("copies this cluster too"));
        }
        return prefixed && !known && hasLocalTwin(topic)
                ? Optional.of(
                        StatusCode.STOP_OF_PEER_COPY.of("may copy this cluster, which has a topic of the same name"))
                : Optional.empty();
    }

    /** The only sign of a pair that outlasts a restart during the source's outage. */
    private boolean hasLocalTwin(LocalTopic topic) {
        return mirror.cluster()
                .topic(mirror.config().prefix().strip(topic.name()))
                .filter(twin -> twin.mirror() == null)
                .isPresent();
    }
}
