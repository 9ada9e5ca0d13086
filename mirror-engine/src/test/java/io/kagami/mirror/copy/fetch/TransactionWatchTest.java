package io.kagami.mirror.copy.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Feature;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class TransactionWatchTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final TransactionWatch watch = new TransactionWatch(fixture.mirror);
    private int proposals;

    @Test
    void theOnlyTransactionIsRecordedAfterAnUpgradeAndAFailure() {
        fixture.cluster.put(
                "markTransactional",
                any -> ++proposals == 1
                        ? CompletableFuture.failedFuture(new IllegalStateException("no quorum"))
                        : CompletableFuture.completedFuture(null));
        SimpleRecord record = new SimpleRecord(new byte[1]);
        watch.onBatches(MemoryRecords.withRecords(Compression.NONE, record).buffer());
        fixture.missingFeatures.add(Feature.FORMAT_11);
        watch.onBatches(MemoryRecords.withTransactionalRecords(Compression.NONE, 7, (short) 0, 0, record)
                .buffer());
        fixture.loop.run(5_000);
        assertThat(proposals).isZero();

        fixture.missingFeatures.clear();
        fixture.loop.run(5_000);
        assertThat(proposals).isEqualTo(2);
    }
}
