package io.kagami.cli.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.ShellRun;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The entries 0 to 2 are the mirror's: a gap, a lost object and damage. Entry 3 is about the whole cluster. */
class LedgerCommandTest {
    @ParameterizedTest
    @CsvSource({
        "--mirror m, 0, ''",
        "--mirror m --acknowledge, 1, 0",
        "--mirror m --acknowledge --lost-objects, 1, 0 1",
        "--mirror m --topics t --acknowledge, 1, 0",
        "--topics t --damaged --acknowledge, 1, 2",
        "--mirror m --damaged --acknowledge --lost-objects, 0, 1 2",
        "--acknowledge --lost-objects, 1, 0 1 3",
        "--topics all --acknowledge --lost-objects, 1, 0 1 3",
        "--lost-objects, 2, ''"
    })
    void lostRecordsAndAnotherOwnersEntryAreAcknowledgedOnlyOnRequest(
            String options, int exitCode, String acknowledged) {
        ShellRun shell = new ShellRun();
        List<String> entries = Stream.of(
                        "'kind':'RETENTION_GAP','mirror':'m','topic':'t'",
                        "'kind':'DAMAGED','mirror':'m','topic':'t','object':'key'",
                        "'kind':'DAMAGED','mirror':'m','topic':'t'",
                        "'kind':'QUORUM_RECOVERED','mirror':'','topic':''")
                .map(fields -> ("{'action':''," + fields + "}").replace('\'', '"'))
                .toList();
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse((short) 0, null, entries, -1, states(-1)));
        shell.cluster.answers.put(
                PrivateApi.ACKNOWLEDGE_MIRROR_LEDGER,
                new AcknowledgeMirrorLedgerResponse(
                        (short) 0,
                        null,
                        states(1).stream()
                                .filter(state -> acknowledged.contains(
                                        Long.toString(state.id().getLeastSignificantBits())))
                                .toList()));
        assertThat(shell.run(("ledger " + options).split(" "))).as(shell.err()).isEqualTo(exitCode);
        assertThat(shell.cluster.asked.stream()
                        .flatMap(request -> request instanceof AcknowledgeMirrorLedgerRequest sent
                                ? sent.entryIds().stream()
                                : Stream.<Uuid>empty())
                        .map(id -> Long.toString(id.getLeastSignificantBits()))
                        .sorted()
                        .collect(Collectors.joining(" ")))
                .isEqualTo(acknowledged);
    }

    private static List<LedgerEntryState> states(long acknowledgedAtMs) {
        return IntStream.range(0, 4)
                .mapToObj(number -> new LedgerEntryState(new Uuid(1, number), acknowledgedAtMs))
                .toList();
    }
}
