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
    private final boolean paired;

    ActivePair(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.paired = source.mirrors().isPaired();
    }

    Optional<Notice> refusal(LocalTopic topic) {
        return paired
                ? Optional.of(StatusCode.STOP_OF_PEER_COPY.of(
                        "original", mirror.config().prefix().strip(topic.name())))
                : Optional.empty();
    }
}
