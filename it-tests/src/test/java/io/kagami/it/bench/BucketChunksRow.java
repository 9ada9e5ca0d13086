package io.kagami.it.bench;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.it.support.BucketView;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.S3Server;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The PUTs that {@link BucketPointsRow} is too short for: an active partition gets a chunk every 150 intervals, and an index page with every eighth
 * chunk. Three nodes run that whole cycle with the shortest interval, and its PUTs are scaled to the default one.
 */
record BucketChunksRow() implements Row {
    static final String NAME = "bucket-chunks";
    static final String PUTS = "PUTs of chunks and pages per hour";

    private static final long INTERVAL_MS = 100;
    private static final int CYCLE_INTERVALS = 150 * 8;
    private static final int DEFAULT_INTERVALS_PER_HOUR = 120;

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
        ManyTopics topics = ManyTopics.withPartitions(Trickle.PARTITIONS);
        try (S3Server s3 = S3Server.seaweedFs(NAME);
                BucketView bucket = new BucketView(s3.newBucket(NAME));
                Trio cluster = Trio.withBucket(
                        lab, s3.settings(NAME), Map.of("bucket.interval.ms", Long.toString(INTERVAL_MS)));
                FakeSource source = FakeSource.start(ClusterSteadyRow.RECORD_BYTES);
                Trickle trickle = new Trickle()) {
            PointKey first = bucket.awaitPointAfter(0);
            topics.fill(source);
            topics.mirror(source.bootstrap(), cluster.ports());
            trickle.start(source, topics);
            PointKey last = Eventually.within(ManyTopics.PATIENCE)
                    .alias("an index page for every partition")
                    .pollInterval(Duration.ofSeconds(2))
                    .until(() -> bucket.read(bucket.lastComplete().orElseThrow()), BucketChunksRow::hasAllPages)
                    .key();

            Puts puts = Puts.between(bucket, first, last);
            double intervals = (double) puts.elapsedMs() / INTERVAL_MS;
            // A machine that cannot keep the pace must not lower the result.
            figures.put(PUTS, puts.others() * DEFAULT_INTERVALS_PER_HOUR / Math.min(intervals, CYCLE_INTERVALS));
            figures.put("chunks and pages", (double) puts.others());
            figures.put("intervals", intervals);
            figures.put("points", (double) puts.points());
        }
        return figures;
    }

    private static boolean hasAllPages(Point point) {
        return point.heads().values().stream()
                        .filter(head -> !head.chunks().pages().isEmpty())
                        .count()
                >= Trickle.PARTITIONS;
    }
}
