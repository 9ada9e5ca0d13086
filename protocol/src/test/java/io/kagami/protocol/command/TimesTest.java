package io.kagami.protocol.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimesTest {
    private static final long NOW_MS = Instant.parse("2027-01-02T15:00:00Z").toEpochMilli();
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            2027-01-01T14:30:05.1239Z     | 2027-01-01T14:30:05.123Z
            2027-01-01T14:30+05:30        | 2027-01-01T09:00:00Z
            2027-01-01 14:30:00 -0800     | 2027-01-01T22:30:00Z
            2027-01-01 14:30:05,5         | 2027-01-01T13:30:05.500Z
            2027/01/01  14:30 utc         | 2027-01-01T14:30:00Z
            2027-01-01                    | 2026-12-31T23:00:00Z
            14:30                         | 2027-01-02T13:30:00Z
            9:05 America/New_York         | 2027-01-02T14:05:00Z
            Yesterday 14:30               | 2027-01-01T13:30:00Z
            yesterday at 2:30 pm UTC+2    | 2027-01-01T12:30:00Z
            12am                          | 2027-01-01T23:00:00Z
            2h ago                        | 2027-01-02T13:00:00Z
            1 day 30 minutes ago          | 2027-01-01T14:30:00Z
            an hour ago                   | 2027-01-02T14:00:00Z
            now-1.5h                      | 2027-01-02T13:30:00Z
            PT1H30M                       | 2027-01-02T13:30:00Z
            now                           | 2027-01-02T15:00:00Z
            1798761600123                 | 2027-01-01T00:00:00.123Z
            @1798761600                   | 2027-01-01T00:00:00Z
            2026-10-25 02:30              | 2026-10-25T00:30:00Z
            2026-03-29 02:30              | 2026-03-29T00:30:00Z
            """)
    void aTimeMeansItsEarliestReading(String typed, Instant expected) {
        assertThat(Times.parse(typed, NOW_MS, BERLIN)).hasValue(expected.toEpochMilli());
        assertThat(Times.parse(Times.format(expected.toEpochMilli()), NOW_MS, BERLIN))
                .hasValue(expected.toEpochMilli());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "UTC",
                "1430",
                "25:00",
                "14:30 pm",
                "14:30 IST",
                "01/02/2027",
                "2027-02-30",
                "2027-01-01-14:30",
                "2 months ago",
                "in 2h"
            })
    void nothingIsGuessed(String typed) {
        assertThat(Times.parse(typed, NOW_MS, BERLIN)).isEmpty();
    }
}
