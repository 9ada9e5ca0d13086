package io.kagami.mirror.push.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.PartitionLog;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.UUID;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CostEstimateTest {
    @TempDir
    Path root;

    /** The log is too large for the first samples. Its first batches are small, and each follows a gap. */
    private PushCost costOf(int gaps, long gapOffsets, long lastGap, boolean sweeps) {
        LogOptions options = new LogOptions(1 << 30, Long.MAX_VALUE, 4096, 1 << 20);
        try (LogDirectory directory =
                FileLogDirectory.open(root.resolve("sweeps-" + sweeps), name -> options, InstantSource.system())) {
            PartitionLog log = directory.create(new LogName("t", 0), new UUID(1, 2), options);
            append(log, 0, 1);
            for (int i = 0; i < gaps; i++) {
                append(log, gapOffsets, 1);
            }
            for (int i = 0; i < 100; i++) {
                append(log, 0, 1_000);
            }
            append(log, lastGap, 1);
            long end = log.view().endOffset();
            return CostEstimate.of(new LeaderLog(log.view(), end, end, 0), new PushProgress.Origin(0, 0, 0), sweeps, 0);
        }
    }

    private static void append(PartitionLog log, long gap, int records) {
        BatchBuilder builder = new BatchBuilder(Codec.NONE);
        for (int i = 0; i < records; i++) {
            builder.append(1, null, new byte[150]);
        }
        ByteBuffer batch = builder.build();
        BatchHeader.stampBaseOffset(batch, 0, log.view().endOffset() + gap);
        BatchHeader.stampLeaderEpoch(batch, 0, 0);
        log.appendMirrored(batch);
    }

    @Test
    void aSingleGapIsNotExtrapolated() {
        assertThat(costOf(1, 1, 0, false).holes()).isEqualTo(1);
        assertThat(costOf(1, 1, 0, true).fillers()).isEqualTo(1);
    }

    @Test
    void repeatedGapsAreExtrapolatedApartFromTheCount() {
        PushCost cost = costOf(10, 1, 0, false);
        assertThat(cost.extrapolatedHoles()).isPositive();
        assertThat(cost.holes() - cost.extrapolatedHoles()).isEqualTo(10);
    }

    @Test
    void aLongGapBecomesFillersOnlyIfTheTargetSweeps() {
        PushCost swept = costOf(0, 0, 20_000_000, true);
        // The samples skip the start of the gap.
        assertThat(swept.fillers()).isBetween(19_000_000L, 20_000_000L);
        assertThat(swept.holes()).isZero();
        assertThat(costOf(0, 0, 20_000_000, false))
                .extracting(PushCost::holes, PushCost::fillers)
                .containsExactly(swept.fillers(), 0L);
    }

    @Test
    void fastTransactionsAreAnOverloadUntilTheyEnd() {
        LogOptions options = new LogOptions(1 << 30, Long.MAX_VALUE, 4096, 1 << 20);
        try (LogDirectory directory = FileLogDirectory.open(root, name -> options, InstantSource.system())) {
            PartitionLog log = directory.create(new LogName("t", 0), new UUID(1, 2), options);
            for (int i = 0; i < 50; i++) {
                append(log, 0, 1);
                log.appendMirrored(MemoryRecords.withEndTransactionMarker(
                                log.view().endOffset(),
                                10L * i,
                                0,
                                7,
                                (short) 0,
                                new EndTransactionMarker(ControlRecordType.COMMIT, 0))
                        .buffer());
            }
            LeaderLog leader = new LeaderLog(log.view(), 100, 100, 0);
            PushProgress.Origin origin = new PushProgress.Origin(0, 0, 0);
            PushCost cost = CostEstimate.of(leader, origin, true, 500);

            assertThat(cost.transactionRate()).isEqualTo(100);
            assertThat(cost.overload(0)).isEmpty();
            assertThat(cost.overload(40))
                    .hasValueSatisfying(notice -> assertThat(notice.is(StatusCode.PUSH_TRANSACTION_RATE))
                            .isTrue());
            assertThat(CostEstimate.of(leader, origin, true, 3_600_000).transactionRate())
                    .isZero();
        }
    }
}
