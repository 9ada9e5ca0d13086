package io.kagami.broker.mirror.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.protocol.ledger.LedgerEntry;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LedgerRetentionRulesTest {
    @ParameterizedTest
    @CsvSource({
        "RETENTION_GAP, false, false, true",
        "RETENTION_GAP, true, true, false",
        "QUARANTINED, true, true, true",
        "DAMAGED, true, true, true",
        "DAMAGED, true, false, false"
    })
    void anEntryStaysUntilItIsAcknowledgedAndADefectAsLongAsItsTopic(
            LedgerEntry.Kind kind, boolean acknowledged, boolean topicExists, boolean needed) {
        Uuid topicId = topicExists ? TestCluster.PARTITION.topicId() : new Uuid(9, 9);
        LedgerEntry entry = new LedgerEntry(1, "m", "t", topicId, 0, kind, 0, 1, 0, 0, "", null, null);

        assertThat(LedgerRetention.isNeeded(
                        entry,
                        acknowledged,
                        TestCluster.of(1).withTopic("t", 1, 1).state()))
                .isEqualTo(needed);
    }
}
