package io.kagami.broker.network;

import io.kagami.protocol.Request;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Answers to requests whose handler failed as it never should: UNKNOWN_SERVER_ERROR for all that was asked, as from Apache Kafka. A client whose
 * connection is closed instead asks again and again until its time is over.
 */
public final class UnexpectedErrors {
    private UnexpectedErrors() {}

    /** Null when only closing the connection says it: a Produce may have written a part, and private messages are not known to Kafka. */
    public static ApiMessage answer(Request request) {
        short key = request.api().key();
        if (!ApiKeys.hasId(key) || key == ApiKeys.PRODUCE.id) {
            return null;
        }
        return ErrorResponses.of(request, Errors.UNKNOWN_SERVER_ERROR, Errors.UNKNOWN_SERVER_ERROR.message());
    }
}
