package io.kagami.mirror.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;

/** The common results of a command for one topic. */
final class TopicResults {
    private TopicResults() {}

    static TopicResult ok(String topic) {
        return new TopicResult(topic, (short) 0, null);
    }

    static TopicResult failed(String topic, Throwable failure) {
        return new TopicResult(topic, Refused.codeOf(failure), Texts.reason(failure));
    }

    static TopicResult invalidState(String topic, Notice cause) {
        return new TopicResult(topic, MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), cause.text(), List.of(cause));
    }

    static TopicResult superseded(String topic) {
        return invalidState(topic, StatusCode.SUPERSEDED.of());
    }
}
