package io.kagami.broker.group.core.streams;

import java.util.List;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** @param topicsToCreate the missing internal topics, which the response's status names */
public record StreamsReply(StreamsGroupHeartbeatResponseData response, List<CreatableTopic> topicsToCreate) {
    /** @param message may be null */
    public static StreamsReply failed(Errors error, String message) {
        return new StreamsReply(
                new StreamsGroupHeartbeatResponseData()
                        .setErrorCode(error.code())
                        .setErrorMessage(message),
                List.of());
    }
}
