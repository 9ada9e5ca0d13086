package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.PartitionImage.EpochStart;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The partition has the replicas 1, 2 and 3, and none of them is eligible. */
class LogComparisonTest {
    private static final List<Integer> REPLICAS = List.of(1, 2, 3);

    private static List<Integer> ids(String digits) {
        return digits == null
                ? List.of()
                : digits.chars().mapToObj(digit -> digit - '0').toList();
    }

    @ParameterizedTest
    @CsvSource({
        ",  ,  3, ,  123",
        "1, ,  ,  ,  123",
        "1, 2, ,  ,  12",
        "1, 2, ,  3, 123",
        "1, 2, 2, 2, 1",
        "12, 3, , , 12",
        "12, , 2, 3, 123"
    })
    void anElectionAwaitsEveryLogThatMayHaveMoreCommittedRecords(
            String crashed, String lastRemoved, String lost, String returned, String required) {
        LogComparison comparison = new LogComparison(REPLICAS, ids(crashed), ids(lastRemoved), ids(lost), Map.of());
        assertThat(comparison.required(ids(returned)::contains)).isEqualTo(ids(required));
    }

    /** Node 1 ends at offset 10 in epoch 5. Node 2 has epoch 5 from offset 4 on, if at all. */
    @ParameterizedTest
    @CsvSource({
        "1,  ,  5, 0,  10, 1",
        "1,  ,  5, 0,  11, 2",
        "1,  2, 5, 0,  11, 1",
        "1,  ,  4, 0,  11, 1",
        "1,  ,  6, 10, 11, 2",
        "1,  ,  6, 9,  11, 1",
        "12, ,  6, 8,  9,  2",
        ",   2, 6, 9,  11, 1",
        ",   2, 5, 0,  11, 2",
        ",   ,  5, 0,  10, 12"
    })
    void anUntrustedLogWinsOnlyIfItContinuesTheBestTrustedOne(
            String crashed, String lost, int epoch, long epochStart, long endOffset, String winners) {
        List<EpochStart> epochs = epoch > 5
                ? List.of(new EpochStart(epoch, epochStart), new EpochStart(5, 4))
                : List.of(new EpochStart(epoch, 4));
        Map<Integer, LogEnd> ends = Map.of(1, new LogEnd(5, 10), 2, new LogEnd(epoch, endOffset, epochs, 0, 0));
        assertThat(new LogComparison(REPLICAS, ids(crashed), List.of(), ids(lost), ends).best(List.of(1, 2)))
                .isEqualTo(ids(winners));
    }

    @ParameterizedTest
    @CsvSource({"10, false", "11, true"})
    void aHighWatermarkBeyondTheCrashedLogsProvesALoss(long highWatermark, boolean lost) {
        Map<Integer, LogEnd> ends = Map.of(1, new LogEnd(5, 10), 2, new LogEnd(5, 12, List.of(), highWatermark, 0));
        assertThat(new LogComparison(REPLICAS, List.of(1), List.of(), List.of(), ends).provesLoss(2))
                .isEqualTo(lost);
    }
}
