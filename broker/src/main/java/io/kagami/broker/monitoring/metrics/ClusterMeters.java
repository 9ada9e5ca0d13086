package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.QuorumHealth;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.OwnTopics;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The gauges of replication and of the metadata quorum. They are computed when they are scraped, once for each image. Thread-safe. */
public final class ClusterMeters implements MeterBinder {
    private final Cluster cluster;
    private volatile PartitionCounts counts;

    public ClusterMeters(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        gauge(registry, "replicas", () -> counts().replicas());
        gauge(registry, "leader.partitions", () -> counts().leaders());
        gauge(registry, "under.replicated.partitions", () -> counts().underReplicated());
        gauge(registry, "under.min.isr.partitions", () -> counts().underMinIsr());
        gauge(registry, "reassigning.partitions", () -> counts().reassigning());
        gauge(registry, "offline.partitions", () -> counts().offline());
        gauge(
                registry,
                "active.brokers",
                () -> cluster.image().brokers().active().size());
        gauge(registry, "fenced.brokers", this::fencedBrokers);
        cluster.listen((before, after) -> countFencings(registry, before.brokers(), after.brokers()));
        gauge(registry, "active.controller", () -> cluster.quorum().leading() ? 1 : 0);
        gauge(registry, "raft.leader", () -> cluster.quorum().leaderId());
        gauge(registry, "raft.term", () -> cluster.quorum().term());
        gauge(registry, "raft.voters", () -> cluster.quorum().voters().size());
        gauge(registry, "raft.unavailable.voters", () -> QuorumHealth.of(cluster)
                .unavailable());
        gauge(registry, "raft.tolerated.failures", () -> QuorumHealth.of(cluster)
                .failuresTolerated());
        gauge(registry, "last.incident.timestamp.seconds", this::lastIncidentSeconds);
        gauge(registry, "metadata.index", () -> cluster.image().index());
        gauge(registry, "frozen", () -> Freeze.isFrozen(cluster.image()) ? 1 : 0);
        gauge(registry, "frozen.writable.topics", this::frozenWritableTopics);
    }

    /** A new epoch counts too, because one change can cover a fencing and the broker's return. */
    private static void countFencings(MeterRegistry registry, Brokers before, Brokers after) {
        for (BrokerImage broker : before.active()) {
            if (after.node(broker.id())
                    .filter(now -> now.fenced() || now.epoch() != broker.epoch())
                    .isPresent()) {
                registry.counter("kagami.broker.fencings", "broker", Integer.toString(broker.id()))
                        .increment();
            }
        }
    }

    private long frozenWritableTopics() {
        ClusterImage image = cluster.image();
        return !Freeze.isFrozen(image)
                ? 0
                : image.topics().values().stream()
                        .filter(topic -> !OwnTopics.contains(topic.name()))
                        .filter(topic -> !topic.mirrored() && !topic.role().isHandingOver())
                        .count();
    }

    private static void gauge(MeterRegistry registry, String name, Supplier<Number> value) {
        Gauge.builder("kagami." + name, value).register(registry);
    }

    private long lastIncidentSeconds() {
        return cluster.image().incidents().all().stream()
                .mapToLong(incident -> TimeUnit.MILLISECONDS.toSeconds(incident.timeMs()))
                .max()
                .orElse(0);
    }

    private long fencedBrokers() {
        return cluster.image().brokers().all().stream()
                .filter(BrokerImage::fenced)
                .count();
    }

    private PartitionCounts counts() {
        ClusterImage image = cluster.image();
        PartitionCounts known = counts;
        if (known == null || known.index() != image.index()) {
            known = PartitionCounts.of(image, cluster.nodeId());
            counts = known;
        }
        return known;
    }
}
