package io.kagami.mirror.failover.tail;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The offsets are given in this order: common, matched, saved, end. The hash of the last saved batch follows. */
class TailTest {
    private static final Tail TAIL = tail("10 15 20 30 7");

    private static Tail tail(String numbers) {
        long[] n = Stream.of(numbers.split(" ")).mapToLong(Long::parseLong).toArray();
        return new Tail(2, 3, TOPIC_ID, n[0], n[1], n[2], 4, n[3], (int) n[4]);
    }

    @ParameterizedTest
    @CsvSource({
        "0, -1, 40, 10 15 20 40 7",
        "0, 20, 40, 10 15 20 40 7",
        "0, 19, 40, 10 15 19 40 0",
        "0, 10, 40, 10 15 10 40 0",
        "0, 9, 40, 9 0 9 40 0",
        "21, -1, 40, 10 15 21 40 0",
        "0, -1, 14, 10 14 20 14 7"
    })
    void noOffsetThatTheSourceHasLostCountsAsSaved(
            long startOffset, long epochEnd, long highWatermark, String expected) {
        assertThat(TAIL.measured(startOffset, epochEnd, highWatermark)).isEqualTo(tail(expected));
    }

    @ParameterizedTest
    @CsvSource({"16, 10 16 20 30 7", "15, 10 15 20 30 7", "14, 10 14 14 30 0", "10, 10 0 10 30 0", "9, 9 0 9 30 0"})
    void replacedRecordsTakeTheSavedOnesWithThem(long firstDifferent, String expected) {
        assertThat(TAIL.beginningAt(firstDifferent)).isEqualTo(tail(expected));
    }

    @ParameterizedTest
    @CsvSource({"10 15 20 30 7, 10, 10", "10 25 20 30 7, 5, 10", "10 0 8 30 7, 20, 8", "10 0 20 0 7, 0, 10"})
    void whatIsNeitherEqualNorSavedIsUnsaved(String numbers, long unsaved, long savedAfterReplacement) {
        assertThat(tail(numbers).unsaved()).isEqualTo(unsaved);
        assertThat(tail(numbers).withSavedReplaced().savedOffset()).isEqualTo(savedAfterReplacement);
    }

    @Test
    void itBeginsWithTheFirstTransactionThatTheStopHasAborted() {
        List<Receipt.AbortedTransaction> aborted = LongStream.of(8, -1, 6)
                .mapToObj(offset -> new Receipt.AbortedTransaction(1, 0, offset))
                .toList();
        PartitionReceipt stop =
                StopFigures.UNKNOWN.receipt(0, new LastPosition(2, "m", 4, 10, 0), -1, 14, aborted, true, null, null);
        assertThat(Tail.afterStop(2, 3, TOPIC_ID, stop, 4)).isEqualTo(tail("10 0 6 10 0"));
    }

    @Test
    void theNextCoordinatorFindsItAfterAFailedWriteAndOnlyForItsStop() {
        MirrorFixture fixture = new MirrorFixture();
        StoredTails first = new StoredTails(fixture.mirror);
        first.put(TOPIC_ID, 0, TAIL);
        fixture.storesRows = false;
        assertThat(fixture.run(first.flush())).isCompletedExceptionally();
        fixture.storesRows = true;
        fixture.result(first.flush());
        StoredTails next = new StoredTails(fixture.mirror);
        fixture.result(next.load());
        assertThat(next.of(fixture.setRole(MirrorFixture.stopped()))).isEqualTo(Map.of(0, TAIL));
        assertThat(next.of(fixture.setRole(MirrorFixture.stopped()))).isEmpty();
        next.removeIf(TOPIC_ID::equals);
        fixture.result(next.flush());
        assertThat(fixture.rows).isEmpty();
    }
}
