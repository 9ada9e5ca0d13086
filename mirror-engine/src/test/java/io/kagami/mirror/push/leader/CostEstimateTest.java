package io.kagami.mirror.push.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.PartitionLog;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.push.core.PushProgress;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.PushCost;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CostEstimateTest {
    @TempDir
    Path root;

    /** The log is too large for the first samples. Its first batches are small, and each follows a gap. */
    private PushCost costOf(int gaps, long gapOffsets, long lastGap) {
        LogOptions options = new LogOptions(1 << 30, Long.MAX_VALUE, 4096, 1 << 20);
        try (LogDirectory directory = FileLogDirectory.open(root, name -> options, InstantSource.system())) {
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
            return CostEstimate.of(new LeaderLog(log.view(), end, end, 0), new PushProgress.Origin(0, 0, 0));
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
        assertThat(costOf(1, 1, 0).holes()).isEqualTo(1);
    }

    @Test
    void repeatedGapsAreExtrapolatedApartFromTheCount() {
        PushCost cost = costOf(10, 1, 0);
        assertThat(cost.extrapolatedHoles()).isPositive();
        assertThat(cost.holes() - cost.extrapolatedHoles()).isEqualTo(10);
    }

    @Test
    void anExtrapolationRefusesNoPush() {
        PushCost cost = costOf(2, 50_000, PushCost.HOLES_MAX - 100_000);
        assertThat(cost.refusal(0)).isEmpty();
        assertThat(new PushCost(1L << 40, 0, 0, 1L << 30, 2, (1L << 30) - 2).refusal(0))
                .isEmpty();
    }

    @Test
    void countedHolesAboveTheLimitRefuseIt() {
        assertThat(costOf(2, 50_000, PushCost.HOLES_MAX).refusal(0)).isPresent();
    }
}
