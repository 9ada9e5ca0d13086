package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.bucket.Backup;
import io.kagami.broker.bucket.read.BucketReads;
import io.kagami.broker.bucket.round.BackupStatus;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.MetricsConfig;
import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.UserSource;
import io.kagami.broker.network.check.NodeCapacity;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.api.fetch.HighWatermarks;
import io.kagami.broker.security.core.ImportWarnings;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.broker.storage.scrub.ScrubStatus;
import io.kagami.log.LogDirectory;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.security.CertificateExpiry;
import io.kagami.protocol.status.Notice;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Produces the text of {@code /metrics}: the registry's meters, the samples that are collected on demand, and their help texts. The JVM meters
 * are bound at the first scrape, so a broker spends nothing on either kind at startup or between scrapes. Thread-safe.
 */
public final class Scrape implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Scrape.class);

    private final PrometheusMeterRegistry registry;
    private final List<Consumer<Samples>> collectors = new CopyOnWriteArrayList<>();
    private final AtomicReference<JvmGcMetrics> gc = new AtomicReference<>();
    private boolean jvmBound;

    /** @param registry has no meters yet, because only later ones get their help text */
    public Scrape(PrometheusMeterRegistry registry) {
        this.registry = registry;
        registry.config()
                .meterFilter(MetricCatalogue.descriptions(registry.config().namingConvention()));
        registry.getPrometheusRegistry().register((MultiCollector) this::collect);
    }

    void add(Consumer<Samples> collector) {
        collectors.add(collector);
    }

    /** Adds the free space of the log directories. */
    public void addDisks(LogDirectory logs) {
        collectors.add(new DiskMeters(
                logs.states().stream().map(LogDirectory.State::path).toList())::collect);
    }

    /** Adds consumer group lag and the optional series per partition, and serves high watermarks to the other coordinators. */
    public void addOffsets(
            BrokerConfig config, Cluster cluster, Partitions partitions, GroupCoordinator groups, NodeCalls calls) {
        MetricsConfig metrics = MetricsConfig.of(config);
        PartitionMeters local = new PartitionMeters(partitions);
        calls.serve(HighWatermarks.class, key -> local);
        collectors.add(new GroupMeters(cluster, groups, calls, metrics)::collect);
        if (metrics.perPartition()) {
            collectors.add(local::collect);
        }
    }

    /** Adds the heap plan and the use of each limit. */
    public void addCapacity(int nodeId, NodeCapacity capacity) {
        collectors.add(new CapacityMeters(nodeId, capacity)::collect);
    }

    /** Adds the scrub, the repairs and the known damage. */
    public void addScrub(Supplier<ScrubStatus> status, Repairs repairs, Supplier<List<LedgerEntry>> losses) {
        ScrubMeters.count(repairs, registry);
        collectors.add(samples -> ScrubMeters.collect(status.get(), losses.get(), samples));
    }

    /** Adds the certificates of the listeners and the mirrors. */
    public void addCertificates(
            Supplier<Map<String, CertificateExpiry>> listeners, Cluster cluster, MirrorCredentials credentials) {
        collectors.add(
                new CertificateMeters(listeners, () -> cluster.image().mirrors().values(), credentials)::collect);
    }

    public void addBackup(Backup backup) {
        collectors.add(samples -> backup.status()
                .filter(status -> status.ageMs() >= 0)
                .ifPresent(status -> {
                    samples.add("kagami_backup_age_seconds", status.ageMs() / 1000.0);
                    samples.add("kagami_backup_interval_seconds", status.intervalMs() / 1000.0);
                    backup.findings().stream()
                            .map(NodeFinding::notice)
                            .filter(notice -> !BackupStatus.isSummary(notice))
                            .map(Notice::code)
                            .distinct()
                            .forEach(code -> samples.add("kagami_backup_problem", 1, "code", code));
                }));
    }

    public void addBucketReads(BucketReads reads) {
        collectors.add(samples -> {
            BucketReads.Statistics now = reads.statistics();
            samples.add("kagami_bucket_read_bytes_total", (double) now.downloadedBytes());
            samples.add("kagami_bucket_read_failures_total", (double) now.failures());
            samples.add("kagami_bucket_reads_queued", now.queued());
            samples.add("kagami_bucket_cache_bytes", (double) now.cacheBytes());
        });
    }

    public void addUserImports(Cluster cluster, InstantSource clock) {
        collectors.add(samples -> {
            for (UserSource source : cluster.image().security().imports().activeSources()) {
                if (ImportWarnings.hasMoved(cluster.image(), source.name())) {
                    continue; // The operator has been told to stop the import, so its age must raise no alert.
                }
                samples.add(
                        "kagami_user_import_age_seconds",
                        Math.max(0, clock.millis() - source.asOfMs()) / 1000.0,
                        "source",
                        source.name());
            }
        });
    }

    /** Waits for disks, partition loops and other nodes, each for a bounded time. It must not run on an event loop. */
    public synchronized String text() {
        if (!jvmBound) {
            jvmBound = true;
            bindJvm();
        }
        return registry.scrape();
    }

    private MetricSnapshots collect() {
        Samples samples = new Samples();
        samples.add(
                "kagami_build_info",
                1,
                "commit",
                BuildInfo.CURRENT.commit(),
                "format_version",
                String.valueOf(BuildInfo.CURRENT.formatVersion()),
                "java_version",
                System.getProperty("java.version"),
                "version",
                BuildInfo.CURRENT.version());
        for (Consumer<Samples> collector : collectors) {
            try {
                collector.accept(samples);
            } catch (RuntimeException e) {
                LOG.warn("Some metrics are missing from this scrape", e);
            }
        }
        return samples.snapshots();
    }

    private void bindJvm() {
        JvmGcMetrics collections = new JvmGcMetrics();
        gc.set(collections);
        List.of(
                        collections,
                        new JvmMemoryMetrics(),
                        new JvmThreadMetrics(),
                        new ProcessorMetrics(),
                        new FileDescriptorMetrics(),
                        new UptimeMetrics())
                .forEach(binder -> binder.bindTo(registry));
    }

    /** Removes the GC listeners, which would keep an embedded broker's registry reachable. Does not wait for a running scrape. */
    @Override
    public void close() {
        JvmGcMetrics collections = gc.getAndSet(null);
        if (collections != null) {
            collections.close();
        }
    }
}
