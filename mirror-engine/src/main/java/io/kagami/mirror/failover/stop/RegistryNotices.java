package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.status.Notice;
import java.util.Optional;

/** What a schema registry needs before it starts on a topic that has become writable. */
public final class RegistryNotices {
    private RegistryNotices() {}

    public static boolean isRegistry(MirrorContext mirror, LocalTopic topic) {
        return RegistryTopics.isLikely(
                mirror.config().prefix().strip(topic.name()), topic.partitions(), mirror.compacted(topic.name()));
    }

    /** Even a failover at lag 0 gets the warning, because the source's registry can go on issuing IDs. */
    static Optional<Notice> afterStop(MirrorContext mirror, LocalTopic topic, boolean drained) {
        return isRegistry(mirror, topic)
                ? Optional.of(RegistryTopics.notReady(topic.name(), drained))
                : Optional.empty();
    }
}
