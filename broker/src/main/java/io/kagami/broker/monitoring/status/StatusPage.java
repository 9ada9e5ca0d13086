package io.kagami.broker.monitoring.status;

import io.kagami.broker.bucket.round.BackupStatus;
import io.kagami.broker.config.StatusPageAccess;
import io.kagami.broker.monitoring.metrics.HttpReply;
import io.kagami.broker.monitoring.metrics.ScrapeLoop;
import io.kagami.broker.monitoring.metrics.ScrapeServer;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.status.TotalLag;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.status.Lag;
import io.kagami.protocol.status.NodeScrub;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the page. All viewers share one rendering, and the lag is sampled once a minute while there are none. Thread-safe. */
public final class StatusPage implements ScrapeServer.Page, AutoCloseable {
    static final long SAMPLE_INTERVAL_MS = 60_000;
    static final long CACHE_MS = 2_000;

    private static final Logger LOG = LoggerFactory.getLogger(StatusPage.class);
    private static final long DESCRIBE_WAIT_MS = 3_000;
    private static final String CONTROLLER_ONLY =
            "This node is only a controller and runs no mirrors. Open the status page of a broker.";

    /** What the page shows. No method blocks. */
    public interface Source {
        ClusterStatus cluster();

        /** By name; empty while the node is not ready. */
        Map<String, MirrorSpec> mirrors();

        /** As {@code kagami mirrors describe}, with partitions. */
        CompletionStage<MirrorDescription> describe(String mirror);

        CompletionStage<TotalLag> lag(String mirror);

        /** Empty while the node is not ready. It completes before the page stops waiting for the mirrors. */
        CompletionStage<List<NodeScrub>> scrubs();

        /** The findings about the certificates of all nodes; empty while the node is not ready. */
        CompletionStage<List<MirrorFinding>> certificates();

        /** Empty without a bucket, and while the node is not ready. */
        Optional<BackupStatus> backup();
    }

    private final StatusPageAccess access;
    private final Source source;
    private final InstantSource clock;
    private final LongSupplier elapsedMs;
    private final ScrapeLoop loop = new ScrapeLoop("status-page");

    /** Used on the loop only. */
    private final Map<String, MirrorPoll> polls = new HashMap<>();

    private CompletableFuture<HttpReply> page;
    private volatile long renderedAtMs;
    private Future<?> sampling;

    /** @param elapsedMs a monotonic clock */
    public StatusPage(StatusPageAccess access, Source source, InstantSource clock, LongSupplier elapsedMs) {
        this.access = access;
        this.source = source;
        this.clock = clock;
        this.elapsedMs = elapsedMs;
    }

    /** Starts the lag history, unless the page is off on this listener. The timer only hands the work to the page's thread. */
    public synchronized void startSampling(ScheduledExecutorService timer, InetAddress listener) {
        if (access == StatusPageAccess.ENABLED
                || (access == StatusPageAccess.LOOPBACK && listener.isLoopbackAddress())) {
            sampling = timer.scheduleWithFixedDelay(
                    this::sample, SAMPLE_INTERVAL_MS, SAMPLE_INTERVAL_MS, TimeUnit.MILLISECONDS);
        }
    }

    CompletionStage<?> sample() {
        if (source.mirrors().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return loop.submit(this::sampleAll).thenCompose(all -> all).exceptionally(failure -> {
            LOG.warn("The lag history of the status page misses a sample", failure);
            return null;
        });
    }

    @Override
    public CompletionStage<HttpReply> get(InetAddress listener, String host) {
        return PageGate.refusal(access, listener, host)
                .map(CompletableFuture::completedFuture)
                .orElseGet(this::sharedPage);
    }

    private synchronized CompletableFuture<HttpReply> sharedPage() {
        if (page == null
                || page.isCompletedExceptionally()
                || (page.isDone() && elapsedMs.getAsLong() - renderedAtMs >= CACHE_MS)) {
            page = pollAndRender();
        }
        return page;
    }

    /** Renders on the loop when every mirror is described, or after a timeout. */
    private CompletableFuture<HttpReply> pollAndRender() {
        CompletionStage<List<MirrorFinding>> requested = source.certificates();
        return loop.submit(this::requestAll)
                .thenCompose(all -> all.completeOnTimeout(null, DESCRIBE_WAIT_MS, TimeUnit.MILLISECONDS))
                .thenCompose(described -> requested)
                .thenCombineAsync(
                        source.scrubs(),
                        (certificates, scrubs) -> {
                            polls.values().forEach(MirrorPoll::collect);
                            return render(scrubs, certificates);
                        },
                        loop);
    }

    private static Lag records(TotalLag total) {
        return new Lag(total.records(), total.measured() + total.unknown(), total.unknown());
    }

    private void followMirrors() {
        Map<String, MirrorSpec> mirrors = source.mirrors();
        polls.keySet().retainAll(mirrors.keySet());
        for (String name : mirrors.keySet()) {
            polls.computeIfAbsent(name, key -> new MirrorPoll(name, () -> source.describe(name), elapsedMs));
        }
    }

    private CompletableFuture<Void> sampleAll() {
        followMirrors();
        return CompletableFuture.allOf(polls.entrySet().stream()
                .map(poll -> source.lag(poll.getKey())
                        .handle((total, failure) -> failure == null ? records(total) : Lag.UNKNOWN)
                        .thenAcceptAsync(poll.getValue()::addSample, loop)
                        .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> requestAll() {
        followMirrors();
        return CompletableFuture.allOf(
                polls.values().stream().map(MirrorPoll::request).toArray(CompletableFuture<?>[]::new));
    }

    private HttpReply render(List<NodeScrub> scrubs, List<MirrorFinding> certificates) {
        ClusterStatus cluster = source.cluster();
        List<StatusHtml.Mirror> mirrors = new ArrayList<>();
        source.mirrors().forEach((name, spec) -> {
            String servers = spec.configs().getOrDefault("bootstrap.servers", "");
            MirrorPoll poll = polls.get(name);
            if (poll == null || cluster.controllerOnly()) {
                String reason = cluster.controllerOnly() ? CONTROLLER_ONLY : "The mirror has not been described yet.";
                mirrors.add(new StatusHtml.Mirror(MirrorStatus.unknown(name, servers, reason), List.of()));
            } else {
                mirrors.add(new StatusHtml.Mirror(poll.status(servers), poll.history()));
            }
        });
        mirrors.sort(Comparator.comparing(
                        (StatusHtml.Mirror mirror) -> mirror.status().verdict().severity())
                .thenComparing(mirror -> mirror.status().name()));
        HttpReply reply = StatusHtml.render(
                cluster, mirrors, scrubs, certificates, source.backup(), clock.instant(), elapsedMs.getAsLong());
        renderedAtMs = elapsedMs.getAsLong();
        return reply;
    }

    @Override
    public synchronized void close() {
        if (sampling != null) {
            sampling.cancel(false);
        }
        loop.close();
    }
}
