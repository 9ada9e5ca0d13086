package io.kagami.mirror.sync.configs.core;

import java.util.Map;

/** The sync leaves out {@code min.insync.replicas}, because the clusters can differ in size. A topic that Kagami creates on Kafka needs it again. */
public final class MinIsr {
    public static final String KEY = "min.insync.replicas";

    private MinIsr() {}

    /** The value of {@link RetentionRules#SOURCE_MIN_ISR}, or null if the topic needs none. */
    public static String toStore(EffectiveConfigs source) {
        int minimum = of(source.values());
        return minimum > 1 ? Integer.toString(minimum) : null;
    }

    /** The higher of the topic's own minimum and its source's. */
    public static int toKeep(DestinationConfigs topic) {
        return Math.max(parse(topic.value(KEY)), parse(topic.overrides().get(RetentionRules.SOURCE_MIN_ISR)));
    }

    public static int of(Map<String, String> configs) {
        return parse(configs.get(KEY));
    }

    /** A missing or invalid value requires nothing. */
    static int parse(String value) {
        long number = ConfigRules.bound(value);
        return number > Short.MAX_VALUE ? 1 : (int) number;
    }
}
