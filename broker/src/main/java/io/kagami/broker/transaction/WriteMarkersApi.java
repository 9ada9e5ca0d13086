package io.kagami.broker.transaction;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** WriteTxnMarkers 2, from a transaction coordinator to a partition leader. */
final class WriteMarkersApi implements PeerBatcher.Api<Marker> {
    @Override
    public Object key(Marker marker) {
        return marker.producerId();
    }

    @Override
    public ApiMessage request(Map<Marker, Map<String, Set<Integer>>> markers) {
        WriteTxnMarkersRequestData request = new WriteTxnMarkersRequestData();
        markers.forEach((marker, topics) -> {
            WritableTxnMarker row = new WritableTxnMarker()
                    .setProducerId(marker.producerId())
                    .setProducerEpoch(marker.producerEpoch())
                    .setTransactionResult(marker.commit())
                    .setCoordinatorEpoch(marker.coordinatorEpoch())
                    .setTransactionVersion((byte) marker.version());
            topics.forEach((name, numbers) -> row.topics()
                    .add(new WritableTxnMarkerTopic().setName(name).setPartitionIndexes(List.copyOf(numbers))));
            request.markers().add(row);
        });
        return request;
    }

    @Override
    public Map<Object, Map<TopicPartition, Errors>> results(ApiMessage response) {
        Map<Object, Map<TopicPartition, Errors>> results = new HashMap<>();
        for (WritableTxnMarkerResult marker : ((WriteTxnMarkersResponseData) response).markers()) {
            Map<TopicPartition, Errors> errors = results.computeIfAbsent(marker.producerId(), key -> new HashMap<>());
            marker.topics().forEach(topic -> topic.partitions()
                    .forEach(row -> errors.put(
                            new TopicPartition(topic.name(), row.partitionIndex()), Errors.forCode(row.errorCode()))));
        }
        return results;
    }
}
