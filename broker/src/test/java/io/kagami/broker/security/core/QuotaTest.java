package io.kagami.broker.security.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.node.TokenBucket;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuotaTest {
    @Test
    void theMostSpecificEntityWinsAndDefaultsAreNotShared() {
        List<QuotaEntity> precedence = List.of(
                new QuotaEntity("u", "c"),
                new QuotaEntity("u", ""),
                new QuotaEntity("u", null),
                new QuotaEntity("", "c"),
                new QuotaEntity("", ""),
                new QuotaEntity("", null),
                new QuotaEntity(null, "c"),
                new QuotaEntity(null, ""));
        Map<QuotaEntity, Map<String, String>> quotas = new HashMap<>();
        for (int rank = precedence.size(); rank > 0; rank--) {
            QuotaEntity entity = precedence.get(rank - 1);
            quotas.put(entity, Map.of("producer_byte_rate", Integer.toString(rank)));
            assertThat(QuotaType.PRODUCE.limit(quotas, "u", "c"))
                    .contains(new QuotaType.Limit(
                            QuotaType.PRODUCE,
                            new QuotaEntity(entity.user() == null ? null : "u", entity.clientId() == null ? null : "c"),
                            rank));
        }
        assertThat(QuotaType.FETCH.limit(quotas, "u", "c")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1,100", "1,3000000", "20,16384", "20,200000"})
    void connectionsThatPauseForTheirThrottleTimeShareTheRate(int connections, int requestBytes) {
        Queue<Long> due = new PriorityQueue<>(Collections.nCopies(connections, 0L));
        TokenBucket bucket = TokenBucket.full(1, 0);
        long bytes = 0;
        for (long now = due.remove(); now < 100_000_000_000L; now = due.remove()) {
            bucket = bucket.charge(requestBytes, 1_000_000, now);
            bytes += requestBytes;
            due.add(now + 10_000 + bucket.throttleMs() * 1_000_000L);
        }
        assertThat(bytes).isBetween(100_000_000L, 106_000_000L);
    }
}
