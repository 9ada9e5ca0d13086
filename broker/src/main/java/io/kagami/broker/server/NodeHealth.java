package io.kagami.broker.server;

import io.kagami.broker.bucket.round.BackupStatus;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.QuorumHealth;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.mirror.ledger.KnownDamage;
import io.kagami.broker.monitoring.metrics.CatchUp;
import io.kagami.broker.monitoring.metrics.ClusterHealth;
import io.kagami.broker.monitoring.status.ClusterStatus;
import io.kagami.broker.monitoring.status.StatusPage;
import io.kagami.broker.network.peer.ClusterNetwork;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.storage.hang.DiskHang;
import io.kagami.broker.storage.hang.HungDisks;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogStart;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.status.TotalLag;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.status.NodeScrub;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Reports a node's readiness and problems to the health routes and the status page. Their listener opens first, so requests also arrive before the
 * other parts exist. Thread-safe.
 */
public final class NodeHealth implements StatusPage.Source {
    public record Parts(
            RaftCluster cluster,
            ClusterNetwork network,
            HungDisks hungDisks,
            LogDirectory logs,
            PartitionTable partitions,
            RequestHandlers.Services services) {}

    private final BrokerConfig config;
    private final Supplier<List<DiskHang>> localHangs;
    /** Null while the node serves clients. */
    private volatile String notReadyReason = "starting";

    private volatile Parts parts;
    private volatile Optional<LogStart> logStart = Optional.empty();

    public NodeHealth(BrokerConfig config, Supplier<List<DiskHang>> localHangs) {
        this.config = config;
        this.localHangs = localHangs;
    }

    public void notReady(String reason) {
        notReadyReason = reason;
    }

    public void watch(LogStart start) {
        logStart = Optional.of(start);
    }

    /** Empty unless the start is still opening a log. */
    public Optional<LogStart.Progress> logProgress() {
        return logStart.flatMap(LogStart::progress);
    }

    private Optional<String> recovery() {
        return logProgress().map(LogStart.Progress::text);
    }

    /** Must precede {@link #ready}. */
    public void watch(Parts running) {
        parts = running;
    }

    public void ready() {
        notReadyReason = null;
    }

    /** Why the node does not serve clients; empty if it does. */
    public List<String> missing() {
        String reason = notReadyReason;
        return reason == null
                ? List.of()
                : Stream.of(List.of(reason), recovery().stream().toList(), DiskHang.lines(localHangs.get()))
                        .flatMap(List::stream)
                        .toList();
    }

    /** What a node that serves clients lacks before another node may be stopped. */
    public List<String> behind() {
        RaftCluster cluster = parts.cluster();
        return Stream.of(
                        recovery().stream().toList(),
                        CatchUp.missing(config.nodeId(), cluster.image(), cluster.quorum()),
                        parts.services().reachability().missing())
                .flatMap(List::stream)
                .toList();
    }

    public Optional<String> missingVoters() {
        return QuorumHealth.missingVoters(
                parts.cluster().quorum(), config.cluster().voters().keySet());
    }

    /** The problems of a node that serves clients. */
    public List<String> troubles() {
        RaftCluster cluster = parts.cluster();
        RequestHandlers.Services services = parts.services();
        List<String> troubles = new ArrayList<>(DiskHang.lines(parts.hungDisks().all()));
        recovery().ifPresent(progress -> troubles.add("this node is still recovering from a crash: " + progress));
        services.scrub().status().describe(config.nodeId()).findings().forEach(found -> troubles.add(found.text()));
        KnownDamage.findings(services.mirrors().damage().ledLosses()).forEach(found -> troubles.add(found.text()));
        services.nodes().ownCertificates().forEach(found -> troubles.add(found.text()));
        backup().ifPresent(status ->
                status.findings().forEach(found -> troubles.add(found.notice().text())));
        troubles.addAll(services.coordinators().troubles());
        services.shares()
                .findings()
                .forEach(found -> troubles.add(found.notice().text()));
        troubles.addAll(ClusterHealth.troubles(cluster.image(), cluster.quorum().problem()));
        troubles.addAll(QuorumHealth.of(cluster).troubles());
        missingVoters().ifPresent(troubles::add);
        troubles.addAll(parts.network().channel().problems());
        parts.partitions().fullDisks().describe().ifPresent(troubles::add);
        for (LogDirectory.State each : parts.logs().states()) {
            List<String> found = new ArrayList<>(each.trouble().stream().toList());
            if (each.offline() > 0) {
                found.add(each.offline() + " of its " + each.logs() + " logs are offline");
            }
            if (!found.isEmpty()) {
                troubles.add("data directory " + each.path() + ": " + String.join("; ", found));
            }
        }
        return troubles;
    }

    @Override
    public ClusterStatus cluster() {
        List<String> reasons = missing();
        return reasons.isEmpty()
                ? ClusterStatus.of(
                        config.nodeId(),
                        parts.cluster().image(),
                        parts.cluster().quorum(),
                        troubles())
                : ClusterStatus.notReady(config.nodeId(), String.join("; ", reasons));
    }

    @Override
    public Map<String, MirrorSpec> mirrors() {
        return notReadyReason == null ? parts.cluster().image().mirrors() : Map.of();
    }

    @Override
    public CompletionStage<MirrorDescription> describe(String mirror) {
        return parts.services().mirrors().describe(mirror);
    }

    @Override
    public CompletionStage<TotalLag> lag(String mirror) {
        return parts.services().mirrors().lag(mirror);
    }

    @Override
    public CompletionStage<List<MirrorFinding>> certificates() {
        return notReadyReason == null
                ? parts.services().nodes().certificates()
                : CompletableFuture.completedFuture(List.of());
    }

    @Override
    public Optional<BackupStatus> backup() {
        return notReadyReason == null && config.cluster().broker()
                ? parts.services().backup().status()
                : Optional.empty();
    }

    @Override
    public CompletionStage<List<NodeScrub>> scrubs() {
        return notReadyReason == null
                ? parts.services().scrubs().describeAll()
                : CompletableFuture.completedFuture(List.of());
    }
}
