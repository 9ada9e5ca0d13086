package io.kagami.it.bench;

import io.kagami.it.support.S3Server;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.KafkaStorageException;

/**
 * The latency of a paced producer while the bucket hangs. Phases with 100 readers of offloaded records alternate with phases without.
 * A phase measures the p99 from sending a record until it is readable, and the medians of both kinds are compared.
 */
record BucketHungRow() implements Row {
    static final String NAME = "bucket-hung";
    static final String RATIO = "p99 against no readers";
    private static final int READERS = 100;
    private static final int PHASES = 3;
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        Options options = lab.options();
        int mebibytes = options.brokerMiB() / 2;
        double[] alone = new double[PHASES];
        double[] beside = new double[PHASES];
        try (S3Server s3 = S3Server.seaweedFs(NAME);
                SlowEndpoint slow = new SlowEndpoint(s3.newBucket("kagami").get("bucket.endpoint"))) {
            Map<String, String> settings = History.settings(s3.settings("kagami"));
            settings.put("bucket.endpoint", slow.endpoint());
            try (KagamiServer server =
                    KagamiServer.start(system, lab.dir("kagami"), options, NAME + "-" + run, settings)) {
                History history = History.offloaded(server.port(), mebibytes, options);
                slow.delayBy(Duration.ofHours(1));
                Machine.settle();
                p99(server, "warm-up", history, READERS, options);
                for (int phase = 0; phase < PHASES; phase++) {
                    alone[phase] = p99(server, "alone-" + phase, history, 0, options);
                    beside[phase] = p99(server, "beside-" + phase, history, READERS, options);
                }
            }
        }
        double without = Spread.of(alone).median();
        double with = Spread.of(beside).median();
        return new TreeMap<>(
                Map.of("p99 without readers ms", without, "p99 with readers ms", with, RATIO, with / without));
    }

    private static double p99(KagamiServer server, String topic, History history, int readers, Options options)
            throws Exception {
        Payloads.create(server.bootstrap(), new NewTopic(topic, Pair.PARTITIONS, (short) 1));
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Void>> waiting = IntStream.range(0, readers)
                    .mapToObj(reader -> threads.submit(() ->
                            fetchInVain(server.port(), history.endOffset() * (reader + 1) / (readers + 1), threads)))
                    .toList();
            int seconds = options.pacedSeconds();
            PacedLoad.Load load = new PacedLoad.Load(
                    topic, Pair.PARTITIONS, Catalogue.PACED_RATE, seconds / 2, seconds, options.recordBytes(), "all");
            double p99 = PacedLoad.run(server.bootstrap(), load, Map.of("broker", server.port()))
                    .get("broker since send p99 ms");
            threads.shutdown();
            for (Future<Void> reader : waiting) {
                reader.get();
            }
            return p99;
        } finally {
            threads.shutdownNow();
        }
    }

    private static Void fetchInVain(int port, long offset, ExecutorService threads) throws IOException {
        try (RawClient client = new RawClient(port)) {
            while (!threads.isShutdown()) {
                try {
                    client.fetch(
                            History.TOPIC, new long[] {offset}, History.LIMITS, (partition, buffer, at, length) -> {
                                throw new IllegalStateException(
                                        "offset " + offset + " was readable without the bucket");
                            });
                } catch (IOException e) {
                    if (!(e.getCause() instanceof KafkaStorageException)) {
                        throw e;
                    }
                    LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
                }
            }
        }
        return null;
    }
}
