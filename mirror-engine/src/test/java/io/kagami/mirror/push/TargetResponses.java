package io.kagami.mirror.push;

import java.util.List;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Responses that a stub source needs as the target of a push. */
public final class TargetResponses {
    private TargetResponses() {}

    public static ApiMessage noProducers(DescribeProducersRequestData request) {
        DescribeProducersResponseData response = new DescribeProducersResponseData();
        request.topics()
                .forEach(topic -> response.topics()
                        .add(new DescribeProducersResponseData.TopicResponse()
                                .setName(topic.name())
                                .setPartitions(topic.partitionIndexes().stream()
                                        .map(number -> new DescribeProducersResponseData.PartitionResponse()
                                                .setPartitionIndex(number))
                                        .toList())));
        return response;
    }

    /** The response to markers for one partition of the topic "t". */
    public static ApiMessage marked(Errors error) {
        var partition = new WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult().setErrorCode(error.code());
        var topic = new WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult()
                .setName("t")
                .setPartitions(List.of(partition));
        return new WriteTxnMarkersResponseData()
                .setMarkers(
                        List.of(new WriteTxnMarkersResponseData.WritableTxnMarkerResult().setTopics(List.of(topic))));
    }
}
