package io.kagami.broker.metrics;

import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.BrokerImage;
import io.kagami.broker.core.cluster.ClusterImage;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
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
        gauge(registry, "replicas", "Replicas on this broker", () -> counts().replicas());
        gauge(registry, "leader.partitions", "Partitions that this broker leads", () -> counts().leaders());
        gauge(
                registry,
                "under.replicated.partitions",
                "Partitions led by this broker whose ISR is smaller than their replication factor",
                () -> counts().underReplicated());
        gauge(
                registry,
                "under.min.isr.partitions",
                "Partitions led by this broker whose ISR is below min.insync.replicas",
                () -> counts().underMinIsr());
        gauge(
                registry,
                "reassigning.partitions",
                "Partitions led by this broker that are being reassigned",
                () -> counts().reassigning());
        gauge(registry, "offline.partitions", "Partitions of the cluster without a leader", () -> counts().offline());
        gauge(registry, "active.brokers", "Registered brokers that are not fenced", () -> cluster.image()
                .brokers()
                .active()
                .size());
        gauge(
                registry,
                "fenced.brokers",
                "Registered brokers that are starting, stopped or unreachable",
                this::fencedBrokers);
        gauge(
                registry,
                "active.controller",
                "1 if this node leads the metadata quorum",
                () -> cluster.quorum().leading() ? 1 : 0);
        gauge(
                registry,
                "raft.leader",
                "Node ID of the leader of the metadata quorum, or -1 if this node knows none",
                () -> cluster.quorum().leaderId());
        gauge(registry, "raft.term", "Current term of the metadata quorum", () -> cluster.quorum()
                .term());
        gauge(registry, "raft.voters", "Voters of the metadata quorum", () -> cluster.quorum()
                .voters()
                .size());
        gauge(
                registry,
                "metadata.index",
                "Index of the last metadata record that this node has applied",
                () -> cluster.image().index());
    }

    private static void gauge(MeterRegistry registry, String name, String help, Supplier<Number> value) {
        Gauge.builder("kagami." + name, value).description(help).register(registry);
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
