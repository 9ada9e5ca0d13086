package io.kagami.broker.partition.core;

import io.kagami.broker.metadata.core.BrokerImage;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * The age of a log directory. A broker raises the stamp in the directory and then in the metadata, at every start and after it has truncated
 * a log. A copy with the current stamp can lack the end of its logs, as after a crash, and can have missed a DeleteRecords. An older copy can
 * also hold records that were truncated since.
 *
 * @param value a metadata index, so that it is never reused
 */
public record DirectoryStamp(Uuid directoryId, long value) {
    /** Whether the logs of a directory with this stamp are the broker's latest. Before its first stamp there is no evidence against any. */
    public static boolean isCurrent(Optional<DirectoryStamp> found, BrokerImage broker) {
        return broker.stamps().isEmpty()
                || found.filter(stamp -> broker.stamps().containsKey(stamp.directoryId) && !stamp.isOutdated(broker))
                        .isPresent();
    }

    /** Whether the metadata has a later stamp for the same directory. */
    public boolean isOutdated(BrokerImage broker) {
        return value < broker.stamps().getOrDefault(directoryId, Long.MIN_VALUE);
    }

    /** The stamp exceeds the index only if the metadata of the whole cluster was restored from a backup. */
    public DirectoryStamp next(long metadataIndex) {
        return new DirectoryStamp(directoryId, Math.max(metadataIndex, value + 1));
    }
}
