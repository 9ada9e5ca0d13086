package io.kagami.mirror.status;

import io.kagami.mirror.Texts;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects notices about topics or partitions, and merges the equal ones. */
public final class Findings {
    private final Map<Notice, List<String>> subjects = new LinkedHashMap<>();

    public void add(Notice notice, String subject) {
        subjects.computeIfAbsent(notice, key -> new ArrayList<>()).add(subject);
    }

    /** @param valueName the value that lists each notice's subjects */
    public List<Notice> notices(String valueName) {
        return subjects.entrySet().stream()
                .map(each -> each.getKey().with(valueName, Texts.some(each.getValue())))
                .toList();
    }

    public List<MirrorFinding> as(Severity severity, FindingKind kind) {
        return notices(Notice.SUBJECTS).stream()
                .map(notice -> kind.of(severity, notice))
                .toList();
    }

    /** For a name or pattern that a command refuses. */
    public static MirrorFinding refused(Severity severity, FindingKind kind, TopicResult result) {
        Notice notice =
                StatusCode.TOPIC_REFUSED.of("reason", result.errorMessage()).causedBy(result.causes());
        return kind.of(severity, result.topic(), notice.with("error", MirrorError.nameOf(result.errorCode())));
    }
}
