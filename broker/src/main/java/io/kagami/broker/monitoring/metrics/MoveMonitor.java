package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.config.BrokerConfig.HostPort;
import io.kagami.mirror.move.MoveProcess.Reading;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Transports;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.platform.Platform;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The metrics and health of {@code kagami move --follow}. They are not those of its node, whose alerts would take a finished topic for a paused mirror, and
 * name commands that cannot reach it.
 */
public final class MoveMonitor implements AutoCloseable {
    /** A later reading means that a cluster does not respond. */
    private static final long STALE_MS = 120_000;

    private final Supplier<Optional<Reading>> reading;
    private final long startedAtNanos = Platform.nanoTime();
    private final EventLoopGroup io = Transports.newGroup(1, "move-metrics");
    private final Scrape scrape = new Scrape(new PrometheusMeterRegistry(PrometheusConfig.DEFAULT));
    private final ScrapeServer server;

    public MoveMonitor(Supplier<Optional<Reading>> reading) {
        this.reading = reading;
        scrape.add(this::collect);
        this.server = new ScrapeServer(
                scrape::text,
                this::missing,
                this::behind,
                this::troubles,
                (listener, host) -> CompletableFuture.completedFuture(HttpReply.text(
                        HttpResponseStatus.NOT_FOUND, "A move has no page. Run kagami move --dir DIR --status.\n")));
    }

    /** Returns the address that is bound. */
    public InetSocketAddress start(HostPort address) throws IOException {
        return server.start(io, address.host(), address.port());
    }

    private void collect(Samples samples) {
        Optional<Reading> last = reading.get();
        long ageMs =
                last.map(Reading::ageMs).orElse(TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime() - startedAtNanos));
        samples.add("kagami_move_reading_age_seconds", ageMs / 1000.0);
        last.ifPresent(found -> collect(found, ageMs, samples));
    }

    private static void collect(Reading last, long ageMs, Samples samples) {
        MoveStatus status = last.status();
        for (MoveStatus.Stage stage : MoveStatus.Stage.values()) {
            long count = status.topics().stream()
                    .filter(topic -> topic.stage() == stage)
                    .count();
            samples.add("kagami_move_topics", (double) count, "stage", stage.name());
        }
        for (MoveStatus.Cluster cluster : MoveStatus.Cluster.values()) {
            long count = status.groups().stream()
                    .filter(group -> group.cluster() == cluster)
                    .count();
            samples.add("kagami_move_groups", (double) count, "cluster", cluster.name());
        }
        Set<String> copiedBack = status.topics().stream()
                .filter(topic -> topic.stage() == MoveStatus.Stage.TWO_WAY)
                .map(MoveStatus.Topic::topic)
                .collect(Collectors.toSet());
        // Those that read the copy, and not the topic that the producers write.
        Map<String, Long> readers = status.groups().stream()
                .flatMap(group -> group.topics().stream()
                        .filter(topic -> group.cluster()
                                != (copiedBack.contains(topic)
                                        ? MoveStatus.Cluster.TARGET
                                        : MoveStatus.Cluster.SOURCE)))
                .collect(Collectors.groupingBy(topic -> topic, Collectors.counting()));
        for (MoveStatus.Topic topic : copying(status)) {
            samples.add("kagami_move_lag", topic.lag() < 0 ? Double.NaN : (double) topic.lag(), "topic", topic.topic());
            // Nothing proves that the copy has advanced since the reading.
            samples.add("kagami_move_lag_seconds", (topic.lagMs() + ageMs) / 1000.0, "topic", topic.topic());
            samples.add(
                    "kagami_move_readers", (double) readers.getOrDefault(topic.topic(), 0L), "topic", topic.topic());
        }
        last.problems().stream()
                .collect(Collectors.groupingBy(Finding::code, Collectors.counting()))
                .forEach((code, count) -> samples.add("kagami_move_problems", (double) count, "code", code));
    }

    private static List<MoveStatus.Topic> copying(MoveStatus status) {
        return status.topics().stream()
                .filter(topic -> topic.stage().isCopied())
                .toList();
    }

    private List<String> missing() {
        return reading.get().filter(last -> last.ageMs() < STALE_MS).isPresent()
                ? List.of()
                : List.of("the move has no current reading of both clusters");
    }

    private List<String> behind() {
        List<String> lagging = reading.get().map(Reading::behind).orElse(List.of());
        return lagging.isEmpty()
                ? lagging
                : List.of("the target lags in " + Printable.list(lagging, Printable::of, 10));
    }

    private List<String> troubles() {
        return reading.get().stream()
                .flatMap(last -> last.problems().stream())
                .map(problem -> "the move has the problem " + problem.code())
                .distinct()
                .toList();
    }

    @Override
    public void close() {
        server.close();
        scrape.close();
        io.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
}
