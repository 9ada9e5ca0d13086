package io.kagami.mirror.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import java.util.List;
import java.util.Map;

/** Builds findings that several topics or partitions share. */
final class Findings {
    private Findings() {}

    /** One finding for each text, which names its subjects. */
    static List<MirrorFinding> shared(Severity severity, String kind, Map<String, List<String>> subjectsByText) {
        return subjectsByText.entrySet().stream()
                .map(each ->
                        new MirrorFinding(severity, kind, null, Texts.some(each.getValue()) + ": " + each.getKey()))
                .toList();
    }

    /** The names and patterns of a command that select no topic of the mirror. */
    static List<MirrorFinding> unmatched(TopicSelection selection, Severity severity) {
        return selection.refused().stream()
                .map(result -> new MirrorFinding(severity, "NO_MATCH", result.topic(), result.errorMessage()))
                .toList();
    }
}
