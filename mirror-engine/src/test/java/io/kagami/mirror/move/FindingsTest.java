package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FindingsTest {
    @Test
    void noNoticeSpeaksOfAKagamiCluster() {
        Map<String, String> values =
                Map.of("reason", "this cluster is behind. Run `kagami mirrors recover source --topics t`");
        for (StatusCode code : StatusCode.values()) {
            assertThat(Findings.of("t", new Notice(code.name(), values)).text())
                    .as(code.name())
                    .isNotBlank()
                    .doesNotContain("`", "kagami mirrors", "Kagami", "this cluster", "the destination");
        }
    }

    @Test
    void aTargetThatIsDownIsNotCalledTheSource() {
        assertThat(Findings.of("t", StatusCode.PUSH_RETRYING.of("the partition has no leader on the source"))
                        .text())
                .endsWith("no leader on the target");
    }

    @Test
    void namesAreNotReworded() {
        assertThat(Findings.of("t", StatusCode.HANDOVER_REWINDS.of("mirror, push"))
                        .text())
                .isEqualTo("the groups mirror, push are further on the target, and get the source's lower offsets");
    }

    @Test
    void noRemedyBeginsWithTheDeletionOfALastCopy() {
        assertThat(Findings.of("t", StatusCode.PUSH_FOREIGN_WRITE.of(7)).fix())
                .isEqualTo(Finding.Fix.SAVE_AND_START_OVER);
        assertThat(Findings.of("t", StatusCode.COMPACTION_GAP.of()).fix()).isEqualTo(Finding.Fix.START_OVER);
    }
}
