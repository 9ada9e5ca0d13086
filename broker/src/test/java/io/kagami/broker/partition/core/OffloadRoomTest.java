package io.kagami.broker.partition.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OffloadRoomTest {
    @ParameterizedTest
    @CsvSource({"2000, 10, 100", "2000, 200, 200", "2000, 1600, 100", "100, 200, 0"})
    void theMarginFitsSmallAndLargeDisks(long capacityBytes, long floorBytes, long marginBytes) {
        assertThat(OffloadRoom.marginOf(capacityBytes, floorBytes)).isEqualTo(marginBytes);
    }

    /** Two logs share a margin of 100 bytes. */
    @ParameterizedTest
    @CsvSource({
        "900, 800, 100, false",
        "900, 800, 99, true",
        "900, 40, 80, false",
        "900, 41, 80, true",
        "900, 1, 50, false",
        "900, 1, 49, true",
        "49, 1, 49, false"
    })
    void aMirrorWaitsForTheUploadIfItsLogOrAllOfThemHaveTakenTooMuch(
            long localBytes, long logBytes, long roomBytes, boolean waits) {
        assertThat(new OffloadRoom(100, 2, localBytes).delays(logBytes, roomBytes))
                .isEqualTo(waits);
    }
}
