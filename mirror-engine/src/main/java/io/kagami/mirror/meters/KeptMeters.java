package io.kagami.mirror.meters;

import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.KeptItem.Expiry;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;

/** What a mirror keeps although its source no longer has it. The values are 0 on all nodes but the mirror's coordinator. */
public final class KeptMeters {
    private volatile List<KeptItem> rows = List.of();
    private volatile int unfinishedUndos;

    /** Returns the meters, which the caller removes. */
    List<Meter> register(MeterRegistry registry, Tags tags) {
        List<Meter> meters = new ArrayList<>();
        for (Cause cause : EnumSet.complementOf(EnumSet.of(Cause.UNKNOWN))) {
            meters.add(Gauge.builder("kagami.mirror.kept.bytes", () -> rows.stream()
                            .filter(row -> row.cause() == cause)
                            .mapToLong(row -> Math.max(0, row.bytes()))
                            .sum())
                    .tags(tags.and("cause", cause.name()))
                    .register(registry));
        }
        for (Expiry expiry : EnumSet.complementOf(EnumSet.of(Expiry.UNKNOWN))) {
            meters.add(Gauge.builder("kagami.mirror.kept.items", () -> rows.stream()
                            .filter(row -> row.expiry() == expiry)
                            .count())
                    .tags(tags.and("expiry", expiry.name()))
                    .register(registry));
        }
        meters.add(Gauge.builder("kagami.mirror.unfinished.undos", () -> unfinishedUndos)
                .tags(tags)
                .register(registry));
        return meters;
    }

    public void publish(List<KeptItem> current) {
        rows = current;
    }

    public void publishUnfinishedUndos(int topics) {
        unfinishedUndos = topics;
    }
}
