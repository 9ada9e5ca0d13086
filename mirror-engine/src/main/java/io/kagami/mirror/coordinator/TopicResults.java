package io.kagami.mirror.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.TopicResult;

/** The common results of a command for one topic. */
final class TopicResults {
    private TopicResults() {}

    static TopicResult ok(String topic) {
        return new TopicResult(topic, (short) 0, null);
    }

    static TopicResult failed(String topic, Throwable failure) {
        return new TopicResult(topic, Refused.codeOf(failure), Texts.reason(failure));
    }

    static TopicResult invalidState(String topic, String reason) {
        return new TopicResult(topic, MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), reason);
    }

    static TopicResult superseded(String topic) {
        return invalidState(
                topic, "the topic was changed after this operation began; repeat the command if it should still apply");
    }
}
