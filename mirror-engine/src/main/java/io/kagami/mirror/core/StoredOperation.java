package io.kagami.mirror.core;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An operation in the metadata, where it is written before it changes anything and before its result is reported.
 *
 * @param request null once it has ended
 * @param index of the metadata record that wrote it
 */
public record StoredOperation(MirrorOperation status, OperationRequest request, long index) {
    private static final int MESSAGE_CHARACTERS_MAX = 64 * 1024;
    /** With 16 for each topic besides its name. */
    private static final int NAME_CHARACTERS_MAX = 1024 * 1024;

    private static final int WARNINGS_MAX = 20;

    /**
     * A large result loses messages, and a huge one topics. Failures are kept first, so that it still tells whether the operation has succeeded.
     *
     * @param exists whether this cluster has a topic; a request can name any number of others, so those are omitted with their messages
     */
    public static StoredOperation ended(MirrorOperation status, Predicate<String> exists) {
        MirrorResponse result = status.result();
        List<TopicResult> topics = new ArrayList<>(result.topics());
        topics.sort(Comparator.comparing(topic -> topic.errorCode() == 0));
        List<TopicResult> kept = new ArrayList<>();
        long names = 0;
        long messages = 0;
        for (TopicResult topic : topics) {
            boolean unknown = !exists.test(topic.topic());
            if (unknown && messages >= MESSAGE_CHARACTERS_MAX) {
                continue;
            }
            if (names < NAME_CHARACTERS_MAX) {
                kept.add(
                        messages < MESSAGE_CHARACTERS_MAX
                                ? topic
                                : new TopicResult(topic.topic(), topic.errorCode(), null, List.of(), topic.loss()));
            }
            names += topic.topic().length() + 16;
            messages += unknown ? topic.topic().length() + 16 : 0;
            messages += topic.errorMessage() == null ? 0 : topic.errorMessage().length();
        }
        List<String> warnings =
                result.warnings().stream().limit(WARNINGS_MAX).collect(Collectors.toCollection(ArrayList::new));
        if (!kept.equals(topics) || !warnings.equals(result.warnings())) {
            warnings.add("the stored result omits some messages"
                    + (kept.size() < topics.size() ? " and " + (topics.size() - kept.size()) + " further topics" : ""));
        }
        return new StoredOperation(status.withResult(result.with(kept, warnings)), null, 0);
    }

    public boolean hasEnded() {
        return request == null;
    }

    /** Whether it may be recreating the target's topic. The topic has no push yet then, so its role does not show it. */
    public boolean startsPushOf(String topic) {
        return !hasEnded()
                && request.kind() == MirrorOperation.Kind.PUSH
                && !request.selection().permits().contains(Permit.OFF)
                && request.selection().topics().contains(topic);
    }

    /** The refusal that names one of the mirror's operations which starts a push of the topic. */
    public static Optional<Notice> startingPush(String mirror, Stream<StoredOperation> operations, String topic) {
        return operations
                .filter(operation -> operation.startsPushOf(topic))
                .map(operation -> StatusCode.PUSH_STARTING.of(
                        "operation", operation.status().id(), "mirror", mirror))
                .findFirst();
    }
}
