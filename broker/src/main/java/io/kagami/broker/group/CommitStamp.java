package io.kagami.broker.group;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.protocol.records.RecordHeader;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A record header by which a shard's load recognizes the offsets of a topic that was deleted and created again before they could be removed.
 * A cluster writes the metadata index of the commit. A single node writes the topic ID, which stays valid when another broker adopts its logs.
 */
final class CommitStamp {
    private static final String INDEX = "metadata.index";
    private static final String TOPIC_ID = "topic.id";

    private CommitStamp() {}

    static List<RecordHeader> headers(GroupRecord.Offset offset, ClusterImage image) {
        if (!image.brokers().singleNode()) {
            return List.of(
                    new RecordHeader(INDEX, ByteBuffer.allocate(Long.BYTES).putLong(0, image.index())));
        }
        TopicImage topic = image.topics().get(offset.topic());
        return topic == null ? List.of() : List.of(new RecordHeader(TOPIC_ID, id(topic)));
    }

    /** Returns a tombstone instead of an offset that was committed before its topic was created. */
    static GroupRecord unlessStale(GroupRecord record, List<RecordHeader> headers, ClusterImage image) {
        if (headers.isEmpty() || !(record instanceof GroupRecord.Offset offset)) {
            return record;
        }
        TopicImage topic = image.topics().get(offset.topic());
        boolean stale = topic != null && headers.stream().anyMatch(header -> predates(header, topic, image));
        return stale ? new GroupRecord.Offset(offset.groupId(), offset.topic(), offset.partition(), null) : record;
    }

    private static boolean predates(RecordHeader header, TopicImage topic, ClusterImage image) {
        ByteBuffer value = header.value();
        if (value == null) {
            return false;
        }
        if (header.key().equals(INDEX) && value.remaining() == Long.BYTES) {
            long index = value.getLong(value.position());
            return index < topic.incarnation() && !isAdopted(index, image);
        }
        return header.key().equals(TOPIC_ID) && !value.equals(id(topic));
    }

    /** An index from before the offsets topic belongs to another cluster's metadata log. An adoption registers that topic last. */
    private static boolean isAdopted(long index, ClusterImage image) {
        TopicImage offsets = image.topics().get(OffsetsTopic.NAME);
        return offsets != null && index < offsets.incarnation();
    }

    private static ByteBuffer id(TopicImage topic) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(0, topic.id().getMostSignificantBits())
                .putLong(Long.BYTES, topic.id().getLeastSignificantBits());
    }
}
