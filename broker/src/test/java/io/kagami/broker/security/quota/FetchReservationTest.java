package io.kagami.broker.security.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.broker.security.core.QuotaType.Limit;
import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FetchReservationTest {
    private static final int RATE = 100_000;
    private static final int SECONDS = 1000;
    private static final Limit LIMIT = new Limit(QuotaType.FETCH, new QuotaEntity("u", null), RATE);

    private record Due(int connection, long nanos) {}

    private long nowNanos;
    private final QuotaBuckets buckets = new QuotaBuckets(() -> nowNanos);

    /** Ties go to the lowest connection, so a race for the quota would starve the others. */
    @ParameterizedTest
    @CsvSource({"1,90000,false", "50,90000,false", "50,500000,false", "1,90000,true", "50,90000,true"})
    void connectionsShareTheRateAndNeverRunAheadOfIt(int connections, int bytes, boolean reconnect) {
        FetchReservation[] reservations = new FetchReservation[connections];
        Arrays.setAll(reservations, i -> new FetchReservation(buckets));
        long[] received = new long[connections];
        Queue<Due> due =
                new PriorityQueue<>(Comparator.comparingLong(Due::nanos).thenComparingInt(Due::connection));
        for (int i = 0; i < connections; i++) {
            due.add(new Due(i, 0));
        }
        long total = 0;
        for (Due next = due.remove(); next.nanos() < SECONDS * 1_000_000_000L; next = due.remove()) {
            nowNanos = next.nanos();
            FetchReservation.Decision decision = reservations[next.connection()].decide(LIMIT, bytes);
            if (decision.send()) {
                received[next.connection()] += bytes;
                total += bytes;
                assertThat((double) total).isLessThanOrEqualTo((nowNanos / 1e9 + 1.01) * RATE + bytes);
            }
            if (reconnect) {
                reservations[next.connection()].cancel();
            }
            due.add(new Due(next.connection(), nowNanos + (reconnect ? 500 : decision.throttleMs() + 1) * 1_000_000L));
        }
        assertThat(total).isGreaterThan((long) (0.95 * RATE * SECONDS));
        if (!reconnect) {
            assertThat(LongStream.of(received).min().orElseThrow()).isGreaterThan(total / connections / 2);
        }
    }

    @Test
    void aReservationCoversNeitherAnEarlierNorALargerFetch() {
        FetchReservation reservation = new FetchReservation(buckets);
        buckets.charge(LIMIT, 2 * RATE);
        assertThat(reservation.decide(LIMIT, 10)).isEqualTo(new FetchReservation.Decision(false, 1000));
        assertThat(reservation.bytesMax(LIMIT)).isEqualTo(10);
        assertThat(reservation.decide(LIMIT, 10).send()).isFalse();
        buckets.charge(LIMIT, 5 * RATE);
        nowNanos += 2_000_000_000L;
        assertThat(reservation.decide(LIMIT, 11).send()).isFalse();
    }
}
