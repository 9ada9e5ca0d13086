package io.kagami.log.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.TestBatches;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.segment.BatchScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EpochOrderTest {
    @ParameterizedTest
    @CsvSource({
        "3, 3 4 5, 5, 3 4 5",
        "3, 3 67 5, 5, 3 3 5",
        "3, 3 69 5, 5, 3 5 5",
        "3, 1 4, 4, 3 4",
        "4, 5 5, 5, 5 5",
        "0, 8 0, 0, 0 0",
        "3, 3 11, 3, 3 3",
        "3, 3 11, -1, 3 11",
        "3, -1 4, 4, -1 4",
        "7, 9, 2, 9"
    })
    void anEpochIsCorrectedIfItsNeighborsAgree(int before, String epochs, int after, String expected)
            throws IOException {
        String[] result = epochs.split(" ", -1);
        ByteBuffer file = TestBatches.join(IntStream.range(0, result.length)
                .mapToObj(i -> TestBatches.batch(i, Integer.parseInt(result[i]), 1))
                .toArray(ByteBuffer[]::new));
        EpochOrder order = new EpochOrder(before);
        BatchScan scan = new BatchScan(new MemoryFile(file), 0, file.limit(), BatchScan.threadWindow());
        while (scan.next()) {
            order.onBatch(scan);
        }
        order.finish(after)
                .forEach(correction -> result[(int) correction.position() * result.length / file.limit()] =
                        Integer.toString(BatchHeader.leaderEpoch(correction.header(), 0)));
        assertThat(String.join(" ", result)).isEqualTo(expected);
    }
}
