package io.kagami.broker.coordinator;

import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.group.GroupRecord;
import io.kagami.protocol.records.RecordHeader;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A record header with the metadata index at which an offset was committed. A topic can be deleted and created again while a group shard has no
 * leader; the next leader recognizes the old topic's offsets by an index below the topic's incarnation. A single node sees every deletion, so it
 * writes no header.
 */
final class CommitStamp {
    private static final String KEY = "metadata.index";

    private CommitStamp() {}

    static List<RecordHeader> headers(ClusterImage image) {
        return image.brokers().singleNode()
                ? List.of()
                : List.of(new RecordHeader(KEY, ByteBuffer.allocate(Long.BYTES).putLong(0, image.index())));
    }

    /** Returns a tombstone instead of an offset that was committed before its topic was created. */
    static GroupRecord unlessStale(GroupRecord record, List<RecordHeader> headers, ClusterImage image) {
        if (headers.isEmpty() || !(record instanceof GroupRecord.Offset offset)) {
            return record;
        }
        TopicImage topic = image.topics().get(offset.topic());
        boolean stale = topic != null && headers.stream().anyMatch(header -> isBelow(header, topic.incarnation()));
        return stale ? new GroupRecord.Offset(offset.groupId(), offset.topic(), offset.partition(), null) : record;
    }

    private static boolean isBelow(RecordHeader header, long index) {
        ByteBuffer value = header.value();
        return header.key().equals(KEY)
                && value != null
                && value.remaining() == Long.BYTES
                && value.getLong(value.position()) < index;
    }
}
