package io.kagami.broker.mirror.ledger;

import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.mirror.StorageNode;
import io.kagami.broker.partition.Partition;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.ledger.LedgerEntry;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LedgerStoreTest {
    private StorageNode node;
    private LedgerStore ledger;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new StorageNode(directory);
        node.createTopic("t", PARTITION.topicId(), null);
        ledger = node.ledger();
    }

    @AfterEach
    void stop() {
        ledger.close();
        node.close();
    }

    private LedgerEntry add(String mirror, long offset) {
        return get(ledger.add(new LedgerEntry(
                1,
                mirror,
                "t",
                PARTITION.topicId(),
                0,
                LedgerEntry.Kind.RETENTION_GAP,
                offset,
                offset,
                0,
                0,
                "",
                null,
                null)));
    }

    @Test
    void anAcknowledgementCoversOnlyTheSelectedEntriesOfItsMirror() {
        add("m", 1);
        LedgerEntry unselected = add("m", 2);
        LedgerEntry foreign = add("other", 3);

        get(ledger.acknowledge("m", entry -> entry.firstOffset() != 2));

        assertThat(get(ledger.unacknowledged(entry -> true))).containsExactly(unselected, foreign);
    }

    @Test
    void aRecordExpiresOnlyAfterItsTime() {
        add("m", 1);
        Partition log = node.partitions.get(OwnTopics.MIRROR_LEDGER, 0).orElseThrow();
        long timeMs = LedgerRetention.olderThan(Long.MAX_VALUE, log).getFirst().timeMs();

        assertThat(LedgerRetention.olderThan(timeMs, log)).isEmpty();
        assertThat(LedgerRetention.olderThan(timeMs + 1, log)).hasSize(1);
    }

    @Test
    void aRepairWithdrawsOnlyItsOwnFindings() {
        MirrorPartition partition = new MirrorPartition("m", "t", PARTITION.topicId(), 0);
        for (long offset : List.of(1L, 2L)) {
            get(ledger.addFinding(
                    partition.ledgerEntry(0, LedgerEntry.Kind.COPY_DIFFERS, offset, offset, 1, -1, "", null)));
        }

        get(ledger.repaired(partition.topicId(), 0, finding -> finding.firstOffset() == 1, "repaired"));

        assertThat(ledger.openFindings()).extracting(LedgerEntry::firstOffset).containsExactly(2L);
    }
}
