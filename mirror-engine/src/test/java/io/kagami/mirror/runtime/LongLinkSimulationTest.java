package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.core.Stall;
import io.kagami.mirror.fetch.FlightBudget;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Catch-up over a simulated link with default fetch settings. All times are virtual. */
class LongLinkSimulationTest {
    private static final int BATCH_BYTES = 64_000;

    private final SimWorld world = new SimWorld(1);
    private long backlogBytes;
    private long connectionsMax;

    private void prepare(int roundTripMs, double megabytesPerSecond, double perConnection) {
        world.configs.remove("fetch.max.bytes");
        world.configs.remove("fetch.response.max.bytes");
        world.source.link = new SimLink(world.sim, roundTripMs, megabytesPerSecond, perConnection);
        world.budget = new FlightBudget(EngineOptions.DEFAULT.inFlightBytesMax());
        world.broker.journal = 0;
        world.broker.disk = 0;
    }

    /** @param spread batch sizes vary by up to this share */
    private List<SimSourceLog> createTopic(String name, int partitions, int megabytes, double spread) {
        List<SimSourceLog> logs = world.source.create(name, partitions).partitions;
        logs.forEach(log -> log.leader = 1);
        for (int batch = 0; batch < megabytes * 1_000_000 / BATCH_BYTES; batch++) {
            int bytes = (int) (BATCH_BYTES * (1 + spread * (2 * world.sim.random.nextDouble() - 1)));
            logs.get(batch % partitions).appendLarge(bytes);
            backlogBytes += bytes;
        }
        return logs;
    }

    private void start(EngineOptions options) {
        world.startMirror();
        world.executor.post(() -> world.mirror.configure(options));
        assertThat(world.sim.runUntil(() -> world.broker.appends > 0, 60_000)).isTrue();
    }

    /** Returns the rate in MB/s. */
    private double catchUp() {
        long startMs = world.sim.nowMs();
        while (world.copied() < world.source.topics.get("t0").partitions.size()) {
            world.run(20);
            connectionsMax = Math.max(connectionsMax, world.client.openConnections());
            assertThat(world.budget.used()).isLessThan(EngineOptions.DEFAULT.inFlightBytesMax());
            assertThat(world.sim.nowMs() - startMs).isLessThan(300_000);
        }
        world.assertEqual();
        return backlogBytes / 1000.0 / (world.sim.nowMs() - startMs);
    }

    @ParameterizedTest
    @CsvSource({
        "200, 10, 1, 0",
        "200, 10, 1, 0.5",
        "200, 10, 6, 0.5",
        "200, 10, 200, 0.5",
        "80, 60, 1, 0",
        "80, 60, 1, 0.5",
        "80, 60, 6, 0.5",
        "20, 120, 1, 0.5"
    })
    void aBacklogFillsTheLinkAndAnIdleMirrorKeepsOneConnection(
            int roundTripMs, int rate, int partitions, double spread) {
        prepare(roundTripMs, rate, rate);
        createTopic("t0", partitions, Math.min(300, 20 * rate), spread);
        start(EngineOptions.DEFAULT);
        assertThat(catchUp() / rate).as("share of the link").isGreaterThan(0.85);
        assertThat((double) world.source.link.bytes() / backlogBytes)
                .as("bytes on the link per byte stored")
                .isLessThan(1.05);
        world.run(15_000);
        assertThat(world.client.openConnections()).isOne();
        assertThat(world.client.open).as("unreleased responses").isEmpty();
    }

    @Test
    void connectionsAreAddedWhileEachIsLimitedByLoss() {
        prepare(100, 100, 0.7);
        createTopic("t0", 1, 300, 0.5);
        start(EngineOptions.DEFAULT);
        assertThat(catchUp()).isGreaterThan(8 * 0.7);
    }

    @Test
    void aConfiguredNumberOfFetchersIsALimit() {
        prepare(80, 20, 20);
        createTopic("t0", 1, 200, 0);
        world.configs.put("groups.include", "");
        start(oneFetcher());
        assertThat(catchUp()).isGreaterThan(17);
        assertThat(connectionsMax).isOne();
    }

