package io.kagami.it.bench;

import io.kagami.it.support.BucketView;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;

/**
 * One node uploads a backlog to SeaweedFS, and {@code kagami bucket recover} downloads it. The {@link PlainSdk} moves the same segment files in both
 * directions. It is warm, whereas Kagami's JVMs are new.
 */
record BucketTransferRow() implements Row {
    static final String NAME = "bucket-transfer";
    static final String UPLOAD = "upload against the SDK";
    static final String RECOVERY = "recovery against the SDK";

    private static final String TOPIC = "backlog";
    private static final int PARTITIONS = 6;

    private interface Step {
        void run() throws Exception;
    }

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
        Map<String, Double> figures = new LinkedHashMap<>();
        long records = lab.options().records();
        try (S3Server s3 = S3Server.seaweedFs(NAME);
                BucketView bucket = new BucketView(s3.newBucket("kagami"));
                KagamiServer server = KagamiServer.start(lab.dir("kagami"), lab.options(), NAME + "-" + run)) {
            fill(server, lab.options());
            server.stop();
            server.writeConfig(s3.settings("kagami"));
            Rates rates = new Rates(figures, Directories.logBytes(server.data(), TOPIC, PARTITIONS));
            PlainSdk sdk = warmSdk(s3, server.data(), lab.dir("download"));

            inTurn(run, () -> rates.ofSdk("SDK upload", sdk::upload), () -> upload(server, bucket, records, rates));
            Directories.remove(server.data());
            inTurn(run, () -> download(sdk, lab.dir("download"), rates), () -> recover(server, rates));
        }
        figures.put(UPLOAD, figures.get("upload MB/s") / figures.get("SDK upload MB/s"));
        figures.put(RECOVERY, figures.get("recovery MB/s") / figures.get("SDK download MB/s"));
        return figures;
    }

    private static void fill(KagamiServer server, Options options) throws InterruptedException {
        Payloads.create(server.bootstrap(), new NewTopic(TOPIC, PARTITIONS, (short) 1));
        try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(
                server.bootstrap(), Map.of("batch.size", Lab.SOURCE_BATCH_BYTES, "linger.ms", Lab.LINGER_MS))) {
            Payloads.send(
                    producer, TOPIC, PARTITIONS, options.records(), Payloads.incompressible(options.recordBytes()));
        }
    }

    private static PlainSdk warmSdk(S3Server s3, Path data, Path downloads) throws Exception {
        List<Path> segments;
        try (Stream<Path> files = Files.walk(data)) {
            segments = files.filter(file -> data.relativize(file).toString().matches(TOPIC + "-.*[.]log"))
                    .toList();
        }
        s3.newBucket("sdk");
        s3.newBucket("warm-up");
        PlainSdk sdk = PlainSdk.of(s3.client(), "sdk", segments);
        sdk.sample("warm-up").upload();
        sdk.sample("warm-up").download(Directories.fresh(downloads));
        Directories.fresh(downloads);
        return sdk;
    }

    private static void inTurn(int run, Step sdk, Step kagami) throws Exception {
        for (Step step : run % 2 == 1 ? List.of(kagami, sdk) : List.of(sdk, kagami)) {
            Machine.settle();
            step.run();
        }
    }

    /** From when the node serves until the bucket has all bytes. Only the next round stores a point with them. */
    private static void upload(KagamiServer server, BucketView bucket, long records, Rates rates) throws IOException {
        server.spawn();
        server.awaitServing();
        double cpu = ProcessUse.cpuSeconds(server.pid());
        long began = System.nanoTime();
        Eventually.within(Duration.ofMinutes(10))
                .pollInterval(Duration.ofMillis(250))
                .until(() -> bucket.sizeInBytes() >= rates.bytes);
        rates.add("upload", began, ProcessUse.cpuSeconds(server.pid()) - cpu);
        bucket.awaitRecords(TOPIC, records);
        rates.figures.put("upload until its point MB/s", rates.bytes / 1e6 / Wait.secondsSince(began));
        rates.figures.put("bytes uploaded per byte", (double) bucket.sizeInBytes() / rates.bytes);
        rates.figures.put(Trio.NODE_RSS, ProcessUse.peakMiB(server.pid()));
        server.stop();
    }

    /** A recovery flushes its files, so both downloads end with a flush. */
    private static void download(PlainSdk sdk, Path dir, Rates rates) throws Exception {
        rates.ofSdk("SDK download", () -> {
            sdk.download(dir);
            Machine.flushSeconds();
        });
        Directories.remove(dir);
    }

    /** The whole command, with the start of its JVM. */
    private static void recover(KagamiServer server, Rates rates) throws IOException {
        double cpu = ProcessUse.endedChildrenCpuSeconds();
        long began = System.nanoTime();
        double peakMiB = server.recover("--download");
        Machine.flushSeconds();
        rates.add("recovery", began, ProcessUse.endedChildrenCpuSeconds() - cpu);
        rates.figures.put("recovery peak RSS MiB", peakMiB);

        if (Directories.logBytes(server.data(), TOPIC, PARTITIONS) < rates.bytes) {
            throw new IllegalStateException("the recovered logs are incomplete");
        }
        Directories.remove(server.data());
    }

    private record Rates(Map<String, Double> figures, long bytes) {
        void ofSdk(String what, Step step) throws Exception {
            long pid = ProcessHandle.current().pid();
            double cpu = ProcessUse.cpuSeconds(pid);
            long began = System.nanoTime();
            step.run();
            add(what, began, ProcessUse.cpuSeconds(pid) - cpu);
        }

        void add(String what, long began, double cpuSeconds) {
            figures.put(what + " MB/s", bytes / 1e6 / Wait.secondsSince(began));
            figures.put(what + " CPU s/GiB", cpuSeconds * (1 << 30) / bytes);
        }
    }
}
