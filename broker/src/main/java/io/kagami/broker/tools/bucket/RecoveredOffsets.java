package io.kagami.broker.tools.bucket;

import io.kagami.broker.group.core.offsets.OpenCommits;
import io.kagami.broker.group.core.record.GroupRecord.Commit;
import io.kagami.broker.group.core.record.GroupRecord.Offset;
import io.kagami.broker.group.core.record.GroupRecords;
import io.kagami.broker.partition.shard.ShardLoad;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordView;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;

/** The committed offsets in one recovered partition of {@code __consumer_offsets}. */
final class RecoveredOffsets implements ShardLoad.Reader {
    private record Committed(Offset record, long logOffset) {}

    private final RecoveredLog log;
    private final Map<Offset, Committed> current = new LinkedHashMap<>();
    private final OpenCommits open = new OpenCommits();

    RecoveredOffsets(RecoveredLog log) {
        this.log = log;
    }

    List<Offset> load() {
        new ShardLoad(log::view, this).readAll();
        return current.values().stream()
                .map(Committed::record)
                .filter(offset -> offset.value() != null)
                .toList();
    }

    /** Moves the group back if it has passed the end of the consumed log. */
    void clamp(Offset offset, RecoveredLog consumed) {
        Commit commit = offset.value();
        GroupPosition position = new GroupPosition(commit.offset(), commit.leaderEpoch(), commit.metadata(), null);
        GroupPosition clamped = consumed.clamp(position);
        if (!clamped.equals(position)) {
            Offset moved = new Offset(
                    offset.groupId(),
                    offset.topic(),
                    offset.partition(),
                    new Commit(
                            clamped.offset(),
                            clamped.leaderEpoch(),
                            clamped.metadata(),
                            commit.commitTimestampMs(),
                            commit.expireTimestampMs()));
            log.write(GroupRecords.key(moved), GroupRecords.value(moved));
        }
    }

    @Override
    public boolean replay(RecordView record, BatchView batch) {
        if (!(GroupRecords.decode(record.key(), record.value()).orElse(null) instanceof Offset offset)) {
            return false;
        }
        if (batch.transactional()) {
            open.add(batch.producerId(), offset, record.offset());
        } else {
            put(new Committed(offset, record.offset()));
        }
        return true;
    }

    @Override
    public void end(long producerId, boolean commit) {
        open.end(producerId, commit).forEach(each -> put(new Committed((Offset) each.record(), each.offset())));
    }

    private void put(Committed next) {
        Offset key = new Offset(next.record.groupId(), next.record.topic(), next.record.partition(), null);
        current.merge(key, next, BinaryOperator.maxBy(Comparator.comparingLong(Committed::logOffset)));
    }
}
