package io.kagami.cli.salvage;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @ParameterizedTest
    @CsvSource({
        "--json, NONE, NONE, 0",
        "--json, OFFSET_NOT_AVAILABLE, NONE, 1",
        "--json, NONE, NETWORK_EXCEPTION, 1",
        "--append, NONE, NONE, 0",
        "--append, OFFSET_NOT_AVAILABLE, NONE, 1",
        "--append, NONE, NETWORK_EXCEPTION, 1"
    })
    void oneIncompleteTopicFailsTheCommand(String option, Errors ofTopic, Errors ofResponse, int exitCode) {
        ShellRun shell = new ShellRun();
        Notice none = StatusCode.TAIL_APPENDED.of("records", 0);
        shell.cluster.answers.put(
                PrivateApi.SALVAGE_MIRROR_TOPICS,
                new MirrorResponse(
                        ofResponse.code(),
                        null,
                        List.of(TopicResult.of("a", Errors.NONE, none), TopicResult.of("b", ofTopic, none)),
                        List.of()));
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse((short) 0, null, List.of(), -1, List.of()));
        assertThat(shell.run("mirrors", "salvage", "m", "--topics=all", option))
                .as(shell.err())
                .isEqualTo(exitCode);
    }
}
