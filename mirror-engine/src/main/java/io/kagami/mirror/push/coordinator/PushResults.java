package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** The result of a command for one pushed topic. */
final class PushResults {
    private PushResults() {}

    static TopicResult ok(String topic, List<Notice> notices) {
        return new TopicResult(topic, (short) 0, notices.isEmpty() ? null : Notice.join(notices), notices);
    }

    static TopicResult refused(String topic, Notice cause) {
        return refused(topic, List.of(cause));
    }

    static TopicResult refused(String topic, List<Notice> causes) {
        return new TopicResult(topic, MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), Notice.join(causes), causes);
    }

    static TopicResult failed(String topic, Throwable failure) {
        Throwable cause = Causes.of(failure);
        if (Refused.codeOf(cause) == Errors.INVALID_UPDATE_VERSION.code()) {
            return TopicResult.of(topic, Errors.INVALID_UPDATE_VERSION, StatusCode.SUPERSEDED.of());
        }
        return cause instanceof Halt halt
                ? refused(topic, halt.notice())
                : new TopicResult(topic, Refused.codeOf(cause), Texts.reason(cause));
    }

    /** A notice whose one value lists the items, or none if there are no items. */
    static Stream<Notice> naming(StatusCode code, Collection<?> items) {
        return items.isEmpty()
                ? Stream.empty()
                : Stream.of(code.about(Texts.named(items, item -> Printable.of(item.toString()))));
    }
}
