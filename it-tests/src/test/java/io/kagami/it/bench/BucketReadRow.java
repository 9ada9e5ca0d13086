package io.kagami.it.bench;

import io.kagami.it.support.S3Server;
import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.services.s3.S3Client;

/** A client fetches one offloaded partition from SeaweedFS. The plain SDK reads the same objects in parallel ranges, and discards them. */
record BucketReadRow(int delayMs) implements Row {
    static final List<BucketReadRow> ALL = List.of(new BucketReadRow(0), new BucketReadRow(30));
    static final String RATIO = "read against the SDK";
    private static final int TURNS = 5;
    private static final String BUCKET = "kagami";
    private static final String ENDPOINT = "bucket.endpoint";

    @Override
    public String name() {
        return "bucket-read-" + delayMs + "ms";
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
        int mebibytes = lab.options().sizeMiB() / 2;
        try (S3Server s3 = S3Server.seaweedFs(name());
                SlowEndpoint slow = new SlowEndpoint(s3.newBucket(BUCKET).get(ENDPOINT))) {
            Map<String, String> settings = History.settings(s3.settings(BUCKET));
            if (delayMs > 0) {
                settings.put(ENDPOINT, slow.endpoint());
            }
            try (KagamiServer server =
                            KagamiServer.start(system, lab.dir("kagami"), lab.options(), name() + "-" + run, settings);
                    S3Client client = S3Server.client(URI.create(settings.get(ENDPOINT)))) {
                History history = History.offloaded(server.port(), mebibytes, lab.options());
                PlainSdk sdk = PlainSdk.ofRanges(client, BUCKET);
                slow.delayBy(Duration.ofMillis(delayMs));
                sdk.readRanges();
                double first = history.read(server.pid()).get("MB/s");
                double[] own = new double[TURNS];
                double[] plain = new double[TURNS];
                for (int turn = 0; turn < TURNS; turn++) {
                    own[turn] = history.read(server.pid()).get("MB/s");
                    Machine.settle();
                    long began = System.nanoTime();
                    plain[turn] = sdk.readRanges() / 1e6 / Wait.secondsSince(began);
                }
                Map<String, Double> figures = new LinkedHashMap<>();
                figures.put("MB/s", Spread.of(own).median());
                figures.put("first pass MB/s", first);
                figures.put(Trio.NODE_RSS, ProcessUse.peakMiB(server.pid()));
                figures.put("SDK MB/s", Spread.of(plain).median());
                figures.put(RATIO, figures.get("MB/s") / figures.get("SDK MB/s"));
                return figures;
            }
        }
    }
}
