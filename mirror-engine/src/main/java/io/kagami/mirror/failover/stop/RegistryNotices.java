package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;

/** What a schema registry needs before it starts on a topic that has become writable. */
public final class RegistryNotices {
    private RegistryNotices() {}

    public static boolean isRegistry(MirrorContext mirror, LocalTopic topic) {
        return RegistryTopics.isLikely(
                mirror.config().prefix().strip(topic.name()), topic.partitions(), mirror.compacted(topic.name()));
    }

    /** Present if the stop could not skip the IDs. The marks are null if the log cannot be read. */
    static Optional<Notice> afterFailover(MirrorContext mirror, LocalTopic topic, StopMarks marks) {
        return !topic.role().wasDrained() && (marks == null || marks.reservations() == 0) && isRegistry(mirror, topic)
                ? Optional.of(RegistryTopics.notReady(topic.name(), false))
                : Optional.empty();
    }

    /** What the receipt of a failover has recorded. */
    static Optional<Notice> in(Receipt receipt) {
        return receipt.differenceCodes().stream()
                .filter(code -> code.code().equals(StatusCode.REGISTRY_NOT_READY.name()))
                .findAny()
                .map(code -> RegistryTopics.notReady(receipt.topic(), false));
    }

    /** A drain loses no ID, so it writes no record. */
    static Optional<Notice> afterDrain(MirrorContext mirror, LocalTopic topic) {
        return isRegistry(mirror, topic) ? Optional.of(RegistryTopics.notReady(topic.name(), true)) : Optional.empty();
    }
}
