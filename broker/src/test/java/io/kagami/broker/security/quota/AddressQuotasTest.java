package io.kagami.broker.security.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.QuotaEntity;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.metadata.core.SecurityState;
import java.net.InetAddress;
import java.util.Collections;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AddressQuotasTest {
    private SecurityState state = SecurityState.EMPTY;
    private long nowNanos;
    private final AddressQuotas quotas = new AddressQuotas(() -> state, () -> nowNanos);

    private void set(String ip, String rate) {
        state = new QuotasChanged(
                        new QuotaEntity(null, null, ip), Collections.singletonMap("connection_creation_rate", rate))
                .applyTo(state);
    }

    private long admittedOf100(String address) {
        return IntStream.range(0, 100)
                .filter(attempt -> quotas.admit(InetAddress.ofLiteral(address)))
                .count();
    }

    @Test
    void eachAddressHasItsOwnRateOrTheDefault() {
        set(QuotaEntity.DEFAULT, "1");
        set("::1", "2");

        assertThat(admittedOf100("192.0.2.1")).isEqualTo(10);
        assertThat(admittedOf100("192.0.2.2")).isEqualTo(10);
        assertThat(admittedOf100("0:0:0:0:0:0:0:1")).isEqualTo(20);
    }

    @Test
    void refusedConnectionsDoNotDelayTheNext() {
        set("192.0.2.1", "2");
        admittedOf100("192.0.2.1");

        nowNanos += TimeUnit.SECONDS.toNanos(1);

        assertThat(admittedOf100("192.0.2.1")).isEqualTo(2);
        assertThat(admittedOf100("192.0.2.2")).isEqualTo(100);
    }

    @Test
    void aRemovedQuotaEndsAtOnce() {
        set("192.0.2.1", "1");
        admittedOf100("192.0.2.1");

        set("192.0.2.1", null);

        assertThat(admittedOf100("192.0.2.1")).isEqualTo(100);
    }
}
