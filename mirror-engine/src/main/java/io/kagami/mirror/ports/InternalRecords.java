package io.kagami.mirror.ports;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;

/**
 * Decodes the records of Kafka's internal topics. Both methods return empty for a record of another kind, and throw IllegalArgumentException for an
 * unknown version or a broken layout. Any thread.
 */
public interface InternalRecords {
    String OFFSETS_TOPIC = "__consumer_offsets";
    String TRANSACTIONS_TOPIC = "__transaction_state";

    /** @param value null if the offset was deleted */
    record OffsetRecord(String group, PartitionName at, GroupPosition value) {}

    enum Step {
        /** A producer has been given this epoch. */
        INITIALIZED,
        PREPARE_COMMIT,
        COMPLETE_COMMIT,
        OTHER
    }

    /** @param bumped whether the end of each transaction raises the epoch, as in transaction version 2 */
    record StateRecord(
            String transactionalId,
            Step step,
            long producerId,
            short epoch,
            boolean bumped,
            Set<PartitionName> partitions) {}

    Optional<OffsetRecord> offset(ByteBuffer key, ByteBuffer value);

    Optional<StateRecord> state(ByteBuffer key, ByteBuffer value);
}
