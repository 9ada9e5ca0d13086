package io.kagami.broker.status;

import static io.kagami.broker.status.Described.mirror;
import static io.kagami.broker.status.Described.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorSync;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MirrorStatusTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "connected | MIRRORING:0 MIRRORING:0 | Caught up | 0 | 0 s",
                "connected | MIRRORING:1000 MIRRORING:5 | Mirroring | 1,005 | 16 min",
                "connected | MIRRORING:0 MIRRORING:-1 | Needs attention | unknown | unknown",
                "connected | MIRRORING:7 UNKNOWN:-1 | Needs attention | ≥ 7 | ≥ 7 s",
                "connected | PAUSED:-1 | Needs attention | unknown | unknown",
                "connected | MIRRORING:0 FAILED:-1 | Failed partitions | unknown | unknown",
                "connected; no progress in t-0 | MIRRORING:3 | Needs attention | 3 | 3 s",
                "connected; no progress in t-0: the source leader does not respond | MIRRORING:-1 | Source unavailable | unknown | unknown",
                "connecting | MIRRORING:-1 | Needs attention | unknown | unknown",
                "no connection to the source | MIRRORING:-1 | Source unavailable | unknown | unknown",
                "no connection to the source | STOPPED:-1 | Stopped | – | –"
            })
    void verdictAndLag(String source, String partitions, String verdict, String records, String behind) {
        MirrorStatus status = MirrorStatus.of(mirror(source, topic("t", partitions)), null);
        assertThat(status.verdict().text()).isEqualTo(verdict);
        assertThat(Figures.lag(status.records(), Figures::count)).isEqualTo(records);
        assertThat(Figures.lag(status.millis(), Figures::duration)).isEqualTo(behind);
    }

    @ParameterizedTest
    @CsvSource({
        "OK, , differs: min.insync.replicas, Caught up, Difference in configs: min.insync.replicas",
        "CONFIG_HELD, , retention.ms is held, Needs attention, Sync of configs: retention.ms is held",
        "FAILED, denied, a detail, Needs attention, Sync of configs: denied"
    })
    void aDifferenceIsShownButOnlyAFaultOfASyncNeedsAttention(
            String state, String error, String note, String verdict, String shown) {
        MirrorSync sync = new MirrorSync("configs", state, error, 0, List.of(note));
        MirrorStatus status = MirrorStatus.of(mirror("connected", List.of(sync), topic("t", "MIRRORING:0")), null);
        assertThat(status.verdict().text()).isEqualTo(verdict);
        assertThat(Stream.concat(status.notes().stream(), status.differences().stream()))
                .containsExactly(shown);
    }

    @Test
    void theWorstTopicsComeFirst() {
        MirrorStatus status = MirrorStatus.of(
                mirror(
                        "connected",
                        topic("a-stopped", "STOPPED:-1"),
                        topic("b-idle", "MIRRORING:0"),
                        topic("c-behind", "MIRRORING:9"),
                        topic("d-unknown", "UNKNOWN:-1"),
                        topic("e-failed", "MIRRORING:0 FAILED:-1 MIRRORING:0")),
                null);
        assertThat(status.topics())
                .extracting(TopicStatus::name)
                .containsExactly("e-failed", "d-unknown", "c-behind", "b-idle", "a-stopped");
        assertThat(status.topics().get(0).state()).isEqualTo("1 FAILED, 2 MIRRORING");
    }

    @ParameterizedTest
    @CsvSource({
        "at offset 7 the logs diverge, kagami mirrors --recover --truncate-local --mirror m --topics t",
        "the topic was deleted on the source, kagami mirrors --stop --mirror m --topics t",
        "gave up after 20 attempts, kagami mirrors --recover --mirror m --topics t",
        "overlaps mirrored records, ''"
    })
    void theRemedyFollowsTheError(String error, String command) {
        assertThat(Remedy.of(error).command("m", "t")).isEqualTo(command);
    }

    @Test
    void aRemedySelectsOnlyItsTopic() {
        assertThat(Remedy.of("").command("m", "pay.eu")).endsWith("--topics 'pay\\.eu'");
        assertThat(Remedy.of("").command("m", "all")).endsWith("--topics '(all)'");
    }

    /** ManualTest in turn checks that the sources contain the messages of that page. */
    @Test
    void everyRemedyIsForADocumentedError() throws IOException {
        List<String> rows = Files.readAllLines(Path.of("..", "docs", "troubleshooting.md"));
        assertThat(Remedy.KNOWN)
                .allSatisfy(remedy -> assertThat(rows).anyMatch(row -> row.contains("`" + remedy.error() + "`")));
    }
}
