package io.kagami.mirror.core;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorOperation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An operation in the metadata, where it is written before it changes anything and before its result is reported.
 *
 * @param request null once it has ended
 * @param index of the metadata record that wrote it
 */
public record StoredOperation(MirrorOperation status, OperationRequest request, long index) {
    /** Of the names and messages in a stored result. */
    private static final int RESULT_CHARACTERS_MAX = 64 * 1024;

    private static final int WARNINGS_MAX = 20;

    /** A large result keeps its failures first, so that it still tells whether the operation has succeeded. */
    public static StoredOperation ended(MirrorOperation status) {
        MirrorResponse result = status.result();
        List<TopicResult> topics = new ArrayList<>(result.topics());
        topics.sort(Comparator.comparing(topic -> topic.errorCode() == 0));
        int kept = 0;
        for (long characters = 0; kept < topics.size() && characters < RESULT_CHARACTERS_MAX; kept++) {
            characters += topics.get(kept).toString().length();
        }
        List<String> warnings =
                result.warnings().stream().limit(WARNINGS_MAX).collect(Collectors.toCollection(ArrayList::new));
        if (kept < topics.size() || warnings.size() < result.warnings().size()) {
            warnings.add("the stored result is incomplete: it has " + kept + " of " + topics.size() + " topics and "
                    + warnings.size() + " of " + result.warnings().size() + " warnings");
        }
        MirrorResponse abridged = new MirrorResponse(
                result.errorCode(), result.errorMessage(), List.copyOf(topics.subList(0, kept)), warnings);
        return new StoredOperation(status.withResult(abridged), null, 0);
    }

    public boolean hasEnded() {
        return request == null;
    }
}
