package io.kagami.mirror.meters;

import io.kagami.mirror.core.copy.Stall;
import io.kagami.mirror.loop.MirrorExecutor;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.DoubleSupplier;

/** The gauges that tell whether a mirror keeps up. The loop publishes a snapshot, which scrapes read on other threads. */
public final class LagMeters {
    private static final String OTHER = "(other)";

    /**
     * The lag of some partitions.
     *
     * @param offsets a lower bound if any partition is unknown
     * @param caughtUpAtMs the oldest among the partitions
     */
    public record Lag(long offsets, int unknownPartitions, long caughtUpAtMs) {
        static final Lag NONE = new Lag(0, 0, Long.MAX_VALUE);

        public Lag plus(Lag other) {
            return new Lag(
                    offsets + other.offsets,
                    unknownPartitions + other.unknownPartitions,
                    Math.min(caughtUpAtMs, other.caughtUpAtMs));
        }

        /** 0 only if every partition is known to be caught up. */
        double gauge() {
            return offsets == 0 && (unknownPartitions > 0 || equals(NONE)) ? Double.NaN : (double) offsets;
        }
    }

    private record Snapshot(boolean sourceUp, Lag total, Map<String, Lag> topics, List<Stall> stalls) {}

    private final MeterRegistry registry;
    private final Tags tags;
    private final List<Meter> meters = new ArrayList<>();
    private final Map<String, Meter> topicMeters = new HashMap<>();
    private volatile Snapshot snapshot = new Snapshot(false, Lag.NONE, Map.of(), List.of());

    LagMeters(MeterRegistry registry, Tags tags, MirrorExecutor executor) {
        this.registry = registry;
        this.tags = tags;
        meters.add(gauge("source.up", tags, () -> snapshot.sourceUp() ? 1 : 0));
        meters.add(gauge("lag", tags, () -> snapshot.total().gauge()));
        meters.add(gauge("lag.unknown.partitions", tags, () -> snapshot.total().unknownPartitions()));
        meters.add(gauge(
                "caught.up.age.seconds",
                tags,
                () -> Math.max(0, executor.elapsedMs() - snapshot.total().caughtUpAtMs()) / 1000.0));
        for (Stall reason : Stall.values()) {
            meters.add(gauge(
                    "stalled.partitions",
                    tags.and("reason", reason.label()),
                    () -> Collections.frequency(snapshot.stalls(), reason)));
        }
    }

    private Meter gauge(String name, Tags labels, DoubleSupplier value) {
        return Gauge.builder("kagami.mirror." + name, value::getAsDouble)
                .tags(labels)
                .register(registry);
    }

    /** @param idleTopics those with further partitions, all of which were caught up at {@code idleAtMs}; only the labelled ones are visited */
    public void publish(
            boolean sourceUp,
            Map<String, Lag> topics,
            Set<String> idleTopics,
            long idleAtMs,
            Collection<Stall> stalls) {
        Map<String, Lag> labelled = new HashMap<>();
        topics.forEach((topic, lag) -> labelled.merge(register(topic), lag, Lag::plus));
        Lag idle = new Lag(0, 0, idleAtMs);
        for (String topic : idleTopics) {
            if (register(topic).equals(OTHER)) {
                labelled.merge(OTHER, idle, Lag::plus);
                break;
            }
        }
        topicMeters.keySet().stream()
                .filter(idleTopics::contains)
                .forEach(topic -> labelled.merge(topic, idle, Lag::plus));
        for (String label : List.copyOf(topicMeters.keySet())) {
            if (!labelled.containsKey(label)) {
                registry.remove(topicMeters.remove(label));
            }
        }
        snapshot = new Snapshot(
                sourceUp, labelled.values().stream().reduce(Lag.NONE, Lag::plus), labelled, List.copyOf(stalls));
    }

    /** Returns the label of the topic's gauge. */
    private String register(String topic) {
        String label =
                topicMeters.containsKey(topic) || topicMeters.size() < MirrorMeters.TOPIC_TAGS_MAX ? topic : OTHER;
        topicMeters.computeIfAbsent(
                label,
                name -> gauge(
                        "topic.lag",
                        tags.and("topic", name),
                        () -> snapshot.topics().getOrDefault(name, Lag.NONE).gauge()));
        return label;
    }

    void close() {
        meters.forEach(registry::remove);
        topicMeters.values().forEach(registry::remove);
    }
}
