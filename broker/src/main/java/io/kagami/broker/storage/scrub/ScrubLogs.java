package io.kagami.broker.storage.scrub;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.Pace;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/** This node's logs as a pass sees them. A replica is looked up for each segment, because it may be deleted or replaced meanwhile. Thread-safe. */
final class ScrubLogs {
    private static final int ATTEMPTS = 3;
    private static final long RETRY_MS = 1_000;

    /** @param key orders the logs, internal topics first, and identifies one after a restart */
    record Log(String key, String topic, Uuid topicId, int partition, long bytes) {
        String name() {
            return topic + "-" + partition;
        }
    }

    private final Partitions partitions;
    private final Repairs repairs;

    ScrubLogs(Partitions partitions, Repairs repairs) {
        this.partitions = partitions;
        this.repairs = repairs;
    }

    List<Log> list() {
        return partitions.all().stream()
                .map(each -> new Log(
                        (OwnTopics.holdsState(each.topic()) ? "0/" : "1/") + each.topicId() + "/" + each.partition(),
                        each.topic(),
                        each.topicId(),
                        each.partition(),
                        size(each)))
                .sorted(Comparator.comparing(Log::key))
                .toList();
    }

    private static long size(Partition replica) {
        try {
            return replica.view().localSizeInBytes();
        } catch (StorageFault offline) {
            return 0; // The pass reports the fault when it reaches the log.
        }
    }

    /** @throws StorageFault if the log is offline */
    long endOffset(Log log) {
        return find(log).map(replica -> replica.view().endOffset()).orElse(0L);
    }

    /**
     * Verifies one segment, and returns the next offset. Returns {@link Repairs#DONE} beyond {@code endOffset}, so that a growing log ends too.
     *
     * @param patient whether to retry a fault, which a concurrent compaction, move or repair can cause
     */
    long scrub(Log log, long offset, long endOffset, ScrubPace pace, boolean patient) throws Pace.Stopped {
        for (int attempt = 1; ; attempt++) {
            pace.beginSegment();
            Optional<Replica> replica = find(log);
            try {
                long next = replica.isEmpty() ? Repairs.DONE : repairs.scrub(replica.get(), offset, pace);
                return next > endOffset ? Repairs.DONE : next;
            } catch (StorageFault e) {
                if (!patient || attempt == ATTEMPTS) {
                    throw e;
                }
                pace.rest(RETRY_MS);
            }
        }
    }

    private Optional<Replica> find(Log log) {
        return partitions
                .replica(log.topic(), log.partition())
                .filter(replica -> replica.topicId().equals(log.topicId()))
                .map(Replica.class::cast);
    }
}
