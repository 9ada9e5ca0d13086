package io.kagami.broker.mirror.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.mirror.ledger.Acknowledgements.Acknowledgement;
import io.kagami.broker.mirror.ledger.Acknowledgements.Subject;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class AcknowledgementsTest {
    private static final Uuid ID = Uuid.ONE_UUID;
    private final Acknowledgements ledger = new Acknowledgements();

    @Test
    void anIncidentOfTheClusterBelongsToNoMirror() {
        Subject cluster = new Subject("", "QUORUM_RECOVERED");
        Map<Uuid, Subject> incidents = Map.of(ID, cluster);

        assertThat(ledger.isOpen("m", ID, incidents)).isFalse();
        assertThat(ledger.isOpen("", ID, incidents)).isTrue();
        ledger.apply(
                Acknowledgement.ofKey("acknowledged/AAAAAAAAAAAAAAAAAAAAAQ/7").orElseThrow());
        assertThat(ledger.state(ID).acknowledgedAtMs()).isEqualTo(7);
        assertThat(ledger.counts(incidents)).containsEntry(cluster, 1L);
    }

    @Test
    void theAcknowledgementOfACancelledTruncationDoesNotCoverItsRepeat() {
        Subject truncated = new Subject("m", "TRUNCATED");
        ledger.onEntry(ID, truncated);
        ledger.apply(new Acknowledgement(ID, 7));
        ledger.onWithdrawn(ID);
        ledger.onEntry(ID, truncated);

        assertThat(ledger.counts(Map.of())).containsEntry(truncated, 0L);
        assertThat(ledger.isOpen("m", ID, Map.of())).isTrue();
    }

    @Test
    void anEntryCountsOnceAndOnlyWhileItIsAcknowledged() {
        Subject truncated = new Subject("m", "TRUNCATED");
        Uuid open = new Uuid(2, 2);
        Uuid incident = new Uuid(3, 3);
        ledger.onEntry(ID, truncated);
        ledger.onEntry(open, truncated);
        ledger.apply(new Acknowledgement(ID, 7));
        ledger.apply(new Acknowledgement(ID, 8));
        ledger.apply(new Acknowledgement(incident, 9));
        ledger.onWithdrawn(open);
        ledger.onWithdrawn(incident);
        assertThat(ledger.counts(Map.of())).isEqualTo(Map.of(truncated, 1L));
        assertThat(ledger.state(ID).acknowledgedAtMs()).isEqualTo(7);
    }

    @Test
    void anotherKeyAcknowledgesNothing() {
        assertThat(Acknowledgement.ofKey("other/AAAAAAAAAAAAAAAAAAAAAQ/7")).isEmpty();
    }
}
