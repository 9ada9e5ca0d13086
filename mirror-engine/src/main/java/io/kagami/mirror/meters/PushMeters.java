package io.kagami.mirror.meters;

import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.protocol.status.PushState;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The meters of one mirror's pushes on this node. The loop publishes the gauges' values, which scrapes read on other threads. */
public final class PushMeters {
    private static final String PREFIX = "kagami.mirror.push.";

    private final MeterRegistry registry;
    private final List<Meter> meters = new ArrayList<>();
    private final Counter bytes;
    private final Counter records;
    private final Counter markers;
    private final Counter retries;
    private volatile Map<PushState, Long> states = Map.of();
    private volatile Optional<LagMeters.Lag> lag = Optional.empty();

    PushMeters(MeterRegistry registry, Tags tags, MirrorExecutor clock) {
        this.registry = registry;
        this.bytes = registry.counter(PREFIX + "bytes", tags);
        this.records = registry.counter(PREFIX + "records", tags);
        this.markers = registry.counter(PREFIX + "markers", tags);
        this.retries = registry.counter(PREFIX + "retries", tags);
        meters.addAll(List.of(bytes, records, markers, retries));
        for (PushState state : EnumSet.complementOf(EnumSet.of(PushState.UNKNOWN))) {
            gauge("partitions", tags.and("state", state.name()), () -> states.getOrDefault(state, 0L));
        }
        gauge("lag", tags, () -> lag.map(LagMeters.Lag::gauge).orElse(0.0));
        gauge("caught.up.age.seconds", tags, () -> lag.map(sum -> (clock.elapsedMs() - sum.caughtUpAtMs()) / 1000.0)
                .orElse(0.0));
    }

    private void gauge(String name, Tags tags, Supplier<Number> value) {
        meters.add(Gauge.builder(PREFIX + name, value).tags(tags).register(registry));
    }

    /** @param sum empty if this node pushes no partition */
    public void publish(Map<PushState, Long> partitions, Optional<LagMeters.Lag> sum) {
        states = partitions;
        lag = sum;
    }

    public void appended(long batchBytes, long count) {
        bytes.increment((double) batchBytes);
        records.increment((double) count);
    }

    public void filled(long offsets) {
        markers.increment((double) offsets);
    }

    public void retried() {
        retries.increment();
    }

    void close() {
        meters.forEach(registry::remove);
    }
}
