package io.kagami.mirror.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.TopicResult;
import org.apache.kafka.common.protocol.Errors;

/** The common results of a command for one topic. */
final class TopicResults {
    private TopicResults() {}

    static TopicResult ok(String topic) {
        return new TopicResult(topic, (short) 0, null);
    }

    static TopicResult failed(String topic, Throwable failure) {
        short code = failure instanceof Refused refused ? refused.errorCode() : Errors.UNKNOWN_SERVER_ERROR.code();
        return new TopicResult(topic, code, Texts.reason(failure));
    }

    static TopicResult invalidState(String topic, String reason) {
        return new TopicResult(topic, MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), reason);
    }
}
