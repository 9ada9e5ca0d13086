package io.kagami.cli.mirrors.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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
}
