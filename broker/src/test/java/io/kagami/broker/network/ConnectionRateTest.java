package io.kagami.broker.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ConnectionRateTest {
    private static final long BEGIN = Long.MAX_VALUE - 5;

    private static long ms(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    private static long at(long ms) {
        return BEGIN + TimeUnit.MILLISECONDS.toNanos(ms);
    }

    private static void crowd(ConnectionRate rate, int count, long atMs) {
        for (int i = 0; i < count; i++) {
            assertThat(rate.admit(at(atMs))).isZero();
        }
    }

    @Test
    void aCrowdAfterQuietTimesIsLetInAndWhoComesThenWaits() {
        ConnectionRate rate = new ConnectionRate(2);
        crowd(rate, 20, 0);
        assertThat(ms(rate.admit(at(0)))).isEqualTo(500);
        assertThat(ms(rate.admit(at(0)))).as("behind the first").isEqualTo(1000);
        assertThat(ms(rate.admit(at(1500)))).isZero();
        assertThat(ms(rate.admit(at(1500)))).isEqualTo(500);
        crowd(rate, 20, 60_000);
        assertThat(ms(rate.admit(at(60_000))))
                .as("longer quiet saves up no more")
                .isEqualTo(500);
    }

    @Test
    void aChangedRateHoldsForTheNextConnection() {
        ConnectionRate rate = new ConnectionRate(1);
        crowd(rate, 10, 0);
        rate.set(Integer.MAX_VALUE);
        crowd(rate, 1000, 1);
        rate.set(4);
        assertThat(rate.admit(at(1))).isLessThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(250));
    }
}
