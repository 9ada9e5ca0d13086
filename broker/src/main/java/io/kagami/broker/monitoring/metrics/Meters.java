package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.network.RequestObserver;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionLoops;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.log.LogDirectory;
import io.kagami.log.ProducerMemory;
import io.kagami.protocol.Api;
import io.kagami.protocol.MirrorError;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.ApiMessage;

/** The meters of requests, connections, partitions and log directories. {@link MetricCatalogue} describes them. */
public final class Meters implements RequestObserver {
    /** The histogram's upper bounds. A fetch that waits for the default 500 ms falls into the bucket of 1 second. */
    private static final Duration[] LATENCY_BUCKETS = LongStream.of(1, 5, 25, 100, 250, 1000, 5000, 30_000)
            .mapToObj(Duration::ofMillis)
            .toArray(Duration[]::new);

    private record ApiError(short api, short code) {}

    private final MeterRegistry registry;
    private final Map<Short, Timer> requests = new ConcurrentHashMap<>();
    private final Map<Short, Counter> failures = new ConcurrentHashMap<>();
    private final Map<ApiError, Counter> errors = new ConcurrentHashMap<>();
    private final AtomicInteger connections = new AtomicInteger();
    private final Counter received;
    private final Counter sent;
    private final Counter refused;

    public Meters(MeterRegistry registry) {
        this.registry = registry;
        this.received = Counter.builder("kagami.received").baseUnit("bytes").register(registry);
        this.sent = Counter.builder("kagami.sent").baseUnit("bytes").register(registry);
        this.refused = Counter.builder("kagami.connections.refused").register(registry);
        Gauge.builder("kagami.connections", connections, AtomicInteger::get).register(registry);
        if (ByteBufAllocator.DEFAULT instanceof ByteBufAllocatorMetricProvider provider) {
            Gauge.builder("kagami.netty.direct", () -> provider.metric().usedDirectMemory())
                    .baseUnit("bytes")
                    .register(registry);
        }
    }

    /** Adds what is known of the partitions. */
    public void partitions(PartitionTable table, PartitionLoops loops) {
        for (Partition.Mode mode : Partition.Mode.values()) {
            Gauge.builder("kagami.partitions", table, all -> count(all, mode))
                    .tag("mode", mode.name().toLowerCase(Locale.ROOT))
                    .register(registry);
        }
        Gauge.builder("kagami.log.size", table, Meters::logBytes)
                .baseUnit("bytes")
                .register(registry);
        ProducerMemory producers = ProducerMemory.PROCESS;
        Gauge.builder("kagami.producer.state.entries", producers, ProducerMemory::used)
                .register(registry);
        Gauge.builder("kagami.producer.state.limit.entries", producers, ProducerMemory::limit)
                .register(registry);
        FunctionCounter.builder("kagami.producer.state.evictions", producers, ProducerMemory::evictions)
                .register(registry);
        Gauge.builder("kagami.aborted.index.entries", table, Meters::abortedCount)
                .register(registry);
        // There is no limit. Existing alerts that divide by this gauge must stay valid and silent.
        Gauge.builder("kagami.fetches.waiting", table, PartitionTable::waiting).register(registry);
        Gauge.builder("kagami.partition.loop.queue", loops, PartitionLoops::queued)
                .register(registry);
    }

    /** Adds what is known of the data directories. */
    public void directories(LogDirectory logs) {
        for (LogDirectory.State each : logs.states()) {
            Path path = each.path();
            Gauge.builder(
                            "kagami.log.directory.logs",
                            logs,
                            all -> of(all, path).logs())
                    .tag("directory", path.toString())
                    .register(registry);
            Gauge.builder(
                            "kagami.log.directory.logs.offline",
                            logs,
                            all -> of(all, path).offline())
                    .tag("directory", path.toString())
                    .register(registry);
            Gauge.builder(
                            "kagami.log.directory.troubled",
                            logs,
                            all -> of(all, path).trouble().isPresent() ? 1 : 0)
                    .tag("directory", path.toString())
                    .register(registry);
        }
    }

    private static LogDirectory.State of(LogDirectory logs, Path path) {
        return logs.states().stream()
                .filter(each -> each.path().equals(path))
                .findFirst()
                .orElseThrow();
    }

    private static double count(PartitionTable table, Partition.Mode mode) {
        return table.all().stream().filter(each -> each.mode() == mode).count();
    }

    /** An offline partition may have no log to measure; the gauge of offline partitions tells. */
    private static double abortedCount(PartitionTable table) {
        return table.all().stream()
                .filter(Partition::readable)
                .mapToDouble(each -> each.view().abortedCount())
                .sum();
    }

    private static double logBytes(PartitionTable table) {
        return table.all().stream()
                .filter(Partition::readable)
                .mapToDouble(each -> each.view().localSizeInBytes())
                .sum();
    }

    @Override
    public void answered(Api api, long nanos) {
        requests.computeIfAbsent(
                        api.key(),
                        key -> Timer.builder("kagami.requests")
                                .serviceLevelObjectives(LATENCY_BUCKETS)
                                .tag("api", api.name())
                                .register(registry))
                .record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void response(Api api, ApiMessage response) {
        ErrorCodes.find(response, code -> errorCounter(api, code).increment());
    }

    private Counter errorCounter(Api api, short code) {
        return errors.computeIfAbsent(
                new ApiError(api.key(), code),
                key -> Counter.builder("kagami.request.errors")
                        .tag("api", api.name())
                        .tag("error", MirrorError.nameOf(code))
                        .register(registry));
    }

    @Override
    public void failed(Api api) {
        failures.computeIfAbsent(
                        api.key(),
                        key -> Counter.builder("kagami.request.failures")
                                .tag("api", api.name())
                                .register(registry))
                .increment();
    }

    @Override
    public void received(long bytes) {
        received.increment((double) bytes);
    }

    @Override
    public void sent(long bytes) {
        sent.increment((double) bytes);
    }

    @Override
    public void connections(int change) {
        connections.addAndGet(change);
    }

    @Override
    public void refusedConnection() {
        refused.increment();
    }
}
