package io.kagami.mirror.failover.stop;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The ledger has one entry, for the offsets 3 to 5. */
class DefectsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private int withdrawn;

    private Defects read(Kind kind, long bytes) {
        fixture.ledger.put(
                "defects", any -> completedFuture(List.of(PARTITION.ledgerEntry(0, kind, 3, 5, 1, bytes, "", null))));
        return fixture.result(Defects.read(fixture.mirror, fixture.topics.values(), LossLedger.Wait.BRIEFLY));
    }

    @ParameterizedTest
    @CsvSource({
        "COPY_DIFFERS, 1, 5, 9, 1, 1, 0",
        "COPY_DIFFERS, 1, 6, 0, 0, 0, 1",
        "COPY_DIFFERS, 1, , 9, 1, 1, 0",
        "COPY_SUSPECT, 1, 6, 5, 1, 1, 0",
        "COPY_SUSPECT, 1, 6, 6, 0, 0, 1",
        "COPY_SUSPECT, 0, 6, 6, 1, 1, 0",
        "QUARANTINED, 1, 5, 0, 0, 1, 0",
        "QUARANTINED, 1, 6, 0, 0, 0, 0"
    })
    void aDefectCountsUntilRetentionHasDeletedAllOfIt(
            Kind kind, long bytes, Long logStart, long sourceStart, int inCheck, int inReceipt, int expectedWithdrawn) {
        PartitionStatus status =
                Statuses.at(0, null, logStart == null ? null : Statuses.log(logStart, 10), sourceStart);
        Defects defects = read(kind, bytes);
        assertThat(defects.findings("t", Statuses.snapshot(status))).hasSize(inCheck);
        assertThat(defects.differences("t", Statuses.snapshot(status))).hasSize(inReceipt);
        fixture.report(status);
        fixture.ledger.put("repaired", any -> Stages.after(() -> withdrawn++));
        Defects.review(fixture.mirror, fixture.leaders);
        fixture.loop.run(60_000);
        assertThat(withdrawn).isEqualTo(expectedWithdrawn);
    }

    @Test
    void aCompactionGapCountsForAsLongAsItsLeaderReportsItOrIsSilent() {
        Defects defects = read(Kind.COMPACTION_GAP, -1);
        Notice gap = new Notice(StatusCode.COMPACTION_GAP.name(), Map.of());
        assertThat(defects.findings("t", Statuses.snapshot(Statuses.at(0, null, Statuses.log(9, 10), 9, gap))))
                .hasSize(1);
        assertThat(defects.findings("t", Statuses.snapshot())).hasSize(1);
        assertThat(defects.findings("t", Statuses.snapshot(Statuses.at(0, Statuses.log(0, 10)))))
                .isEmpty();
    }
}
