package io.kagami.broker.group.core.streams;

import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;

/**
 * A StreamsGroupHeartbeat with what the connection knows.
 *
 * @param clientHost as Kafka shows it, {@code /127.0.0.1}
 */
public record StreamsHeartbeat(
        StreamsGroupHeartbeatRequestData request, short version, String clientId, String clientHost) {}
