package io.kagami.broker.storage.repair;

import io.kagami.log.repair.Donor.Chunk;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** The replicas on one broker, as a damaged replica on another reads them. */
interface RepairCalls {
    /** @param leaderEpoch both replicas must have applied the truncations of this epoch */
    record Range(String topic, Uuid topicId, int partition, int leaderEpoch, long from, long to) {}

    /** Fails with FENCED_LEADER_EPOCH during an election or a truncation, and with another error if the replica cannot be read. */
    CompletionStage<Chunk> read(Range range);

    /** As {@link #read}, for a repair of the bucket: the replica starts at its local start offset. */
    CompletionStage<Chunk> readLocal(Range range);
}
