package io.kagami.it.twin;

import io.kagami.it.twin.Verdict.Kind;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Config;

/** The effective value of each config that either topic overrides, or that decides which records a topic accepts and keeps. */
final class ConfigsProbe implements Probe {
    private static final String ONE_LIMIT = "message.timestamp.difference.max.ms";
    private static final Set<String> TWO_LIMITS =
            Set.of("message.timestamp.before.max.ms", "message.timestamp.after.max.ms");
    private static final Set<String> DECISIVE = Set.of(
            "cleanup.policy",
            "retention.ms",
            "retention.bytes",
            "delete.retention.ms",
            "min.compaction.lag.ms",
            "max.compaction.lag.ms",
            "max.message.bytes",
            "message.timestamp.type");

    private final Map<String, Config> expected;

    ConfigsProbe(Survey original) {
        expected = original.site().configs(original.names());
    }

    @Override
    public void judge(Survey twin, Verdict verdict) {
        Map<String, Config> found = twin.site().configs(twin.names());
        for (Recipe recipe : twin.recipes()) {
            Config original = expected.get(recipe.name());
            Config actual = found.get(recipe.name());
            Set<String> keys = new TreeSet<>(DECISIVE);
            keys.addAll(TWO_LIMITS);
            keys.addAll(Site.overrides(original).keySet());
            keys.addAll(Site.overrides(actual).keySet());
            keys.remove(ONE_LIMIT);
            for (String key : keys) {
                String wanted = key.equals("segment.bytes") && recipe.needsLargerSegments(twin.site())
                        ? Integer.toString(Site.SEGMENT_BYTES_MIN)
                        : value(original, key);
                if (TWO_LIMITS.contains(key) && actual.get(key) == null) {
                    wanted = widerLimit(original);
                }
                if (!Objects.equals(wanted, value(actual, key))) {
                    verdict.differs(
                            Kind.CONFIG, recipe.name(), key + "=" + value(actual, key) + " instead of " + wanted);
                }
            }
        }
    }

    /** A release with one limit must reject no record that the original accepts. */
    private static String widerLimit(Config config) {
        return Long.toString(TWO_LIMITS.stream()
                .mapToLong(key -> Long.parseLong(value(config, key)))
                .max()
                .orElseThrow());
    }

    /** Kafka 3.6 split the limit on timestamps in two. The old one applies where a new one is unknown or unlimited. */
    private static String value(Config config, String key) {
        String value = config.get(key) == null ? null : config.get(key).value();
        boolean fallsBack = TWO_LIMITS.contains(key)
                && config.get(ONE_LIMIT) != null
                && (value == null || Long.parseLong(value) == Long.MAX_VALUE);
        return fallsBack ? config.get(ONE_LIMIT).value() : value;
    }
}
