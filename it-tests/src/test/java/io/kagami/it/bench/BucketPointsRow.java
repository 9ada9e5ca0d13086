package io.kagami.it.bench;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.it.support.BucketView;
import io.kagami.it.support.S3Server;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.DoubleStream;

/** Three nodes with the default bucket settings mirror many partitions, of which 600 are active: the age of their last complete point, and a round's PUTs. */
record BucketPointsRow(int partitions, Duration window) implements Row {
    static final String NAME = "bucket-points";
    static final String AGE = "age of the last complete point p99 s";
    static final String PUTS = "PUTs of points and packs per hour";

    private static final Duration SAMPLING = Duration.ofMillis(250);

    BucketPointsRow() {
        this(10_000, Duration.ofSeconds(130));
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
        ManyTopics topics = ManyTopics.withPartitions(partitions);
        try (S3Server s3 = S3Server.seaweedFs(NAME);
                BucketView bucket = new BucketView(s3.newBucket(NAME));
                Trio cluster = Trio.withBucket(lab, s3.settings(NAME), Map.of());
                FakeSource source = FakeSource.start(ClusterSteadyRow.RECORD_BYTES);
                Trickle trickle = new Trickle()) {
            topics.fill(source);
            topics.mirror(source.bootstrap(), cluster.ports());
            trickle.start(source, topics);
            PointKey first = bucket.awaitPointAfter(System.currentTimeMillis());

            double[] ages = sortedAges(bucket);
            figures.put(AGE, Spread.percentile(ages, 0.99));
            figures.put("largest age s", ages[ages.length - 1]);
            PointKey last = bucket.awaitPointAfter(first.timeMs());
            Puts puts = Puts.between(bucket, first, last);
            double hours = (double) puts.elapsedMs() / TimeUnit.HOURS.toMillis(1);
            figures.put(PUTS, (puts.points() + puts.packs()) / hours);
            // The only record of each idle partition becomes a chunk once.
            figures.put("PUTs of chunks per hour in the first cycle", puts.others() / hours);
            figures.put("point KiB", bucket.get(last.path()).remaining() / 1024.0);
            figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(cluster.pids()));
        }
        return figures;
    }

    /** In seconds, as a reader of the bucket sees them. */
    private double[] sortedAges(BucketView bucket) throws IOException {
        DoubleStream.Builder ages = DoubleStream.builder();
        for (long began = System.nanoTime(); Wait.secondsSince(began) < window.toSeconds(); ) {
            long pointMs = bucket.lastComplete().orElseThrow().timeMs();
            ages.add((System.currentTimeMillis() - pointMs) / 1e3);
            LockSupport.parkNanos(SAMPLING.toNanos());
        }
        return ages.build().sorted().toArray();
    }
}
