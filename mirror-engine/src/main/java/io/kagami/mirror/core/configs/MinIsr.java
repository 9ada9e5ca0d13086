package io.kagami.mirror.core.configs;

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

    /** The minimum that the topic's source had. */
    public static int ofSource(DestinationConfigs topic) {
        return parse(topic.overrides().get(RetentionRules.SOURCE_MIN_ISR));
    }

    /** For a topic that applications write to on Kagami: the higher of its own minimum and its source's. */
    public static int ofWritable(DestinationConfigs topic) {
        return Math.max(parse(topic.value(KEY)), ofSource(topic));
    }

    /** One replica more than a minimum above 1, so that a broker can fail. */
    public static int replicasFor(int minimum, int brokers) {
        return minimum > 1 ? Math.min(minimum + 1, brokers) : 1;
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
