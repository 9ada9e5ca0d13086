package io.kagami.mirror.meters;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** The meters of one mirror's forwarding on this node. The loop publishes the gauges' values, which scrapes read on other threads. */
public final class ForwardMeters {
    private static final String PREFIX = "kagami.mirror.forward.";

    private final MeterRegistry registry;
    private final List<Meter> meters;
    private final Counter bytes;
    private final Counter records;
    private final Counter errors;
    private final Counter direct;
    private final AtomicLong partitions = new AtomicLong();
    private final AtomicLong unavailable = new AtomicLong();

    ForwardMeters(MeterRegistry registry, Tags tags) {
        this.registry = registry;
        this.bytes = registry.counter(PREFIX + "bytes", tags);
        this.records = registry.counter(PREFIX + "records", tags);
        this.errors = registry.counter(PREFIX + "errors", tags);
        this.direct = registry.counter(PREFIX + "direct.records", tags);
        this.meters = List.of(
                bytes,
                records,
                errors,
                direct,
                Gauge.builder(PREFIX + "partitions", partitions::get).tags(tags).register(registry),
                Gauge.builder(PREFIX + "unavailable.partitions", unavailable::get)
                        .tags(tags)
                        .register(registry));
    }

    public void publish(long led, long unavailableOfThem) {
        partitions.set(led);
        unavailable.set(unavailableOfThem);
    }

    public void acknowledged(int batchBytes, int count) {
        bytes.increment(batchBytes);
        records.increment(count);
    }

    public void failed() {
        errors.increment();
    }

    public void writtenDirectly(long count) {
        direct.increment((double) count);
    }

    void close() {
        meters.forEach(registry::remove);
    }
}
