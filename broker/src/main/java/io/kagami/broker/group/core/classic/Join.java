package io.kagami.broker.group.core.classic;

import org.apache.kafka.common.message.JoinGroupRequestData;

/**
 * A JoinGroup with what the connection knows.
 *
 * @param clientHost as Kafka shows it, {@code /127.0.0.1}
 * @param uniqueSuffix end of the member id, should one be made
 */
public record Join(
        JoinGroupRequestData request, short version, String clientId, String clientHost, String uniqueSuffix) {}