    private static EngineOptions oneFetcher() {
        EngineOptions usual = EngineOptions.DEFAULT;
        return new EngineOptions(
                usual.refreshIntervalMs(),
                1,
                usual.retry(),
                usual.inFlightBytesMax(),
                usual.frameBytesMax(),
                usual.bytesPerSecond(),
                usual.sourceHosts(),
                false);
    }
    // F3
    @Test
    void aNumberOfFetchersThatIsSetDuringACatchUpClosesTheOtherConnections() {
        prepare(80, 10, 10);
        createTopic("t0", 1, 100, 0);
        world.configs.put("groups.include", "");
        start(EngineOptions.DEFAULT);
        world.run(2_000);
        assertThat(world.client.openConnections()).isGreaterThan(2);
        world.executor.post(() -> world.mirror.configure(oneFetcher()));
        world.run(3_000);
        catchUp();
        assertThat(connectionsMax).isOne();
    }
    // F2
    @ParameterizedTest
    @CsvSource({
        "mirror, 0, 200000, 200000",
        "mirror, 0, 2000000, 200000",
        "mirror, 8000000, 200000, 16000",
        "broker, 0, 200000, 200000",
        "mirror, 0, 200000, 2000000"
    })
    void aThrottleThatIsLoweredDuringACatchUpSlowsOnlyTheBacklog(String scope, long before, long rate, int batchBytes) {
        prepare(80, 10, 10);
        world.configs.put("throttle.rate", before == 0 ? "" : Long.toString(before));
        SimSourceLog backlog = createTopic("t0", 1, 0, 0).get(0);
        for (int batch = 0; batch < 200_000_000 / batchBytes; batch++) {
            backlog.appendLarge(batchBytes);
        }
        SimSourceLog small = createTopic("t1", 1, 0, 0).get(0);
        start(EngineOptions.DEFAULT);
        world.run(4_000);
        if (scope.equals("broker")) {
            world.budget.rate(rate);
        } else {
            world.configs.put("throttle.rate", Long.toString(rate));
        }
        MirrorConfig config = MirrorConfig.parse(world.configs);
        world.executor.post(() -> world.mirror.configure(config, () -> world.client));
        world.run(200);
        long bytesBefore = world.source.link.bytes();
        assertThat(longestLagMs(small, 40_000)).isLessThan(1_500);
        assertThat((world.source.link.bytes() - bytesBefore) / 40.0 / rate)
                .as("share of the throttle")
                .isBetween(0.75, 1.1 + batchBytes / 40.0 / rate);
    }

    @Test
    void aBacklogOfBatchesAboveTheThrottleDoesNotDelayACaughtUpPartition() {
        prepare(80, 10, 10);
        world.configs.put("throttle.rate", "200000");
        SimSourceLog backlog = createTopic("t0", 1, 0, 0).get(0);
        for (int batch = 0; batch < 10; batch++) {
            backlog.appendLarge(3_000_000);
        }
        SimSourceLog small = createTopic("t1", 1, 0, 0).get(0);
        start(EngineOptions.DEFAULT);
        assertThat(longestLagMs(small, 50_000)).isLessThan(3_000);
        assertThat(world.source.link.bytes()).isBetween(9_000_000L, 13_000_000L);
    }

    /** Produces one record at a time to t1, and returns the longest time until one was mirrored. */
    private long longestLagMs(SimSourceLog log, long durationMs) {
        long endMs = world.sim.nowMs() + durationMs;
        long longestMs = 0;
        while (world.sim.nowMs() < endMs) {
            long producedAtMs = world.sim.nowMs();
            log.appendLarge(10);
            while (world.status("t1").fetch().mirroredEnd() < log.end) {
                world.run(50);
            }
            longestMs = Math.max(longestMs, world.sim.nowMs() - producedAtMs);
            assertThat(world.status("t1").fetch().lag()).as("reported lag").isNotNegative();
        }
        return longestMs;
    }
    // F1
    @ParameterizedTest
    @CsvSource({"2, 10, 0.7", "10, 10, 0.7", "10, 60, 0.5"})
    void smallBatchesAfterLargeOnesDoNotSlowTheCatchUp(int cycles, int rate, double shareMin) {
        prepare(80, rate, rate);
        SimSourceLog log = createTopic("t0", 1, 0, 0).get(0);
        for (int cycle = 0; cycle < cycles; cycle++) {
            appendBatches(log, 10, 6000, 20);
            appendBatches(log, 8, 1, 600_000);
            appendBatches(log, 1000, 1, 100);
            appendBatches(log, 1, 1, 3_000_000);
            appendBatches(log, 25, 200, 1000);
        }
        // A response that ends inside a 3 MB batch wastes that part.
        assertCatchUp(log, EngineOptions.DEFAULT, shareMin * rate, 1.2);
    }

    private static void appendBatches(SimSourceLog log, int batches, int records, int recordBytes) {
        for (int batch = 0; batch < batches; batch++) {
            log.appendBatch(records, recordBytes);
        }
    }

