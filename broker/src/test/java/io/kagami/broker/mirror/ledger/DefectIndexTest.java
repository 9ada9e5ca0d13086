package io.kagami.broker.mirror.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class DefectIndexTest {
    private static final MirrorPartition PARTITION = new MirrorPartition("m", "t", new Uuid(1, 1), 0);

    private final Set<Uuid> acknowledged = new HashSet<>();
    private final DefectIndex index = new DefectIndex(acknowledged::contains);

    private static LedgerEntry entry(Kind kind, long offset) {
        return PARTITION.ledgerEntry(0, kind, offset, offset, 1, -1, "", null);
    }

    @Test
    void onlyAnAcknowledgedFindingMakesRoomForAnother() {
        for (int i = 0; i < DefectIndex.ENTRIES_MAX; i++) {
            index.add(new Uuid(2, i), entry(Kind.COPY_DIFFERS, i));
        }
        LedgerEntry next = entry(Kind.COPY_DIFFERS, 100);
        assertThat(index.admits(next)).isFalse();
        acknowledged.add(new Uuid(2, 3));
        assertThat(index.admits(next)).isTrue();
        index.add(new Uuid(2, 100), next);
        assertThat(index.findings(PARTITION.topicId(), 0))
                .hasSize(DefectIndex.ENTRIES_MAX)
                .isEqualTo(index.openFindings());
    }

    @Test
    void aQuarantinedBatchIsNoFurtherFindingAndEndsWithItsTopic() {
        index.add(new Uuid(2, 0), entry(Kind.QUARANTINED, 5));
        assertThat(index.admits(entry(Kind.COPY_DIFFERS, 5))).isFalse();
        assertThat(index.admits(entry(Kind.COPY_DIFFERS, 6))).isTrue();
        index.retain(id -> false);
        assertThat(index.open(List.of(PARTITION.topicId()))).isEmpty();
    }
}
