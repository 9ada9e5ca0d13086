package io.kagami.broker.security.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.security.core.QuotaType;
import io.kagami.broker.security.core.QuotaType.Limit;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class QuotaBucketsTest {
    private long nowNanos;
    private final QuotaBuckets buckets = new QuotaBuckets(() -> nowNanos);

    private static Limit limit(String user, String clientId) {
        return QuotaBuckets.compact(new Limit(QuotaType.FETCH, new QuotaEntity(user, clientId), 1000));
    }

    private void fillWithDebtsOfTenSeconds() {
        for (int i = 0; i < QuotaBuckets.BUCKETS_MAX; i++) {
            buckets.charge(limit("flood", "c" + i), 11_000);
        }
    }

    @Test
    void longNamesAreKeptShortAndApart() {
        String name = "n".repeat(Short.MAX_VALUE - 1);
        Limit first = limit(name + "a", name + "a");
        assertThat(first.sharedBy().user()).hasSize(QuotaBuckets.NAME_CHARS_MAX);
        assertThat(first.sharedBy().clientId()).hasSize(QuotaBuckets.NAME_CHARS_MAX);
        buckets.charge(first, 3000);
        assertThat(buckets.charge(limit(name + "a", name + "a"), 0).beforeMs()).isEqualTo(2000);
        assertThat(buckets.charge(limit(name + "a", name + "b"), 0).beforeMs()).isZero();
        assertThat(buckets.charge(limit(name + "a", first.sharedBy().clientId()), 0)
                        .beforeMs())
                .isZero();
    }

    @Test
    void aFullTableForgetsNoDebtAndSparesOtherUsers() {
        buckets.charge(limit("early", "c"), 101_000);
        fillWithDebtsOfTenSeconds();
        buckets.charge(limit("late", "c"), 101_000);
        assertThat(buckets.size()).isEqualTo(QuotaBuckets.BUCKETS_MAX);
        assertThat(buckets.charge(limit("flood", "another"), 0).beforeMs()).isEqualTo(10_000);
        assertThat(buckets.charge(limit("innocent", "c"), 0).beforeMs()).isZero();

        nowNanos += TimeUnit.SECONDS.toNanos(20);
        assertThat(buckets.charge(limit("late", "c"), 0).beforeMs()).isEqualTo(80_000);
        assertThat(buckets.size()).isEqualTo(2);
        assertThat(buckets.charge(limit("late", "c"), 0).beforeMs()).isEqualTo(80_000);
        assertThat(buckets.charge(limit("early", "c"), 0).beforeMs()).isEqualTo(80_000);
    }

    @Test
    void aRefundSavesUpNoMoreThanTheBurst() {
        buckets.charge(limit("u", "c"), -100_000);
        assertThat(buckets.charge(limit("u", "c"), 2000).afterMs()).isEqualTo(1000);
    }

    @Test
    void eachSlowRequestAddsOneSecondOfDebt() {
        Limit limit = new Limit(QuotaType.REQUEST, new QuotaEntity("u", null), 1000);
        assertThat(buckets.charge(limit, 1_000_000).afterMs()).isEqualTo(1000);
        assertThat(buckets.charge(limit, 1_000_000).afterMs()).isEqualTo(2000);
    }
}
