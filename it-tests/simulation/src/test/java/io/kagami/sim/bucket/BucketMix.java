package io.kagami.sim.bucket;

import io.kagami.sim.cut.Pipelines;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The backup settings and faults that a seed has chosen.
 *
 * @param results what the bucket's faults do to a call
 * @param damages whether objects are corrupted or lost
 * @param pauseMsMax how long the coordinator may stall between two steps of a round
 * @param objectBytes the size of a full chunk or pack
 */
public record BucketMix(
        int intervalMs,
        int historyMs,
        List<SimBucket.Result> results,
        boolean damages,
        boolean offloads,
        int pauseMsMax,
        int objectBytes) {

    public static BucketMix draw(RandomGenerator random, boolean offloads) {
        return new BucketMix(
                random.nextBoolean() ? 500 : 1_000,
                random.nextInt(3) == 0 ? 8_000 : 3_000,
                Stream.of(SimBucket.Result.values())
                        .filter(result -> random.nextInt(3) == 0)
                        .toList(),
                random.nextInt(4) == 0,
                offloads,
                random.nextInt(3) == 0 ? 600 : 0,
                random.nextInt(offloads ? 4 : 2) > 0 ? 2_048 : 1 << 20);
    }

    public Map<String, String> serverSettings() {
        Map<String, String> settings = new TreeMap<>(SimBucket.settings(intervalMs, historyMs));
        settings.putAll(Pipelines.SETTINGS);
        settings.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        settings.put("super.users", "User:ANONYMOUS");
        return settings;
    }
}
