package io.kagami.broker.metadata.core;

import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * An event in this cluster that may have lost committed records. It is kept in the metadata, so the loss of a partition cannot remove it.
 *
 * @param number counts the incidents of the cluster from 1
 * @param timeMs wall-clock time; {@link #UNDATED} until a node has recorded it
 * @param cause a clause that says what happened
 * @param partitions the first {@link Incidents#PARTITIONS_MAX} of the affected ones, internal topics first
 * @param omitted how many further partitions are affected
 */
public record Incident(long number, Kind kind, long timeMs, String cause, List<Affected> partitions, int omitted) {
    public static final long UNDATED = -1;

    /** The names are stored, and shown in the loss ledger. */
    public enum Kind {
        /** A replica that may lack committed records has become the leader. */
        UNCLEAN_ELECTION,
        /** A partition continues with an empty or an older log, because there is no other replica. */
        LOG_LOST,
        /** {@code kagami storage recover} has replaced the metadata quorum. It names no partitions. */
        QUORUM_RECOVERED
    }

    /**
     * A partition as it was at the incident.
     *
     * @param mirror empty unless the topic belonged to a mirror
     * @param leader -1 if none was elected yet
     * @param endOffset of the leader's log, from which records may be lost; -1 if unknown
     */
    public record Affected(
            String topic, Uuid topicId, String mirror, int partition, int leader, int leaderEpoch, long endOffset) {
        static Affected of(TopicImage topic, int number, PartitionImage partition, long endOffset) {
            return new Affected(
                    topic.name(),
                    topic.id(),
                    topic.mirror() == null ? "" : topic.mirror(),
                    number,
                    partition.leader(),
                    partition.leaderEpoch(),
                    endOffset);
        }
    }

    public Incident {
        partitions = List.copyOf(partitions);
    }

    Incident dated(long nowMs) {
        return new Incident(number, kind, nowMs, cause, partitions, omitted);
    }

    Incident withoutPartitions() {
        return new Incident(number, kind, timeMs, cause, List.of(), omitted + partitions.size());
    }
}
