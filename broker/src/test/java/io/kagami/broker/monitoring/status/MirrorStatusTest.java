package io.kagami.broker.monitoring.status;

import static io.kagami.broker.monitoring.status.Described.mirror;
import static io.kagami.broker.monitoring.status.Described.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.status.Lag;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SyncNotes;
import io.kagami.protocol.status.TopicSummary;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MirrorStatusTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "CONNECTED | MIRRORING:0 MIRRORING:0 | Caught up | 0 | 0 s",
                "CONNECTED | MIRRORING:1000 MIRRORING:5 | Mirroring | 1,005 | 16 min",
                "CONNECTED | MIRRORING:0 MIRRORING:-1 | Needs attention | unknown | unknown",
                "CONNECTED | MIRRORING:7 UNKNOWN:-1 | Needs attention | ≥ 7 | ≥ 7 s",
                "CONNECTED | PAUSED:-1 | Needs attention | unknown | unknown",
                "CONNECTED | MIRRORING:0 FAILED:-1 | Failed partitions | unknown | unknown",
                "CONNECTED STALL_NO_DATA | MIRRORING:3 | Needs attention | 3 | 3 s",
                "CONNECTED STALL_SOURCE_UNREACHABLE | MIRRORING:-1 | Source unavailable | unknown | unknown",
                "CONNECTING | MIRRORING:-1 | Needs attention | unknown | unknown",
                "SOURCE_UNREACHABLE | MIRRORING:-1 | Source unavailable | unknown | unknown",
                "SOURCE_UNREACHABLE | STOPPED:-1 | Failed over | – | –"
            })
    void verdictAndLag(String source, String partitions, String verdict, String records, String behind) {
        List<Notice> codes = Stream.of(source.split(" "))
                .map(code -> new Notice(code, Map.of()))
                .toList();
        MirrorHealth health = new MirrorHealth(codes.get(0), codes.subList(1, codes.size()), List.of());
        MirrorStatus status = MirrorStatus.of(mirror(health, topic("t", partitions)), null);
        assertThat(status.verdict().text()).isEqualTo(verdict);
        assertThat(Figures.lag(status.records(), Figures::count)).isEqualTo(records);
        assertThat(Figures.lag(status.millis(), Figures::duration)).isEqualTo(behind);
    }

    @ParameterizedTest
    @CsvSource({
        "OK, , Caught up,",
        "CONFIG_HELD, , Needs attention, differs: retention.ms",
        "FAILED, denied, Needs attention, Sync of configs: denied"
    })
    void aDifferenceIsShownButOnlyAFaultOfASyncNeedsAttention(String state, String error, String verdict, String note) {
        List<Notice> differences = List.of(StatusCode.UNCLASSIFIED.of("text", "retention.ms"));
        SyncNotes notes =
                new SyncNotes(List.of(StatusCode.SYNC_NOTE.of("reason", "synced ACLs: 1")), differences, List.of());
        MirrorSync sync = new MirrorSync("configs", state, error, 0, notes.texts(), notes);
        MirrorHealth health = new MirrorHealth(
                StatusCode.CONNECTED.of(), List.of(), state.equals("CONFIG_HELD") ? differences : List.of());
        MirrorStatus status = MirrorStatus.of(mirror(health, List.of(sync), topic("t", "MIRRORING:0")), null);
        assertThat(status.verdict().text()).isEqualTo(verdict);
        assertThat(status.notes()).isEqualTo(Stream.ofNullable(note).toList());
        assertThat(status.differences()).containsExactly("Difference in configs: retention.ms");
    }

    @Test
    void theWorstTopicsComeFirst() {
        MirrorStatus status = MirrorStatus.of(
                mirror(
                        Described.CONNECTED,
                        topic("a-stopped", "STOPPED:-1"),
                        topic("b-idle", "MIRRORING:0"),
                        topic("c-behind", "MIRRORING:9"),
                        topic("d-unknown", "UNKNOWN:-1"),
                        topic("e-failed", "MIRRORING:0 FAILED:-1 MIRRORING:0")),
                null);
        assertThat(status.topics())
                .extracting(TopicSummary::name)
                .containsExactly("e-failed", "d-unknown", "c-behind", "b-idle", "a-stopped");
        assertThat(Figures.states(status.topics().get(0))).isEqualTo("1 FAILED, 2 MIRRORING");
    }

    @Test
    void aPushKeepsAFailedOverMirrorActive() {
        MirrorStatus status = MirrorStatus.of(
                Described.mirror(Described.CONNECTED, Described.topic("a", "STOPPED:-1"))
                        .withPushes(List.of(Described.topic("a", "PUSHING:3 PUSHING:4"))),
                null);

        assertThat(status.failedOver()).isFalse();
        assertThat(status.onlyPushes()).isTrue();
        assertThat(status.verdict().severity()).isEqualTo(Severity.OK);
        assertThat(status.pushes()).extracting(TopicSummary::records).containsExactly(new Lag(7, 2, 0));
    }

    @Test
    void aFailedPushIsAnErrorButNoLossOfAFailover() {
        Notice error = StatusCode.PUSH_FOREIGN_WRITE.of("offset", 12).with("producerId", 7);
        MirrorStatus status = MirrorStatus.of(
                Described.mirror(Described.CONNECTED)
                        .withPushes(List.of(Described.topic("a", "PUSHING:9"), Described.failed("b", error))),
                null);

        assertThat(status.verdict().severity()).isEqualTo(Severity.ERROR);
        assertThat(status.pushes()).extracting(TopicSummary::name).containsExactly("b", "a");
        assertThat(status.failures()).extracting(MirrorStatus.Failure::error).containsExactly(error);
        assertThat(status.losses()).isEmpty();
    }

    @Test
    void onlyFaultsOfForwardingAffectTheVerdict() {
        assertThat(Stream.of(
                                StatusCode.GROUPS_ON_SOURCE.of("groups", "g"),
                                StatusCode.SOURCE_GROUPS_UNKNOWN.of("reason", "timeout"),
                                StatusCode.FORWARD_UNAVAILABLE.of("reason", "behind"))
                        .map(note -> Described.mirror(Described.CONNECTED, Described.topic("a", "MIRRORING:0"))
                                .withForwards(List.of(Described.forwarded("a", note))))
                        .map(mirror -> MirrorStatus.of(mirror, null).verdict().severity()))
                .containsExactly(Severity.OK, Severity.WARNING, Severity.ERROR);
    }
}
