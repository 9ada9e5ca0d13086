package io.kagami.mirror.source;

import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;

/** One Produce request with {@code acks=all}, whose response names the topics or their ids. */
public final class ProduceCall {
    private static final int LAST_VERSION_BY_NAME = 12;

    private final Map<String, TopicProduceData> topics = new LinkedHashMap<>();
    private final Map<Uuid, String> names = new HashMap<>();

    /** @param topicId zero if it is not known */
    public void add(PartitionName at, Uuid topicId, ByteBuffer batch) {
        names.put(topicId, at.topic());
        topics.computeIfAbsent(
                        at.topic(), name -> new TopicProduceData().setName(name).setTopicId(topicId))
                .partitionData()
                .add(new PartitionProduceData().setIndex(at.partition()).setRecords(RecordBatches.toRecords(batch)));
    }

    /** @param timeoutMs must be below the connection's, or the outcome of a slow write is unknown */
    public ProduceRequestData request(int timeoutMs) {
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(timeoutMs);
        topics.values().forEach(request.topicData()::add);
        return request;
    }

    public int versionMax() {
        return names.containsKey(Uuid.ZERO_UUID) ? LAST_VERSION_BY_NAME : Short.MAX_VALUE;
    }

    public Map<PartitionName, PartitionProduceResponse> results(ProduceResponseData response) {
        Map<PartitionName, PartitionProduceResponse> found = new HashMap<>();
        for (TopicProduceResponse topic : response.responses()) {
            String name = topic.name().isEmpty() ? names.getOrDefault(topic.topicId(), "") : topic.name();
            topic.partitionResponses().forEach(each -> found.put(new PartitionName(name, each.index()), each));
        }
        return found;
    }
}
