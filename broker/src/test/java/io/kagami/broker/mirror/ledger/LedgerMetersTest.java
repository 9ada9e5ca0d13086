package io.kagami.broker.mirror.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class LedgerMetersTest {
    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final AtomicBoolean leading = new AtomicBoolean(true);
    private final LedgerMeters meters = new LedgerMeters(registry, leading::get);

    private double entries() {
        return registry.get("kagami.mirror.ledger.entries").counter().count();
    }

    @Test
    void onlyTheLeaderExportsTheCounters() {
        meters.publish("m", Kind.TRUNCATED, 2);
        meters.publish("m", Kind.TRUNCATED, 1);
        meters.follow();
        assertThat(entries()).isEqualTo(2);

        leading.set(false);
        meters.follow();
        meters.publish("m", Kind.TRUNCATED, 3);
        assertThat(registry.getMeters()).isEmpty();

        leading.set(true);
        meters.publish("m", Kind.TRUNCATED, 4);
        assertThat(entries()).isEqualTo(4);
    }
}
