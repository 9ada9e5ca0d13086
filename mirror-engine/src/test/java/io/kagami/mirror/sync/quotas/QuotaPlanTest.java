package io.kagami.mirror.sync.quotas;

import static io.kagami.mirror.Ports.port;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.LocalQuotas;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.protocol.client.admin.ClientQuota;
import io.kagami.protocol.status.Notice;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuotaPlanTest {
    private static QuotaPlan plan(
            ClientQuota quota, Double wanted, LocalQuotas.Stored stored, boolean frozen, boolean syncs) {
        LocalQuotas local = port(
                LocalQuotas.class,
                Map.of(
                        "all",
                        any -> stored == null ? Map.of() : Map.of(quota, stored),
                        "canEnforce",
                        any -> !quota.key().equals("unknown"),
                        "brokers",
                        any -> 1,
                        "isFrozen",
                        any -> frozen));
        return QuotaPlan.of(
                new SourceSecurity.Quotas("source", 1, wanted == null ? Map.of() : Map.of(quota, wanted)),
                local,
                syncs);
    }

    @ParameterizedTest
    @CsvSource({
        "producer_byte_rate, 1024, , , false, true, ", "producer_byte_rate, 1023, , , false, true, QUOTA_FENCES",
        "request_percentage, 1, , , false, true, ", "request_percentage, 0.9, , , false, true, QUOTA_FENCES",
        "producer_byte_rate, 2001, 200000, source, false, true, ",
                "producer_byte_rate, 2000, 200000, source, false, true, QUOTA_FENCES",
        "producer_byte_rate, , 5000, source, false, true, ", "producer_byte_rate, , 5000, , false, true, QUOTAS_KEPT",
        "producer_byte_rate, 6000, 5000, other, false, true, QUOTAS_KEPT",
                "producer_byte_rate, , 5000, source, true, true, QUOTAS_FROZEN",
        "producer_byte_rate, 6000, , , false, false, QUOTAS_DIFFER",
                "unknown, 6000, , , false, true, QUOTAS_UNSUPPORTED"
    })
    void aQuotaIsEitherSyncedOrNamed(
            String key, Double wanted, Double actual, String owner, boolean frozen, boolean syncs, String obstacle) {
        ClientQuota quota = new ClientQuota(Map.of("user", "alice"), key);
        QuotaPlan plan =
                plan(quota, wanted, actual == null ? null : new LocalQuotas.Stored(actual, owner), frozen, syncs);
        assertThat(plan.changes()).isEqualTo(obstacle == null ? Collections.singletonMap(quota, wanted) : Map.of());
        assertThat(plan.differences())
                .map(Notice::code)
                .isEqualTo(Stream.ofNullable(obstacle).toList());
    }

    @Test
    void theQuotaOfAMirrorStaysOnItsCluster() {
        ClientQuota quota = new ClientQuota(Map.of("client-id", "kagami-mirror-m"), "consumer_byte_rate");
        assertThat(plan(quota, 6000.0, null, false, true)).isEqualTo(new QuotaPlan(Map.of(), List.of()));
    }
}
