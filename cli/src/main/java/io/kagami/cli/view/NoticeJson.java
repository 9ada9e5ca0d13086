package io.kagami.cli.view;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import java.util.List;
import java.util.Map;

/** A notice in {@code --json} output. */
public record NoticeJson(String code, Map<String, String> values, String remedy) {
    /** Null for null. */
    public static NoticeJson of(Notice notice) {
        return notice == null
                ? null
                : new NoticeJson(
                        notice.code(),
                        notice.rawValues(),
                        notice.remedy().map(Remedy::name).orElse(null));
    }

    public static List<NoticeJson> of(List<Notice> notices) {
        return notices.stream().map(NoticeJson::of).toList();
    }
}
