package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The topics of one undo, with what there is to say of them. Used on the mirror's loop only. */
final class UndoNotes {
    /** What the steps report that the operator must know. */
    private static final List<StatusCode> PASSED_ON = List.of(
            StatusCode.PUSH_SALVAGED,
            StatusCode.PUSH_OFFSETS_NOT_RESTORED,
            StatusCode.HANDOVER_OFFSETS_CHANGED,
            StatusCode.HANDOVER_SKIPS_GROUPS,
            StatusCode.PUSH_CONFIGS_CHANGED);

    /** What only the preview says. */
    private static final List<StatusCode> FORECASTS = List.of(
            StatusCode.UNDO_APPLICATIONS,
            StatusCode.UNDO_RECREATES,
            StatusCode.UNDO_APPENDS,
            StatusCode.UNDO_MARKERS,
            StatusCode.UNDO_PLACEHOLDERS,
            StatusCode.PUSH_ADVANCES,
            StatusCode.PUSH_FILLERS,
            StatusCode.PUSH_HOLES);

    private final Map<String, List<Notice>> notices = new TreeMap<>();
    private final Map<String, Long> appended = new HashMap<>();

    Set<String> topics() {
        return notices.keySet();
    }

    void put(String topic, List<Notice> found) {
        notices.put(topic, found);
    }

    /** Takes the results of a step's command, and throws the first failure among them. */
    void requireSuccess(List<TopicResult> results) {
        results.forEach(this::add);
        results.stream().filter(result -> result.errorCode() != 0).findFirst().ifPresent(result -> {
            throw result.causes().isEmpty()
                    ? new Refused(result.errorCode(), result.topic() + ": " + result.errorMessage())
                    : new Halt(result.causes().getFirst());
        });
    }

    private void add(TopicResult result) {
        notices.computeIfPresent(
                result.topic(),
                (name, earlier) -> Stream.concat(
                                earlier.stream(),
                                result.causes().stream()
                                        .filter(cause -> PASSED_ON.stream().anyMatch(cause::is)))
                        .distinct()
                        .toList());
    }

    /** Returns the topic's sum. */
    long addAppended(String topic, long records) {
        return appended.merge(topic, records, Long::sum);
    }

    Notice[] preview(String topic) {
        return notices.getOrDefault(topic, List.of()).toArray(Notice[]::new);
    }

    /** Of a topic whose undo has finished. */
    Notice[] outcome(String topic) {
        Stream<Notice> past =
                Stream.of(preview(topic)).filter(notice -> FORECASTS.stream().noneMatch(notice::is));
        Stream<Notice> added = Stream.ofNullable(appended.get(topic))
                .filter(records -> records > 0)
                .map(StatusCode.UNDO_APPENDS::about);
        return Stream.of(Stream.of(StatusCode.UNDONE.of()), past, added)
                .flatMap(each -> each)
                .toArray(Notice[]::new);
    }
}
