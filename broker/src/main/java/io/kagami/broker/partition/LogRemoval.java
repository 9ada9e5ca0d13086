package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.PartitionLog;
import io.kagami.log.StorageFault;
import io.kagami.log.core.Removal.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the logs that the metadata no longer assigns to this node. The metadata loop waits only until their directories are durably renamed,
 * so that a topic of the same name or id cannot find them; their files are unlinked in the background.
 */
final class LogRemoval {
    private static final Logger LOG = LoggerFactory.getLogger(LogRemoval.class);

    /** Writes to other partitions wait behind at most this many closing logs. */
    private static final int QUEUED_MAX = 64;

    private final LogDirectory directory;

    LogRemoval(LogDirectory directory) {
        this.directory = directory;
    }

    /** Deletes the logs of replicas that the partition table no longer lists. */
    void delete(List<LocalPartition> partitions, ClusterImage image) {
        for (int from = 0; from < partitions.size(); from += QUEUED_MAX) {
            CompletableFuture.allOf(partitions.subList(from, Math.min(partitions.size(), from + QUEUED_MAX)).stream()
                            .map(partition -> partition.owner().submit(() -> detach(partition, image)))
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }
        dispose(partitions.stream().map(LocalPartition::logName).toList());
    }

    private void detach(LocalPartition partition, ClusterImage image) {
        partition.markDeleted();
        boolean reassigned = image.partition(partition.id()).isPresent();
        RecordRemover.detach(directory, partition.logName(), reassigned ? Reason.REASSIGNMENT : Reason.TOPIC_DELETION);
    }

    /**
     * At a start, deletes the logs that were deleted or reassigned while this node of a cluster was down. Other logs that the metadata does not
     * know become strays. A single node deletes none, because its metadata may have been restored from an older copy.
     */
    void removeUnassigned(ClusterImage image, Set<LogName> hosted) {
        List<LogName> deleted = new ArrayList<>();
        for (PartitionLog log : List.copyOf(directory.logs())) {
            if (log.offline()) {
                continue;
            }
            Uuid id = Uuids.toKafka(log.topicId());
            boolean reassigned = !hosted.contains(log.name())
                    && image.partition(new PartitionId(id, log.name().partition()))
                            .isPresent();
            if (!image.brokers().singleNode() && (reassigned || image.retired().containsKey(id))) {
                RecordRemover.detach(directory, log.name(), reassigned ? Reason.REASSIGNMENT : Reason.TOPIC_DELETION);
                deleted.add(log.name());
            } else if (!hosted.contains(log.name())) {
                LOG.warn(
                        "The log {} belongs to no topic in the metadata; it is renamed to *-stray and not used",
                        log.name());
                RecordRemover.detach(directory, log.name(), Reason.STRAY);
            }
        }
        dispose(deleted);
    }

    /** Renames a log that has the name of a hosted partition but the ID of another topic. */
    void setAside(LogName name, UUID foundTopicId) {
        LOG.warn(
                "the log directory {} belongs to another topic id, {}; it is renamed to *-stray and not used",
                name,
                Uuids.toKafka(foundTopicId));
        RecordRemover.detach(directory, name, Reason.STRAY);
        directory.disposeDetached();
    }

    private void dispose(List<LogName> deleted) {
        try {
            directory.disposeDetached();
        } catch (StorageFault e) {
            LOG.error("Some unused logs remain on disk until the next start: {}", e.getMessage(), e);
        }
        deleted.stream()
                .collect(Collectors.groupingBy(LogName::topic, Collectors.counting()))
                .forEach((topic, logs) ->
                        LOG.info("Deleted {} logs of topic {}, which this broker no longer hosts", logs, topic));
    }
}
