package io.kagami.mirror.push.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.InflationLimit;
import io.kagami.protocol.records.RecordBatches;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DecompressionTest {
    @Test
    void onlyALargeBatchWaitsForTheTaskThatHasOpenedOne() throws Exception {
        for (byte magic = 1; magic <= 2; magic++) {
            BatchView large = batch(magic, InflationLimit.bytesMax() / 15);
            FutureTask<Boolean> ofSmall = reading(batch(magic, 1_000));
            FutureTask<Boolean> ofLarge = reading(large);
            Thread other = new Thread(() -> {
                ofSmall.run();
                ofLarge.run();
            });
            try (Decompression first = new Decompression()) {
                assertThat(first.openLarge(large).next()).isTrue();
                assertThat(first.openLarge(large).next()).isTrue();
                other.start();
                assertThat(ofSmall.get()).isTrue();
                while (other.isAlive() && other.getState() != Thread.State.WAITING) {
                    other.join(10);
                }
                assertThat(ofLarge.isDone()).isFalse();
            }
            assertThat(ofLarge.get()).isTrue();
        }
    }

    private static FutureTask<Boolean> reading(BatchView batch) {
        return new FutureTask<>(() -> {
            try (Decompression task = new Decompression()) {
                return Decompression.openIfSmall(batch)
                        .orElseGet(() -> task.openLarge(batch))
                        .next();
            }
        });
    }

    private static BatchView batch(byte magic, int valueBytes) {
        MemoryRecords records =
                MemoryRecords.withRecords(magic, Compression.gzip().build(), new SimpleRecord(1, new byte[valueBytes]));
        return RecordBatches.of(records.buffer()).get(0);
    }
}
