package io.kagami.broker.group.core.record;

import io.kagami.broker.group.core.record.GroupRecord.Offset;
import io.kagami.protocol.LongNames;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.OffsetCommitRequestData;

/** Bounds the batches of {@code __consumer_offsets}, in which every record repeats its group ID. */
public final class RecordSizes {
    /** Of the texts in the records of one commit, which is written atomically. */
    public static final int COMMIT_BYTES_MAX = 16 << 20;

    /** Of the names of a group's members, which a rebalance writes atomically. */
    public static final int MEMBER_NAMES_CHARACTERS_MAX = 16 << 20;

    static final int DELETION_BYTES_MAX = 1 << 20;

    private RecordSizes() {}

    public static boolean fitsInOneBatch(OffsetCommitRequestData request) {
        long groupBytes = LongNames.bytes(request.groupId());
        long bytes = 0;
        for (var topic : request.topics()) {
            bytes += (groupBytes + LongNames.bytes(topic.name()))
                    * topic.partitions().size();
            for (var partition : topic.partitions()) {
                bytes += LongNames.bytes(partition.committedMetadata());
            }
        }
        return bytes <= COMMIT_BYTES_MAX;
    }

    /** Splits only among leading deletions of offsets, because the log is consistent after any number of those. */
    public static List<List<GroupRecord>> batches(List<GroupRecord> records) {
        List<List<GroupRecord>> batches = new ArrayList<>();
        int from = 0;
        long bytes = 0;
        for (int end = 1;
                end < records.size() && records.get(end - 1) instanceof Offset offset && offset.value() == null;
                end++) {
            bytes += LongNames.bytes(offset.groupId()) + LongNames.bytes(offset.topic());
            if (bytes >= DELETION_BYTES_MAX) {
                batches.add(records.subList(from, end));
                from = end;
                bytes = 0;
            }
        }
        batches.add(records.subList(from, records.size()));
        return batches;
    }
}
