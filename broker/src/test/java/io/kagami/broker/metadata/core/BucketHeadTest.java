package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BucketHeadTest {
    private static BucketHead head(long start, long end, long compactedTo, long removedEnd, OffsetRanges lost) {
        return new BucketHead(
                1,
                1,
                start,
                end,
                ChunkList.EMPTY,
                Optional.empty(),
                0,
                new BucketHead.Facts(-1, compactedTo, removedEnd, LastBatch.UNKNOWN, lost, BucketHead.Surplus.NONE));
    }

    @ParameterizedTest
    @CsvSource({
        "10, 20, 10, 10,  0,  0, true",
        "11, 20,  0,  0,  0,  0, false",
        "10, 19,  0,  0,  0,  0, false",
        "10, 20, 11,  0,  0,  0, false",
        "10, 20,  0, 11,  0,  0, false",
        " 0, 30,  0,  0,  9, 11, false",
        " 0, 30,  0,  0, 19, 21, false",
        " 0, 30,  0,  0, 20, 21, true",
        " 0, 30,  0,  0, 14, 15, true"
    })
    void aCopyStandsInForTheOffsetsFrom10To19OnlyIfItLacksNoMoreOfThem(
            long start, long end, long compactedTo, long removedEnd, long lostFrom, long lostTo, boolean expected) {
        BucketHead older = head(0, 20, 0, 0, OffsetRanges.of(14, 15));

        assertThat(head(start, end, compactedTo, removedEnd, OffsetRanges.of(lostFrom, lostTo))
                        .substitutes(older, 10, 20))
                .isEqualTo(expected);
    }

    @Test
    void aCopyOfAnotherGenerationStandsInForNothing() {
        BucketHead older = head(0, 20, 0, 0, OffsetRanges.NONE);

        assertThat(older.truncated(new Truncation(15, 0), 2).substitutes(older, 0, 10))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"10, 20, 9, 10, 20", "10, 20, 19, 19, 20", "10, 20, 21, 21, 21", "10, 10, 9, 9, 9"})
    void onlyAnEmptyCopyMovesItsStartBack(long start, long end, long offset, long newStart, long newEnd) {
        assertThat(head(start, end, 0, 0, OffsetRanges.NONE).from(offset))
                .returns(newStart, BucketHead::startOffset)
                .returns(newEnd, BucketHead::endOffset);
    }

    @ParameterizedTest
    @CsvSource({"15, 0, 15, 15", "15, 0, 14, 10", "0, 15, 14, 10", "0, 0, 9, 9"})
    void aTruncationOfRecordsThatMayHaveReplacedOthersEmptiesTheCopy(
            long compactedTo, long removedEnd, long offset, long newEnd) {
        assertThat(head(10, 20, compactedTo, removedEnd, OffsetRanges.NONE)
                        .truncated(new Truncation(offset, 0), 2)
                        .endOffset())
                .isEqualTo(newEnd);
    }
}
