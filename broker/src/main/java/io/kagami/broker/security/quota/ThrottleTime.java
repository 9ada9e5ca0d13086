package io.kagami.broker.security.quota;

import io.kagami.protocol.PrivateMessage;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;

/** Sets throttle_time_ms in any Kafka response. The generated classes share no interface for it. */
final class ThrottleTime {
    private ThrottleTime() {}

    /** Does nothing if this version of the response lacks the field. */
    static void set(ApiMessage response, short version, int ms) {
        if (response instanceof PrivateMessage
                || ApiMessageType.fromApiKey(response.apiKey())
                                .responseSchemas()[version]
                                .get("throttle_time_ms")
                        == null) {
            return;
        }
        try {
            response.getClass().getMethod("setThrottleTimeMs", int.class).invoke(response, ms);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(response.getClass() + " has no throttle time", e);
        }
    }
}
