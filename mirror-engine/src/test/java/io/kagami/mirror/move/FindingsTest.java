package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Halt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class FindingsTest {
    private static final String CLUSTER_WORDS =
            "(?i)`|kagami(?![._])|this cluster|destination|mirror(?!maker)|\\bpush|hand(ed)?.?over|\\bdrain|--(?!force|dir|exclude|abandon|from-config|to-config|accept-markers)[a-z]";

    @Test
    void noNoticeSpeaksOfAKagamiCluster() {
        assertThat(List.of(StatusCode.values()))
                .map(code -> Findings.of("t", new Notice(code.name(), Map.of("reason", "why", "detail", "more"))))
                .allSatisfy(finding -> assertThat(finding.text())
                        .as(finding.code())
                        .isNotBlank()
                        .doesNotContainPattern(CLUSTER_WORDS));
    }

    @Test
    void aReasonThatWasMadeFromANoticeHasTheWordsOfTheMove() {
        Notice inner = StatusCode.HANDOVER_ACTIVE_GROUPS.of("groups", "push");
        Notice outer =
                StatusCode.HANDOVER_CANCELLED.of().with("reason", Texts.why(new CompletionException(new Halt(inner))));

        assertThat(outer.text()).endsWith(inner.text());
        assertThat(Findings.of("t", new Notice(outer.code(), outer.values())).text())
                .isEqualTo("the topic has not finished: the groups push still have members on the source");
    }

    @Test
    void aHostOrTopicInAReasonIsNotReworded() {
        String reason = "destination:9092 has no topic push; mirror --force";

        assertThat(Findings.of("t", StatusCode.PUSH_RETRYING.of("reason", reason))
                        .text())
                .isEqualTo("the copy to the target is retried: " + reason);
    }

    @Test
    void aReplacedTargetIsNotCalledTheSource() {
        assertThat(Findings.of("t", StatusCode.WRONG_CLUSTER.of("clusterId", "b", "pinnedId", "a"))
                        .text())
                .doesNotContain("source");
    }

    @Test
    void aRemedyOnTheTargetIsKept() {
        assertThat(Findings.of("t", StatusCode.PUSH_UNTIERED.of("reason", "why"))
                        .text())
                .endsWith(Remedy.TIER_TARGET.text(Map.of()));
    }

    @Test
    void namesAreNotReworded() {
        assertThat(Findings.of("t", StatusCode.HANDOVER_REWINDS.of("groups", "mirror, push"))
                        .text())
                .isEqualTo("the groups mirror, push are further on the target, and get the source's lower offsets");
    }

    @Test
    void noRemedyBeginsWithTheDeletionOfALastCopy() {
        assertThat(Findings.of("t", StatusCode.PUSH_FOREIGN_WRITE.of("offset", 7))
                        .fix())
                .isEqualTo(Finding.Fix.SAVE_AND_START_OVER);
        assertThat(Findings.of("t", StatusCode.COMPACTION_GAP.of()).fix()).isEqualTo(Finding.Fix.START_OVER);
    }
}
