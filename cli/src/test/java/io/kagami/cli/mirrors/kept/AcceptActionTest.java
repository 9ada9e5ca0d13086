package io.kagami.cli.mirrors.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AcceptActionTest {
    private static final String ID = "kept-00000000000a-5-9";

    private final ShellRun shell = new ShellRun();

    @BeforeEach
    void keepThreeRows() {
        List<KeptItem> items = Stream.of(Cause.CONFIG_HELD, Cause.RECORDS_HELD, Cause.UNDONE)
                .map(cause -> new KeptItem(
                        "t",
                        cause,
                        List.of("t/" + cause + "/" + (cause.isInLog() ? "1f" : ID)),
                        4,
                        true,
                        9,
                        false,
                        KeptItem.Expiry.NEVER,
                        -1,
                        null,
                        null))
                .toList();
        shell.cluster.answers.put(
                PrivateApi.LIST_KEPT_RECORDS, new ListKeptRecordsResponse((short) 0, null, items, List.of()));
    }

    private int preview(String causes) {
        return shell.run("mirrors", "accept", "m", "--topics=t", "--dry-run", "--json", "--cause=" + causes);
    }

    @Test
    void keptShowsHowToReadAndToAcceptOneRow() {
        assertThat(shell.run("mirrors", "kept", "m")).isZero();
        assertThat(shell.out()).contains("kagami salvage read " + ID, "UNDONE");
    }

    @Test
    void aCauseSelectsItsRow() {
        assertThat(preview("UNDONE")).isZero();
        assertThat(shell.out()).contains(ID).doesNotContain("_HELD");
        assertThat(preview("TAIL")).isEqualTo(1);
        assertThat(preview("NONSENSE")).isEqualTo(2);
    }

    @Test
    void theRowsOfATopicsLogAreAcceptedOnlyTogether() {
        assertThat(preview("CONFIG_HELD")).isEqualTo(1);
        assertThat(preview("CONFIG_HELD,RECORDS_HELD")).isZero();
        assertThat(shell.out()).doesNotContain(ID);
    }

    @ParameterizedTest
    @CsvSource({
        "--json, , 1, false",
        "--json, n, 1, false",
        "--json, y, 0, true",
        "--yes, , 0, true",
        "--dry-run, y, 0, false"
    })
    void onlyAConfirmedCommandSendsTheListedIds(String option, String reply, int exitCode, boolean sent) {
        shell.cluster.answers.put(
                PrivateApi.ACCEPT_MIRROR_TOPICS,
                new MirrorResponse((short) 0, null, List.of(new TopicResult("t", (short) 0, null)), List.of()));
        shell.keyboard = reply == null ? null : prompt -> reply;
        assertThat(shell.run("mirrors", "accept", "m", "--topics=t", "--cause=UNDONE", option))
                .isEqualTo(exitCode);
        assertThat(Stream.ofNullable(shell.cluster.lastCommand)
                        .flatMap(command -> Stream.ofNullable(command.keptIds()))
                        .flatMap(List::stream))
                .isEqualTo(sent ? List.of("t/UNDONE/" + ID) : List.of());
    }
}
