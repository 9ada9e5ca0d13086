package io.kagami.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.FullTier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The benchmark works: a tiny catch-up of all three systems, and a source that is only a script. No speed is asserted. */
@FullTier
class BenchIT {
    @TempDir
    Path dir;

    @Test
    void everySystemCatchesUpAndIsMeasured() throws Exception {
        Options options = options("--rows", "catchup-none-6", "--size", "8", "--warm-up", "1", "--runs", "1");
        assertThat(Bench.run(options, Catalogue.choose(options))).isEmpty();
        Results results = Results.open(dir.resolve("results.jsonl"));
        for (String system : List.of(Systems.KAGAMI, Systems.MM2, Systems.FOLLOWER)) {
            for (String figure : List.of("MB/s", "records/s", "peak RSS MiB", "copied share")) {
                assertThat(results.spread("catchup-none-6", system, figure)
                                .orElseThrow()
                                .median())
                        .as("%s of %s", figure, system)
                        .isPositive();
            }
        }
        assertThat(results.spread("catchup-none-6", Systems.WRITE, "log MB/s")).isPresent();
        assertThat(Files.readString(dir.resolve("results.json"))).contains("\"machine\"", "catchup-none-6", "\"mm2\"");
    }

    @Test
    void threeNodesAndTheirLimitsAreMeasured() throws Exception {
        Options options = options(
                "--rows cluster-warm,cluster-catchup --systems kagami,write,sendfile --size 8 --warm-up 0 --turn 1 --runs 1"
                        .split(" ", -1));
        assertThat(Bench.run(options, Catalogue.choose(options))).isEmpty();

        Results results = Results.open(dir.resolve("results.jsonl"));
        assertThat(WarmClusterRow.ALL)
                .allSatisfy(row -> assertThat(results.spread(row.name(), Systems.KAGAMI, WarmClusterRow.CPU)
                                .orElseThrow()
                                .median())
                        .isPositive());
        assertThat(options.systems())
                .allSatisfy(system -> assertThat(results.spread(ClusterCatchUpRow.NAME, system, "log MB/s")
                                .orElseThrow()
                                .median())
                        .isPositive());
    }

    @Test
    void everyPushRowIsMeasured() throws Exception {
        Options options = options("--rows", "push", "--size", "32", "--link", "2", "--warm-up", "0", "--runs", "1");
        assertThat(Bench.run(options, Catalogue.choose(options))).isEmpty();

        Results results = Results.open(dir.resolve("results.jsonl"));
        for (PushRow row : PushRow.ALL) {
            assertThat(row.systems())
                    .allSatisfy(system -> assertThat(results.spread(row.name(), system, "MB/s")
                                    .orElseThrow()
                                    .median())
                            .isPositive());
        }
        assertThat(results.spread(PushRow.DISTANT.name(), Systems.KAGAMI, LinkRow.SHARE))
                .isPresent();
    }

    @Test
    void forwardingAndItsDrainAreMeasured() throws Exception {
        Options options = options("--rows", ForwardRow.NAME, "--broker-size", "16", "--paced", "1", "--runs", "1");
        assertThat(Bench.run(options, Catalogue.choose(options))).isEmpty();

        Results results = Results.open(dir.resolve("results.jsonl"));
        assertThat(List.of(ForwardRow.RATIO, ForwardRow.GAP, Trio.NODE_RSS))
                .allSatisfy(figure -> assertThat(results.spread(ForwardRow.NAME, Systems.KAGAMI, figure)
                                .orElseThrow()
                                .median())
                        .isPositive());
    }

    @Test
    void allReconnectingClientsLogIn() throws Exception {
        Options options = options("--rows", "login", "--connections", "50", "--runs", "1");
        assertThat(Bench.run(options, Catalogue.choose(options))).isEmpty();

        Results results = Results.open(dir.resolve("results.jsonl"));
        assertThat(List.of(Systems.KAGAMI, Systems.KAFKA))
                .allSatisfy(system -> assertThat(results.spread(ReconnectRow.NAME, system, ReconnectRow.WARM))
                        .isPresent());
        assertThat(results.spread(SlowProviderRow.NAME, Systems.KAGAMI, SlowProviderRow.LOGGED_IN)
                        .orElseThrow()
                        .median())
                .isEqualTo(SlowProviderRow.CLIENTS);
    }

    @Test
    void theLagBesideCommandsIsMeasured() throws Exception {
        Options options = options(
                "--rows", CommandsLagRow.NAME, "--topics", "20", "--turn", "1", "--warm-up", "0", "--runs", "1");
        assertThat(Bench.run(options, Catalogue.choose(options))).isEmpty();

        Results results = Results.open(dir.resolve("results.jsonl"));
        assertThat(List.of(CommandsLagRow.RATIO, "longest check s", "longest verify s", "longest scrape s"))
                .allSatisfy(figure -> assertThat(results.spread(CommandsLagRow.NAME, Systems.KAGAMI, figure))
                        .isPresent());
        assertThat(results.spread(CommandsLagRow.NAME, Systems.KAGAMI, CommandsLagRow.FAILED))
                .contains(Spread.of(0));
    }

    @Test
    void aScriptedSourceIsMirroredAsARealOne() throws Exception {
        Options options = options("--record-size", "100");
        try (FakeSource source = FakeSource.start(100)) {
            for (int topic = 0; topic < 20; topic++) {
                source.create("scripted-" + topic, 2);
                source.append("scripted-" + topic, 0);
                source.append("scripted-" + topic, 1);
            }
            try (KagamiServer kagami = KagamiServer.start(dir.resolve("kagami"), options, "scripted");
                    RawClient client = new RawClient(kagami.port())) {
                kagami.mirror(source.bootstrap(), "scripted-.*");
                awaitRecords(client, "scripted-19", 2);
                // a long poll is answered when something comes
                source.append("scripted-7", 1);
                awaitRecords(client, "scripted-7", 3);
                ByteBuffer there = source.read(source.find("scripted-7", null), 1, 0, 1 << 20);
                ByteBuffer here = ByteBuffer.allocate(there.remaining());
                client.fetch(
                        "scripted-7",
                        new long[2],
                        new RawClient.FetchLimits(500, 1 << 20, 1 << 20),
                        (partition, buffer, at, length) -> {
                            if (partition == 1) {
                                here.put(buffer.duplicate().limit(at + length).position(at));
                            }
                        });
                assertThat(here.flip()).isEqualTo(there);
            }
        }
    }

    private Options options(String... args) {
        return Options.parse(List.of(args), dir);
    }

    private static void awaitRecords(RawClient client, String topic, long records) {
        Wait.until(records + " records in " + topic, Duration.ofSeconds(30), Duration.ofMillis(20), () -> {
            try {
                return client.count(topic, 2) == records;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }
}
