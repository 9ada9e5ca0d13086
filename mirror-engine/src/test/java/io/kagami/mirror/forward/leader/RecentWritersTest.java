package io.kagami.mirror.forward.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.status.ForwardStatus.Writers;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentWritersTest {
    private static final long FORWARDED = 99;

    private final RecentWriters writers = new RecentWriters(id -> id == FORWARDED, 1_000);

    private long see(long offset, long producerId, long atMs) {
        BatchBuilder batch = new BatchBuilder(Codec.NONE).baseOffset(offset).producer(producerId, (short) 0, 0);
        return writers.onBatches(batch.append(0, new byte[0], new byte[0]).build(), atMs);
    }

    @Test
    void recordsWithoutAProducerAreDirectBeyondThoseThatWereSent() {
        assertThat(see(0, -1, 500)).as("possibly the previous leader's").isZero();
        writers.expectAnonymous(1);
        assertThat(see(1, -1, 2_000)).isZero();
        assertThat(see(1, -1, 2_000)).as("fetched again").isZero();
        assertThat(see(2, -1, 2_000)).isOne();
        assertThat(writers.at(2_500)).isEqualTo(new Writers(1, 1, List.of(-1L), List.of(), 500));
    }

    @Test
    void producersAreBoundedAndForgotten() {
        for (int id = 0; id <= FORWARDED; id++) {
            see(id, id, 0);
        }
        assertThat(writers.at(29_000).direct()).hasSize(Writers.IDS_MAX);
        assertThat(writers.at(29_000).directRecords()).isEqualTo(99);
        assertThat(writers.at(30_000)).isEqualTo(new Writers(1, 0, List.of(), List.of(), 30_000));
        assertThat(writers.at(60_000)).isEqualTo(new Writers(0, 0, List.of(), List.of(), 60_000));
    }
}
