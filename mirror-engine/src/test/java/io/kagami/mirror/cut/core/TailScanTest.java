package io.kagami.mirror.cut.core;

import static io.kagami.mirror.cut.core.Header.Kind.ABORT;
import static io.kagami.mirror.cut.core.Header.Kind.COMMIT;
import static io.kagami.mirror.cut.core.Header.Kind.DATA;
import static io.kagami.mirror.cut.core.Header.Kind.PLAIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.cut.WriteTimes;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TailScanTest {
    /** The cut ends at offset 10. It keeps the open transaction of producer 1, and has not decided that of producer 2. */
    private static CutPlan plan(Header... tail) {
        TailScan scan = new TailScan(new PartitionCut(0, 5, 10, List.of(1L), List.of(2L), null));
        List.of(tail).forEach(header -> header.sendTo(scan));
        return scan.plan(0, 10 + tail.length);
    }

    @Test
    void onlyACommitOfDroppedRecordsCausesATruncation() {
        assertThat(plan(
                        Header.of(10, -1, PLAIN),
                        Header.of(11, 1, COMMIT),
                        Header.of(12, 1, COMMIT),
                        Header.of(13, 2, ABORT),
                        Header.of(14, 2, COMMIT),
                        Header.of(15, 3, DATA)))
                .isEqualTo(new CutPlan(null, 0, -1, 0, 0, 0, 0, WriteTimes.NONE, Map.of()));
    }

    @Test
    void everythingFromThatCommitOnIsCounted() {
        assertThat(plan(
                        Header.of(10, -1, PLAIN),
                        Header.of(11, 2, COMMIT),
                        Header.of(12, 1, COMMIT),
                        Header.of(13, -1, PLAIN),
                        Header.of(14, 3, DATA),
                        Header.of(15, 3, COMMIT)))
                .isEqualTo(new CutPlan(
                        null, 0, 11, 5, 1, 2, 5 * Header.BATCH_BYTES, new WriteTimes(0, 0, 0), Map.of(2L, 1L, 3L, 1L)));
    }

    @Test
    void theNextTransactionOfAKeptProducerIsDropped() {
        assertThat(plan(Header.of(10, 1, COMMIT), Header.of(11, 1, DATA), Header.of(12, 1, COMMIT))
                        .truncationOffset())
                .isEqualTo(12);
    }

    @Test
    void commitsAreLostUnlessTheirProducerIsKnownToCommitOffsets() {
        List<Header> tail = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            tail.add(Header.of(10 + tail.size(), 1_000 + i % 300, DATA));
            tail.add(Header.of(10 + tail.size(), 1_000 + i % 300, COMMIT));
        }
        CutPlan plan = plan(tail.toArray(Header[]::new));
        assertThat(plan.producers()).hasSize(256);
        assertThat(plan.lostCommits(Set.of())).isEqualTo(600);
        assertThat(plan.lostCommits(Set.of(7L, 1_000L, 1_001L))).isEqualTo(596);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "1, 99"})
    void aBatchThatCompactionHasEmptiedIsNoDiscardedWrite(int records, long lastMs) {
        TailScan scan = new TailScan(new PartitionCut(0, 5, 10, List.of(), List.of(2L), null));
        assertThat(Header.of(10, 2, COMMIT).sendTo(scan)).isTrue();
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .baseOffset(11)
                .append(99, new byte[0], new byte[0])
                .build();
        assertThat(scan.read(batch.putInt(DefaultRecordBatch.RECORDS_COUNT_OFFSET, records), 0, ControlRecord.NONE))
                .isTrue();
        assertThat(scan.plan(0, 12).discarded().lastMs()).isEqualTo(lastMs);
    }
}
