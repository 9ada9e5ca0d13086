package io.kagami.cli.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import org.junit.jupiter.api.Test;

class SalvageActionTest {
    private static boolean isUnchanged(int errorCode, Notice count) {
        return SalvageAction.isUnchanged(new TopicResult("t", (short) errorCode, null, List.of(count)));
    }

    @Test
    void onlyATopicWithNothingToAppendIsReportedApart() {
        Notice none = StatusCode.TAIL_APPENDED.of("records", 0);

        assertThat(isUnchanged(0, none)).isTrue();
        assertThat(isUnchanged(0, StatusCode.TAIL_APPENDED.of("records", 1))).isFalse();
        assertThat(isUnchanged(0, none.with("bound", "at least"))).isFalse();
        assertThat(isUnchanged(1, none)).isFalse();
    }
}
