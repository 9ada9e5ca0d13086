package io.kagami.broker.metadata.core;

import io.kagami.protocol.MirrorError;
import org.apache.kafka.common.protocol.Errors;

/** Why a change is not made: a Kafka or mirror error code and a sentence. */
public record Refusal(short errorCode, String message) {
    /** A message may quote a request, and must fit into a string of the protocol at three bytes per character. */
    private static final int CHARACTERS_MAX = 10_000;

    public Refusal {
        if (message != null && message.length() > CHARACTERS_MAX) {
            message = message.substring(0, CHARACTERS_MAX) + "...";
        }
    }

    public static Refusal of(Errors error, String message) {
        return new Refusal(error.code(), message);
    }

    static Refusal of(MirrorError error, String message) {
        return new Refusal(error.code(), message);
    }
}
