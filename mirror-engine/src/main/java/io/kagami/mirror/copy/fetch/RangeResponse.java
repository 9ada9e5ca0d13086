package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.source.SourceKey;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.records.RecordSlices;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/**
 * A response of a catch-up with the checksums of its batches verified. That happens on the I/O thread that has received them, so the mirror's
 * loop does no work for each byte.
 */
record RangeResponse(Reply reply, Map<SourceKey, Part> parts) implements Reply {

    record Part(PartitionData data, ByteBuffer batches, Walk walk) {}

    /** A response has either topic names or topic ids, and so do the keys. */
    static RangeResponse verify(Reply reply) {
        Map<SourceKey, Part> parts = new HashMap<>();
        for (FetchResponseData.FetchableTopicResponse topic : ((FetchResponseData) reply.body()).responses()) {
            String name = topic.topicId().equals(Uuid.ZERO_UUID) ? topic.topic() : "";
            for (PartitionData data : topic.partitions()) {
                ByteBuffer batches = RecordSlices.of(data);
                parts.put(
                        new SourceKey(name, topic.topicId(), data.partitionIndex()),
                        new Part(data, batches, FetchResponseHandler.verify(batches)));
            }
        }
        return new RangeResponse(reply, parts);
    }

    @Override
    public FetchResponseData body() {
        return (FetchResponseData) reply.body();
    }

    @Override
    public short version() {
        return reply.version();
    }

    @Override
    public int sizeInBytes() {
        return reply.sizeInBytes();
    }

    /** Null if the response omits the partition. */
    Part part(SourceKey key) {
        Part byId = parts.get(new SourceKey("", key.topicId(), key.partition()));
        return byId != null ? byId : parts.get(new SourceKey(key.topic(), Uuid.ZERO_UUID, key.partition()));
    }

    @Override
    public void close() {
        reply.close();
    }
}
