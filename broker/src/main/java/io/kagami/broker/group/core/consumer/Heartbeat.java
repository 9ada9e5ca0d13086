package io.kagami.broker.group.core.consumer;

import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;

/**
 * A ConsumerGroupHeartbeat with what the connection knows.
 *
 * @param clientHost as Kafka shows it, {@code /127.0.0.1}
 * @param newId the member's id, should one be made
 * @param resolved null at first; the shard may then reply with a {@link RegexLookup}
 */
public record Heartbeat(
        ConsumerGroupHeartbeatRequestData request,
        short version,
        String clientId,
        String clientHost,
        String newId,
        RegexLookup.Result resolved) {
    public Heartbeat with(RegexLookup.Result result) {
        return new Heartbeat(request, version, clientId, clientHost, newId, result);
    }
}
