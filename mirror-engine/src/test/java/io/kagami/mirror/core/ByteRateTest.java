package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class ByteRateTest {
    @Test
    void aSecondsWorthIsThereAtOnceAndADebtIsWaitedFor() {
        ByteRate rate = new ByteRate(1000);
        assertThat(rate.delayMs(50)).isZero();
        rate.spend(1500, 50);
        assertThat(rate.delayMs(50)).isBetween(500L, 501L);
        assertThat(rate.delayMs(300)).isBetween(250L, 251L);
        assertThat(rate.delayMs(552)).isZero();
        // time without use is saved up for one second only
        assertThat(rate.delayMs(1_000_000)).isZero();
        rate.spend(2000, 1_000_000);
        assertThat(rate.delayMs(1_000_000)).isBetween(1000L, 1001L);
    }

    @Test
    void aClockThatGoesBackNeitherFillsNorBlocks() {
        ByteRate rate = new ByteRate(1000);
        rate.spend(2000, 10_000);
        assertThat(rate.delayMs(1)).isBetween(1000L, 1001L);
        assertThat(rate.delayMs(1002)).isZero();
    }

    @Test
    void anotherRateHoldsAtOnceAndAnOldDebtIsNoLongWait() {
        ByteRate rate = new ByteRate(10);
        rate.spend(100_000, 0);
        assertThat(rate.delayMs(0)).isGreaterThan(9_000_000);
        rate.change(1000);
        assertThat(rate.delayMs(0)).isBetween(1000L, 1001L);
        rate.change(ByteRate.UNLIMITED);
        assertThat(rate.delayMs(1)).isZero();
        // nothing was saved up while there was no limit
        rate.change(1000);
        rate.spend(1500, 5_000_000);
        assertThat(rate.delayMs(5_000_000)).isBetween(500L, 501L);
        assertThatThrownBy(() -> rate.change(0)).hasMessageContaining("positive");
    }

    @Test
    void aSessionWaitsOnlyForItsOwnBytesAndLeavesAFifthToPayTheDebt() {
        ByteRate rate = new ByteRate(1000);
        rate.spend(11_000, 0);
        assertThat(rate.delayMs(0)).isBetween(10_000L, 10_001L);
        assertThat(rate.sessionDelayMs(0)).isZero();
        long now = 0;
        while (rate.delayMs(now) > 0) {
            rate.spendInSession(100, now);
            now += rate.sessionDelayMs(now);
        }
        assertThat(now).isBetween(50_000L, 56_000L);
    }

    @Test
    void aSessionWithoutABacklogGetsTheWholeRate() {
        ByteRate rate = new ByteRate(1000);
        rate.spendInSession(11_000, 0);
        assertThat(rate.sessionDelayMs(0)).isBetween(10_000L, 10_001L);
        rate.onBacklogFound();
        assertThat(rate.sessionDelayMs(0)).isBetween(1250L, 1251L);
        assertThat(rate.delayMs(0)).isBetween(10_000L, 10_001L);
    }

    @Test
    void aResponseThatWasRequestedAtAHigherRateCostsItsTimeAtThatRate() {
        ByteRate rate = new ByteRate(1000);
        assertThat(rate.cost(20_000_000, ByteRate.UNLIMITED)).isZero();
        assertThat(rate.cost(5000, 10_000)).isEqualTo(500);
        assertThat(rate.cost(5000, 1000)).isEqualTo(5000);
        assertThat(rate.cost(5000, 10)).isEqualTo(5000);
    }

    @Test
    void withoutALimitNothingWaits() {
        ByteRate rate = new ByteRate(ByteRate.UNLIMITED);
        rate.spend(Long.MAX_VALUE, 1);
        assertThat(rate.delayMs(1)).isZero();
        assertThatThrownBy(() -> new ByteRate(0)).hasMessageContaining("positive");
    }

    @Property(tries = 200, seed = "1")
    void overTimeNoMoreThanTheRateIsSpent(@ForAll @IntRange(min = 1, max = 100_000) int perSecond, @ForAll long seed) {
        Random random = new Random(seed);
        ByteRate rate = new ByteRate(perSecond);
        long now = 0;
        long spent = 0;
        long largest = 0;
        for (int i = 0; i < 200; i++) {
            now += random.nextInt(100);
            now += rate.delayMs(now);
            assertThat(rate.delayMs(now)).isZero();
            long bytes = random.nextInt(perSecond * 2);
            rate.spend(bytes, now);
            spent += bytes;
            largest = Math.max(largest, bytes);
        }
        assertThat((double) spent).isLessThanOrEqualTo(perSecond * (1 + now / 1000.0) + largest + 1);
    }
}
