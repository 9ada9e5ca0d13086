package io.kagami.broker.monitoring.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.MirrorHealth.TopicLoss;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StoredFailover;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LossSummaryTest {
    private static final MirrorHealth DEAD =
            Described.health(StatusCode.SOURCE_UNREACHABLE.of("since", "T", "reason", "refused"));
    private static final FailoverLoss DRAINED = new FailoverLoss(60_000, true, 0, true, 0, 0);

    private record Topic(String state, FailoverLoss loss) {}

    private static MirrorStatus status(MirrorHealth health, Topic... topics) {
        MirrorTopicDescription[] described = new MirrorTopicDescription[topics.length];
        List<TopicLoss> losses = new ArrayList<>();
        for (int i = 0; i < topics.length; i++) {
            described[i] = Described.topic("t" + i, topics[i].state() + ":-1");
            losses.add(new TopicLoss("t" + i, topics[i].loss()));
        }
        MirrorSync groups = new MirrorSync("groups", "OK", null, 50_000, List.of(), null);
        return MirrorStatus.of(
                Described.mirror(
                        new MirrorHealth(health.source(), health.notes(), List.of(), losses, 70_000L),
                        List.of(groups),
                        described),
                null);
    }

    @ParameterizedTest
    @CsvSource({
        "MIRRORING, -1, 0, true, 300, A failover now would lose no records",
        "MIRRORING, -1, 6, true, 300, A failover now would lose the records in 12 missing offsets",
        "MIRRORING, -1, 0, false, 121000, A failover now would lose at most the last 3 min of writes",
        "MIRRORING, -1, 0, false, -1, A failover now would lose an unknown number of records",
        "STOPPED, 1, 6, true, 300, The failover lost the records in 12 missing offsets",
        "STOPPED, 1, 0, false, 4001, The failover lost at most the last 5 s of writes",
        "STOPPED, -1, 0, true, 0, The loss of the failover is not known yet"
    })
    void theHeadlineOfTwoTopics(String state, long atMs, long records, boolean exact, long windowMs, String headline) {
        Topic topic = new Topic(state, new FailoverLoss(atMs, false, records, exact, windowMs, 0));

        assertThat(status(Described.CONNECTED, topic, topic).losses())
                .extracting(LossSummary::headline)
                .containsExactly(headline);
    }

    private static MirrorStatus withCut(CutStatus cut) {
        MirrorHealth health =
                new MirrorHealth(Described.CONNECTED.source(), List.of(), List.of(), List.of(), null, cut);
        return MirrorStatus.of(Described.mirror(health, List.of(), Described.topic("t", "MIRRORING:0")), null);
    }

    @Test
    void aMissingCutNeedsAttention() {
        MirrorStatus proven = withCut(new CutStatus(1_200, false, List.of()));
        assertThat(proven.losses().get(1).headline()).contains("2 s");
        assertThat(proven.verdict().severity()).isEqualTo(Severity.OK);

        Notice forwarded = StatusCode.CUT_FORWARDED.of("names", "t");
        MirrorStatus missing = withCut(new CutStatus(-1, false, List.of(forwarded)));
        assertThat(missing.losses().get(1).severity()).isEqualTo(Severity.WARNING);
        assertThat(missing.verdict().severity()).isEqualTo(Severity.WARNING);
        assertThat(missing.notes()).singleElement().asString().contains(forwarded.cause());
    }

    @Test
    void theTimeBetweenTwoFailoversIsNoLoss() {
        Topic early = new Topic("STOPPED", new FailoverLoss(10_000, false, 0, false, 1_000, 0));
        Topic late = new Topic("STOPPED", new FailoverLoss(103_000, false, 0, false, 2_000, 0));

        assertThat(status(DEAD, early, late).losses())
                .extracting(LossSummary::headline)
                .containsExactly("The failover lost at most the last 2 s of writes");
    }

    @Test
    void aDeadSourceHasALastContactAndNoSyncIsOk() {
        MirrorStatus status = status(DEAD, new Topic("MIRRORING", new FailoverLoss(-1, false, 3, false, 40_000, 0)));

        assertThat(status.contactAgoMs()).isZero();
        assertThat(Figures.timeBehind(status.millis(), status.loss())).isEqualTo("≤ 40 s");
        assertThat(status.losses().get(0).detail()).contains("at least 3 offsets", "70 s old");
        assertThat(status.syncs()).extracting(MirrorSync::state).containsExactly("OUTDATED");
        assertThat(status.notes()).containsExactly(DEAD.source().text());
    }

    @Test
    void afterAFailoverTheSourceIsNoLongerNeeded() {
        MirrorStatus status = status(DEAD, new Topic("STOPPED", DRAINED));

        assertThat(status.notes()).isEmpty();
        assertThat(status.losses().get(0).severity()).isEqualTo(Severity.OK);
        assertThat(status.losses().get(0).detail()).contains("1970-01-01T00:01:00Z");
    }

    @Test
    void writesAfterADrainAndAPartialFailoverAreShown() {
        Notice written = StatusCode.SOURCE_WRITTEN.of("records", 5, "topics", "t (5)");
        MirrorStatus status = status(Described.health(DEAD.source(), written), new Topic("STOPPED", DRAINED));

        assertThat(status.notes()).containsExactly(written.text(CommandContext.NONE.withMirror("prod")));
        assertThat(status.verdict().severity()).isEqualTo(Severity.WARNING);
        assertThat(status(DEAD, new Topic("STOPPED", DRAINED), new Topic("MIRRORING", FailoverLoss.UNKNOWN))
                        .losses())
                .extracting(LossSummary::severity)
                .containsExactly(Severity.WARNING, Severity.OK);
    }

    @Test
    void theStoredFailoverLosesWhatLiesBeyondItsCut() {
        List<MirrorHealth.TopicLoss> none =
                List.of(new MirrorHealth.TopicLoss("t", new FailoverLoss(-1, false, 0, true, 0, 0)));
        StoredFailover stored = new StoredFailover("consistent", "auto");
        MirrorHealth health = new MirrorHealth(
                Described.CONNECTED.source(),
                List.of(),
                List.of(),
                none,
                null,
                new CutStatus(7_000, false, List.of()),
                stored);
        List<LossSummary> losses = MirrorStatus.of(
                        Described.mirror(health, List.of(), Described.topic("t", "MIRRORING:0")), null)
                .losses();
        assertThat(losses.get(0).headline()).contains("7 s");
        assertThat(losses.get(0).detail()).contains(stored.text());
        assertThat(losses.get(1).command()).endsWith("--topics all --dry-run");
    }
}
