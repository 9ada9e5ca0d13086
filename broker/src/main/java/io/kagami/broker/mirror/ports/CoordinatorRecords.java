package io.kagami.broker.mirror.ports;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.Step;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecords;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.broker.transaction.core.TxnRecord;
import io.kagami.broker.transaction.core.TxnRecords;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Decodes a source's internal topics with the codecs of this broker's coordinators, which use Kafka's layouts. Thread-safe. */
public final class CoordinatorRecords implements InternalRecords {
    @Override
    public Optional<OffsetRecord> offset(ByteBuffer key, ByteBuffer value) {
        // The records of the groups themselves gain versions with each release of Kafka, and are not needed.
        return key == null || !GroupRecords.isOffset(key)
                ? Optional.empty()
                : GroupRecords.decode(key, value).map(decoded -> offset((GroupRecord.Offset) decoded));
    }

    private static OffsetRecord offset(GroupRecord.Offset offset) {
        GroupRecord.Commit commit = offset.value();
        return new OffsetRecord(
                offset.groupId(),
                new PartitionName(offset.topic(), offset.partition()),
                commit == null
                        ? null
                        : GroupPosition.consumer(commit.offset(), commit.leaderEpoch(), commit.metadata()));
    }

    /** A key of an unknown version could hide a commit, so it is an error. */
    @Override
    public Optional<StateRecord> state(ByteBuffer key, ByteBuffer value) {
        TxnRecord decoded = Optional.ofNullable(key)
                .flatMap(present -> TxnRecords.decode(present, value, phase -> phase == TxnPhase.PREPARE_COMMIT))
                .orElseThrow(() -> new IllegalArgumentException("the version of its key is not known"));
        return Optional.ofNullable(decoded.value()).map(CoordinatorRecords::state);
    }

    private static StateRecord state(Txn txn) {
        Step step = switch (txn.phase()) {
            case EMPTY -> Step.INITIALIZED;
            case PREPARE_COMMIT -> Step.PREPARE_COMMIT;
            case COMPLETE_COMMIT -> Step.COMPLETE_COMMIT;
            default -> Step.OTHER;
        };
        Set<PartitionName> partitions = new HashSet<>();
        txn.partitions().forEach(each -> partitions.add(new PartitionName(each.topic(), each.partition())));
        return new StateRecord(
                txn.id(), step, txn.producerId(), txn.epoch(), txn.version() >= Txn.EPOCH_BUMPS, partitions);
    }
}
