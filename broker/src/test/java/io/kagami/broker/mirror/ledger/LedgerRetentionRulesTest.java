package io.kagami.broker.mirror.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.Desired;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import java.util.List;
import java.util.Map;
import java.util.Set;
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

    @ParameterizedTest
    @CsvSource({"0, true", "1, false"})
    void aReceiptStaysWhileItsStopIsInEffect(long earlier, boolean needed) {
        Uuid id = TestCluster.PARTITION.topicId();
        TestCluster cluster = TestCluster.of(1);
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()));
        cluster.apply(new TopicRecord.TopicCreated("t", id, List.of(0), Map.of(), "m", id));
        cluster.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        Receipt receipt = new Receipt(
                "m",
                "t",
                id,
                cluster.state().index() - earlier,
                "source",
                5,
                true,
                false,
                List.of(),
                List.of(),
                List.of(),
                0);

        assertThat(LedgerRetention.isNeeded(receipt, cluster.state())).isEqualTo(needed);
    }
}
