package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.config.EngineOptions;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.SourceLog.Batch;
import java.nio.file.Files;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Catch-up over a link with a limited bandwidth. Rates and sizes are written at full scale, and divided by {@link #scale}, as are the mirror's limits.
 * {@code -Dlink.scale=1} runs them as written, with the default limits, and needs more than 2 GB of heap.
 */
@Tag("full")
class LongLinkTest {

    private static final int BATCH_BYTES = 64_000;

    private static final String FETCHERS = "mirror.num.replica.fetchers";

    private final Map<String, String> settings =
            new TreeMap<>(Map.of(FETCHERS, "", "mirror.metadata.refresh.interval.ms", ""));
    private int scale = Integer.getInteger("link.scale", 20);
    private int seeds = 1;
    private MirrorWorld world;
    private int connectionsMax;

    private String scaled(long bytes) {
        return Long.toString(bytes / scale);
    }

    private void simulate(int roundTripMs, double megabytesPerSecond, Runnable scenario) {
        simulate(roundTripMs, megabytesPerSecond, megabytesPerSecond, scenario);
    }

    private void simulate(int roundTripMs, double total, double perConnection, Runnable scenario) {
        settings.put("mirror.fetch.in.flight.max.bytes", scaled(EngineOptions.DEFAULT.inFlightBytesMax()));
        MirrorWorld.simulate(seeds, 1, settings, started -> {
            world = started;
            connectionsMax = 0;
            world.configs.remove("fetch.max.bytes");
            world.configs.put("fetch.response.max.bytes", scaled(10 << 20));
            world.source.longLink(roundTripMs, total / scale, perConnection / scale);
            scenario.run();
        });
    }

    /** @param spread batch sizes vary by up to this share */
    private List<SourceLog> create(String name, int partitions, int megabytes, double spread) {
        List<SourceLog> logs = world.source.create(name, partitions).partitions;
        logs.forEach(log -> log.leader = 1);
        for (int batch = 0; batch < megabytes * 1_000_000 / BATCH_BYTES; batch++) {
            double bytes = BATCH_BYTES * (1 + spread * (2 * world.random.nextDouble() - 1));
            logs.get(batch % partitions).appendLarge((int) bytes / scale);
        }
        return logs;
    }

    private SourceLog create(String name) {
        return create(name, 1, 0, 0).get(0);
    }

    private void append(SourceLog log, int batches, int records, int recordBytes) {
        for (int batch = 0; batch < batches; batch++) {
            if (records > 1) {
                log.appendBatch(records / scale, recordBytes);
            } else {
                log.appendLarge(recordBytes / scale);
            }
        }
    }

    private long end(String topic, int partition) {
        ReplicaLog log = world.log(topic, partition);
        return log == null ? 0 : log.end();
    }

    private IntStream partitions() {
        return IntStream.range(0, world.source.logs("t0").size());
    }

    private void start() {
        world.startMirror();
        world.await("the first append", () -> partitions().anyMatch(partition -> end("t0", partition) > 0));
    }

    private long backlogBytes() {
        return world.source.logs("t0").stream()
                        .flatMap(log -> log.history.values().stream())
                        .map(Batch::bytes)
                        .mapToLong(bytes -> bytes.length)
                        .sum()
                * scale;
    }

    private long linkBytes() {
        return world.source.link.bytes() * scale;
    }

    private long bytesInFlight() {
        return world.world.node(1).fetchBytesInFlight();
    }

    /** Returns the rate in MB/s. */
    private double catchUp() {
        long startMs = world.nowMs();
        world.await("the catch-up", 300_000, () -> {
            connectionsMax = Math.max(connectionsMax, world.source.openFetchConnections());
            assertThat(bytesInFlight()).isLessThan(EngineOptions.DEFAULT.inFlightBytesMax() / scale);
            return partitions().allMatch(p -> end("t0", p) == world.source.log("t0", p).end);
        });
        world.assertEqual();
        return backlogBytes() / 1000.0 / (world.nowMs() - startMs);
    }

    /** @param linkBytesMax per stored byte */
    private double assertCatchUp(double rateMin, double linkBytesMax) {
        start();
        double rate = catchUp();
        double overhead = (double) linkBytes() / backlogBytes();
        System.out.printf(
                "%d MB at %.1f MB/s with %.2f link bytes per stored byte%n",
                backlogBytes() / 1_000_000, rate, overhead);
        assertThat(rate).as("MB/s").isGreaterThan(rateMin);
        assertThat(overhead).as("link bytes per stored byte").isLessThan(linkBytesMax);
        return rate;
    }

    /** An idle fetcher holds a part of the budget, so the topics are stopped first. */
    private void assertBudgetIsReturned() {
        ok(world.operator.stop("all"));
        world.await("the whole budget", () -> bytesInFlight() == 0);
    }

    @ParameterizedTest
    @CsvSource({
        "200, 10, 1, 0",
        "200, 10, 1, 0.5",
        "200, 10, 6, 0.5",
        "200, 10, 40, 0.5",
        "80, 60, 1, 0",
        "80, 60, 1, 0.5",
        "80, 60, 6, 0.5",
        "20, 120, 1, 0.5"
    })
    void aBacklogFillsTheLinkAndAnIdleMirrorKeepsOneConnection(
            int roundTripMs, int rate, int partitions, double spread) {
        // The rate of one seed varies by a tenth.
        seeds = 3;
        DoubleSummaryStatistics rates = new DoubleSummaryStatistics();
        simulate(roundTripMs, rate, () -> {
            create("t0", partitions, Math.min(300, 10 * rate), spread);
            rates.accept(assertCatchUp(0.75 * rate, 1.05));
            world.await("one connection", 15_000, () -> world.source.openFetchConnections() == 1);
            assertBudgetIsReturned();
        });
        assertThat(rates.getAverage()).as("mean MB/s").isGreaterThan(0.85 * rate);
    }

    @Test
    void connectionsAreAddedWhileEachIsLimitedByLoss() {
        simulate(100, 100, 0.7, () -> {
            create("t0", 1, 300, 0.5);
            start();
            assertThat(catchUp()).isGreaterThan(8 * 0.7);
        });
    }

    @Test
    void aConfiguredNumberOfFetchersIsALimit() {
        settings.put(FETCHERS, "1");
        simulate(80, 20, () -> {
            create("t0", 1, 200, 0);
            start();
            assertThat(catchUp()).isGreaterThan(17);
            assertThat(connectionsMax).isOne();
        });
    }

    @Test
    void aNumberOfFetchersThatIsSetDuringACatchUpClosesTheOtherConnections() {

        simulate(80, 10, () -> {
            create("t0", 1, 80, 0);
            start();
            world.run(2_000);
            assertThat(world.source.openFetchConnections()).isGreaterThan(1);
            world.applications.alterConfig(ConfigResource.Type.BROKER, "", FETCHERS, "1");
            world.run(3_000);
            catchUp();
            assertThat(connectionsMax).isOne();
        });
    }

    @ParameterizedTest
    @CsvSource({
        "mirror, 0, 200000, 200000",
        "mirror, 0, 2000000, 200000",
        "mirror, 8000000, 200000, 16000",
        "broker, 0, 200000, 200000",
        "mirror, 0, 200000, 2000000"
    })
    void aThrottleThatIsLoweredDuringACatchUpSlowsOnlyTheBacklog(String scope, long before, int rate, int batchBytes) {
        simulate(80, 10, () -> {
            // One response of the default size would use up the scaled throttle for half of the measurement.
            world.configs.put("fetch.max.bytes", scaled(1 << 20));
            world.configs.put("throttle.rate", before == 0 ? "" : scaled(before));
            append(create("t0"), (70_000_000 + 45 * rate) / batchBytes, 1, batchBytes);
            SourceLog small = create("t1");
            start();
            world.run(4_000);
            if (scope.equals("broker")) {
                world.applications.alterConfig(
                        ConfigResource.Type.BROKER, "", "mirror.replication.throttled.rate", scaled(rate));
            } else {
                ok(world.operator.alter("throttle.rate", scaled(rate)));
            }
            world.run(200);
            long bytesBefore = linkBytes();
            assertThat(longestLagMs(small, 40_000)).isLessThan(1_500);
            assertThat((linkBytes() - bytesBefore) / 40.0 / rate)
                    .as("share of the throttle")
                    .isBetween(0.75, 1.1 + batchBytes / 40.0 / rate);
        });
    }

    @Test
    void aBacklogOfBatchesAboveTheThrottleDoesNotDelayACaughtUpPartition() {
        simulate(80, 10, () -> {
            world.configs.put("throttle.rate", scaled(200_000));
            append(create("t0"), 10, 1, 3_000_000);
            SourceLog small = create("t1");
            start();
            assertThat(longestLagMs(small, 50_000)).isLessThan(3_000);
            assertThat(linkBytes()).isBetween(9_000_000L, 13_000_000L);
        });
    }

    /** Produces one record at a time to t1, and returns the longest time until one was mirrored. */
    private long longestLagMs(SourceLog log, long durationMs) {
        long endMs = world.nowMs() + durationMs;
        long longestMs = 0;
        while (world.nowMs() < endMs) {
            long producedAtMs = world.nowMs();
            log.appendLarge(10);
            world.await("the record", () -> end("t1", 0) == log.end);
            longestMs = Math.max(longestMs, world.nowMs() - producedAtMs);
            assertThat(world.operator.status("t1", 0).lag()).as("reported lag").isNotNegative();
        }
        return longestMs;
    }

    @ParameterizedTest
    @CsvSource({"2, 10, 0.7", "10, 10, 0.7", "10, 60, 0.5"})
    void smallBatchesAfterLargeOnesDoNotSlowTheCatchUp(int cycles, int rate, double shareMin) {
        simulate(80, rate, () -> {
            SourceLog log = create("t0");
            for (int cycle = 0; cycle < cycles; cycle++) {
                append(log, 10, 6000, 20);
                append(log, 8, 1, 600_000);
                append(log, 1000 / scale, 1, 100 * scale);
                append(log, 1, 1, 3_000_000);
                append(log, 25, 200, 1000);
            }
            // A response that ends inside a 3 MB batch wastes that part.
            assertCatchUp(shareMin * rate, 1.2);
        });
    }

    /** @param oddEvery one in this many batches has fewer records, which shifts the offsets of the later ones */
    @ParameterizedTest
    @CsvSource({"1, 1.5", "50, 1.8", "1000, 2"})
    void batchesAboveTheFetchSizeAreNotFetchedTwice(int oddEvery, double rateMin) {
        int batches = scale == 1 ? 600 : 100;
        scale = 1; // The batches must exceed the smallest request of a catch-up.
        settings.put(FETCHERS, "1");
        simulate(80, 10, () -> {
            world.configs.put("fetch.max.bytes", scaled(65_536));
            SourceLog log = create("t0");
            for (int batch = 0; batch < batches; batch++) {
                log.appendBatch(batch % oddEvery == 0 ? 150 + world.random.nextInt(40) : 197, 1000);
            }
            // The first ranges waste up to 3.5 MB before the catch-up turns sequential.
            assertCatchUp(rateMin, 1.02 + 3.5e6 / backlogBytes());
        });
    }

    /** @param removedEvery one in this many runs of 18 batches is removed entirely; the others keep about two thirds of their records */
    @ParameterizedTest
    @CsvSource({"300, 3, 10, 0.8", "2000, 3, 10, 0.8", "2000, 3, 60, 0.5", "2000, 1000, 60, 0.8"})
    void aCompactedTopicIsNotFetchedTwice(int batches, int removedEvery, int rate, double shareMin) {
        simulate(80, rate, () -> {
            world.source.configs.put("t0", Map.of("cleanup.policy", "compact"));
            SourceLog log = create("t0");
            for (int batch = 0; batch < batches; batch++) {
                boolean removed = batch / 18 % removedEvery == removedEvery - 1;
                log.appendCompacted(390 / scale, removed ? 0 : (240 + world.random.nextInt(40)) / scale, 500);
            }
            append(log, 10, 390, 500);
            // Concurrent ranges resume after 32 MiB, which a scaled backlog does not have.
            assertCatchUp((scale > 1 && rate > 10 ? 0.5 : shareMin) * rate, 1.05);
        });
    }

    @ParameterizedTest
    @CsvSource({"200, 5, false", "200, 100, true", "0, 1000, true"})
    void aCaughtUpPartitionDoesNotWaitBehindABacklog(int roundTripMs, int rate, boolean throttled) {
        scale = Math.min(scale, rate); // The smallest requests of a catch-up must not fill the link for seconds.
        simulate(roundTripMs, rate, () -> {
            world.configs.put("throttle.rate", throttled ? scaled(1_000_000) : "");
            create("t0", 20, throttled ? 50 : 100, 0.5);
            SourceLog small = create("t1");
            start();
            world.run(3_000);
            for (int record = 0; record < 8; record++) {
                small.appendLarge(10);
                world.run(1_500);
                assertThat(end("t1", 0)).isEqualTo(small.end);
            }
            assertThat(linkBytes())
                    .as("the backlog is still being copied")
                    .isBetween(12_000_000L, throttled ? 18_000_000L : backlogBytes());
        });
    }

    /** Hangs the log directory of t0-0. */
    private String hangDirectory() {
        String directory = directoryOf("t0", 0);
        world.world.node(1).data().under(directory).hang(call -> true);
        return directory;
    }

    private String directoryOf(String topic, int partition) {
        try (SimFileSystem files = world.world.node(1).machine().files()) {
            return Stream.of(settings.get("log.dirs").split(","))
                    .filter(directory -> Files.exists(files.getPath(directory, topic + "-" + partition)))
                    .findAny()
                    .orElseThrow();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 100", "80, 0", "80, 100"})
    void aHungLogDirectoryDoesNotHoldUpTheOtherPartitionsOfItsConnection(int roundTripMs, int backlogMegabytes) {
        settings.put("log.dirs", "/data/a,/data/b");
        simulate(roundTripMs, 20, () -> {
            List<SourceLog> logs = create("t0", 4, 1 + 2 * backlogMegabytes, 0.5);
            start();
            world.run(2_000);
            String hung = hangDirectory();
            List<Integer> healthy = partitions()
                    .filter(partition -> !directoryOf("t0", partition).equals(hung))
                    .boxed()
                    .toList();
            assertThat(healthy).isNotEmpty();
            for (int second = 0; second < 20; second++) {
                logs.forEach(log -> log.appendLarge(10));
                world.run(1_000);
                if (second >= 3 + backlogMegabytes / 15) {
                    assertThat(healthy).as("after %d s", second).allMatch(p -> end("t0", p) >= logs.get(p).end - 1);
                }
            }
            assertThat(world.operator.status("t0", 0).notes()).contains(StatusCode.STALL_LOG_BLOCKED.of());
            world.world.node(1).data().repair();
            world.awaitEqual();
            assertBudgetIsReturned();
        });
    }

    @Test
    void aMirrorThatReconnectsWaitsForItsBlockedAppends() {
        settings.put("log.dirs", "/data/a,/data/b");
        simulate(0, 20, () -> {
            SourceLog log = create("t0", 1, 1, 0).get(0);
            start();
            world.run(5_000);
            hangDirectory();
            log.appendLarge(10);
            world.run(2_000);
            // The auditor fails the run if the blocked append is truncated without a ledger entry.
            int connections = world.source.fetchConnections;
            ok(world.operator.alter(
                    "bootstrap.servers", world.source.bootstrapServers().split(",")[0]));
            log.appendLarge(10);
            log.trim(log.end);
            log.appendLarge(10);
            world.run(8_000);
            world.world.node(1).data().repair();
            world.awaitEqual();
            assertThat(world.source.fetchConnections).isGreaterThan(connections);
        });
    }
}