    /** @param linkBytesMax per stored byte */
    private void assertCatchUp(SimSourceLog log, EngineOptions options, double rateMin, double linkBytesMax) {
        backlogBytes = log.history.values().stream()
                .mapToLong(batch -> batch.bytes().length)
                .sum();
        start(options);
        assertThat(catchUp()).as("MB/s").isGreaterThan(rateMin);
        assertThat((double) world.source.link.bytes() / backlogBytes)
                .as("bytes on the link per byte stored")
                .isLessThan(linkBytesMax);
    }
    // F4
    /** @param oddEvery one in this many batches has fewer records, which shifts the offsets of the later ones */
    @ParameterizedTest
    @CsvSource({"1, 1.5", "50, 1.8", "1000, 2"})
    void batchesAboveTheFetchSizeAreNotFetchedTwice(int oddEvery, double rateMin) {
        prepare(80, 10, 10);
        world.configs.put("fetch.max.bytes", "65536");
        SimSourceLog log = createTopic("t0", 1, 0, 0).get(0);
        for (int batch = 0; batch < 600; batch++) {
            log.appendBatch(batch % oddEvery == 0 ? 150 + world.sim.random.nextInt(40) : 197, 1000);
        }
        assertCatchUp(log, oneFetcher(), rateMin, 1.05);
    }

    /** @param removedEvery one in this many runs of 18 batches is removed entirely; the others keep about two thirds of their records */
    @ParameterizedTest
    @CsvSource({"300, 3, 10, 0.8", "2000, 3, 10, 0.8", "2000, 3, 60, 0.5", "2000, 1000, 60, 0.8"})
    void aCompactedTopicIsNotFetchedTwice(int batches, int removedEvery, int rate, double shareMin) {
        prepare(80, rate, rate);
        world.source.configs.put("t0", Map.of("cleanup.policy", "compact"));
        SimSourceLog log = createTopic("t0", 1, 0, 0).get(0);
        for (int batch = 0; batch < batches; batch++) {
            boolean removed = batch / 18 % removedEvery == removedEvery - 1;
            log.appendCompacted(390, removed ? 0 : 240 + world.sim.random.nextInt(40), 500);
        }
        appendBatches(log, 10, 390, 500);
        assertCatchUp(log, EngineOptions.DEFAULT, shareMin * rate, 1.05);
    }
    // FE

    @ParameterizedTest
    @CsvSource({"200, 5, ''", "200, 100, 1000000", "0, 1000, 1000000"})
    void aCaughtUpPartitionDoesNotWaitBehindABacklog(int roundTripMs, int rate, String throttle) {
        prepare(roundTripMs, rate, rate);
        world.configs.put("throttle.rate", throttle);
        createTopic("t0", 40, 200, 0.5);
        SimSourceLog small = createTopic("t1", 1, 0, 0).get(0);
        start(EngineOptions.DEFAULT);
        world.run(3_000);
        for (int record = 0; record < 20; record++) {
            small.appendLarge(10);
            world.run(1_500);
            assertThat(world.status("t1").fetch().mirroredEnd()).isEqualTo(small.end);
        }
        assertThat(world.source.link.bytes())
                .as("the backlog is still being copied")
                .isBetween(28_000_000L, throttle.isEmpty() ? backlogBytes : 37_000_000L);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 100", "80, 0", "80, 100"})
    void aHungLogDirectoryDoesNotHoldUpTheOtherPartitionsOfItsConnection(int roundTripMs, int backlogMegabytes) {
        prepare(roundTripMs, 20, 20);
        List<SimSourceLog> hung = createTopic("t0", 3, backlogMegabytes, 0.5);
        SimSourceLog healthy = createTopic("t1", 1, 1 + backlogMegabytes, 0.5).get(0);
        start(EngineOptions.DEFAULT);
        world.run(2_000);
        world.broker.hang("t0", 60_000);
        for (int second = 0; second < 50; second++) {
            hung.forEach(log -> log.appendLarge(10));
            healthy.appendLarge(10);
            world.run(1_000);
            if (second >= 3 + backlogMegabytes / 15) {
                assertThat(world.status("t1").fetch().mirroredEnd())
                        .as("after %d s", second)
                        .isBetween(healthy.end - 1, healthy.end);
            }
        }
        assertThat(world.status("t0").stall()).contains(Stall.LOG_BLOCKED);
        world.run(30_000);
        world.assertEqual();
        assertThat(world.client.open).as("unreleased responses").isEmpty();
    }

    @Test
    void aRestartedMirrorWaitsForTheAppendsOfItsPredecessor() {
        prepare(0, 20, 20);
        SimSourceLog log = createTopic("t0", 1, 0, 0).get(0);
        world.startMirror();
        world.run(5_000);
        world.broker.hang("t0", 10_000);
        log.appendLarge(10);
        world.run(2_000);
        world.beginAnew();
        log.appendLarge(10);
        log.trim(log.end);
        log.appendLarge(10);
        // The auditor fails the run if the blocked append is truncated without a ledger entry.
        world.run(60_000);
        world.assertEqual();
    }
}
