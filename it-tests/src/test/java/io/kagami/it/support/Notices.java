package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.JsonText;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Assertions on the codes and values of a mirror's status. */
public final class Notices {
    private Notices() {}

    /** The values of a notice that must have the code. */
    public static Map<String, String> values(Notice notice, StatusCode code) {
        assertThat(notice).matches(found -> found.is(code), code.name());
        return notice.values();
    }

    /** The partition has failed instead of truncating these offsets. */
    public static void assertDiverged(Notice error, long startOffset, long endOffset) {
        assertThat(values(error, StatusCode.LOGS_DIVERGE))
                .containsEntry("offsets", "" + (endOffset - startOffset))
                .containsEntry("startOffset", "" + startOffset)
                .containsEntry("endOffset", "" + endOffset);
    }

    /** From the JSON output of a plan, a check or a verification. */
    public static List<Notice> findings(String json) {
        List<?> findings = (List<?>) ((Map<?, ?>) JsonText.read(json)).get("findings");
        return findings.stream().map(finding -> notice((Map<?, ?>) finding)).toList();
    }

    private static Notice notice(Map<?, ?> json) {
        Map<String, String> values = new HashMap<>();
        ((Map<?, ?>) json.get("values")).forEach((name, value) -> values.put((String) name, (String) value));
        return new Notice((String) json.get("code"), values);
    }
}
