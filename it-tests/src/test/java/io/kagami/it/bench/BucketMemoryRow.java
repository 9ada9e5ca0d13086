package io.kagami.it.bench;

import io.kagami.it.support.BucketView;
import io.kagami.it.support.S3Server;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The peak RSS of three nodes that catch up with six partitions and upload them: after a tenth of the data, and after all of it. */
record BucketMemoryRow() implements Row {
    static final String NAME = "bucket-memory";
    static final String AT_A_TENTH = "peak RSS of a node at a tenth MiB";

    private static final String TOPIC = "backlog";
    private static final int PARTITIONS = 6;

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
        long batches = ((long) lab.options().sizeMiB() << 20) / Lab.SOURCE_BATCH_BYTES;
        // The short interval makes the uploads overlap with the catch-up, as they do in a longer one.
        try (S3Server s3 = S3Server.seaweedFs(NAME);
                BucketView bucket = new BucketView(s3.newBucket(NAME));
                Trio cluster = Trio.withBucket(lab, s3.settings(NAME), Map.of("bucket.interval.ms", "3000"));
                FakeSource source = FakeSource.start(Lab.SOURCE_BATCH_BYTES)) {
            source.create(TOPIC, PARTITIONS);
            append(source, batches / 10);
            KagamiServer.mirror(cluster.bootstrap(), Map.of("bootstrap.servers", source.bootstrap()), TOPIC);
            bucket.awaitRecords(TOPIC, batches / 10);
            figures.put(AT_A_TENTH, Trio.largestPeakMiB(cluster.pids()));

            append(source, batches - batches / 10);
            bucket.awaitRecords(TOPIC, batches);
            figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(cluster.pids()));

            figures.put("bytes uploaded per byte", (double) bucket.sizeInBytes() / batches / Lab.SOURCE_BATCH_BYTES);
        }
        return figures;
    }

    private static void append(FakeSource source, long batches) {
        for (long i = 0; i < batches; i++) {
            source.append(TOPIC, (int) (i % PARTITIONS));
        }
    }
}
