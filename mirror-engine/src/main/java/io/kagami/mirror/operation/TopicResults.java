package io.kagami.mirror.operation;

import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** The common results of a command for one topic. */
public final class TopicResults {
    private TopicResults() {}

    public static TopicResult ok(String topic) {
        return new TopicResult(topic, (short) 0, null);
    }

    public static TopicResult failed(String topic, Throwable failure) {
        return new TopicResult(topic, Refused.codeOf(failure), Texts.reason(failure));
    }

    public static TopicResult invalidState(String topic, Notice cause) {
        return new TopicResult(topic, MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), cause.text(), List.of(cause));
    }

    /** The refusal of a {@link io.kagami.mirror.core.role.Verdict}, with the error code that released clients expect for its cause. */
    public static TopicResult refused(String topic, Notice cause) {
        MirrorError error = cause.is(StatusCode.TOPIC_IN_OTHER_MIRROR)
                ? MirrorError.TOPIC_ALREADY_IN_CLUSTER_MIRROR
                : cause.is(StatusCode.TOPIC_NOT_IN_MIRROR)
                        ? MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR
                        : MirrorError.INVALID_CLUSTER_MIRROR_STATE;
        return new TopicResult(topic, error.code(), cause.text(), List.of(cause));
    }

    public static TopicResult superseded(String topic) {
        return invalidState(topic, StatusCode.SUPERSEDED.of());
    }

    /** Adds notices to a success. */
    public static TopicResult plus(TopicResult result, List<Notice> notices) {
        if (result.errorCode() != 0 || notices.isEmpty()) {
            return result;
        }
        String before = result.errorMessage() == null ? "" : result.errorMessage() + "; ";
        return new TopicResult(
                result.topic(),
                (short) 0,
                before + Notice.join(notices),
                Stream.concat(result.causes().stream(), notices.stream()).toList());
    }

    /** A notice whose one value lists the items, or none if there are no items. */
    public static List<Notice> naming(StatusCode code, Collection<String> items) {
        return items.isEmpty() ? List.of() : List.of(code.about(Texts.named(items, Printable::of)));
    }

    /** Like {@link #naming}, for phrases whose names are already printable. */
    public static List<Notice> listing(StatusCode code, List<String> phrases) {
        return phrases.isEmpty() ? List.of() : List.of(code.about(Texts.named(phrases, phrase -> phrase)));
    }
}
