package io.kagami.cli.view;

import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The codes and values of a status in {@code --json} output. */
public final class NoticeJson {
    private NoticeJson() {}

    public static Map<String, Object> of(Notice notice) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("code", notice.code());
        map.put("values", notice.rawValues());
        map.put("remedy", notice.remedy().map(Remedy::name).orElse(null));
        return map;
    }

    public static List<Map<String, Object>> of(List<Notice> notices) {
        return notices.stream().map(NoticeJson::of).toList();
    }

    /** @param health null if the broker sends no codes */
    public static void putHealth(Map<String, Object> mirror, MirrorHealth health) {
        if (health != null) {
            mirror.put("sourceState", of(health.source()));
            mirror.put("notes", of(health.notes()));
            CutFacts.putStatus(mirror, health.cut());
            ChoiceFacts.put(mirror, health.failover());
        }
    }
}
