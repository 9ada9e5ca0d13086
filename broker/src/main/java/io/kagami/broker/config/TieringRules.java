package io.kagami.broker.config;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.core.configs.Offloading;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Validates a change of a topic's configs for tiered storage. Unlike Kafka, it never refuses a change of the retention or the cleanup policy, because a
 * mirror may have turned offloading on without the application's knowledge.
 */
public record TieringRules(Cluster cluster, ConfigContext context) {
    /** Why no topic can begin to offload. */
    public Optional<String> unavailable() {
        BrokerSetting setting = context.brokerConfigs().get(BrokerKey.REMOTE_STORAGE.key());
        if (setting == null || !Offloading.isTrue(setting.inFile())) {
            return Optional.of("Tiered storage is disabled on this cluster; " + Offloading.SET_UP + ".");
        }
        return Optional.empty();
    }

    /** The overrides must have passed {@link TopicConfigs#problem}. */
    public Optional<String> problem(String topic, Map<String, String> before, Map<String, String> after) {
        if (!Offloading.isTrue(after.get(Offloading.ENABLE))) {
            return Optional.empty();
        }
        TopicDefaults defaults = TopicDefaults.of(cluster, context);
        UnaryOperator<String> values = key -> defaults.value(key, after);
        Optional<String> refused = Offloading.isTrue(before.get(Offloading.ENABLE))
                ? Optional.empty()
                : unavailable().or(() -> staysLocal(topic, values));
        return refused.or(() -> Stream.of(Offloading.LOCAL_MS, Offloading.LOCAL_BYTES)
                .filter(key -> after.containsKey(key) && !Objects.equals(before.get(key), after.get(key)))
                .flatMap(key -> exceedsRetention(key, values).stream())
                .findFirst());
    }

    private static Optional<String> staysLocal(String topic, UnaryOperator<String> values) {
        return OwnTopics.contains(topic) || Offloading.of(values).downloads()
                ? Optional.of(
                        "Compacted and internal topics stay on the local disks; leave out " + Offloading.ENABLE + ".")
                : Optional.empty();
    }

    private static Optional<String> exceedsRetention(String key, UnaryOperator<String> values) {
        String overallKey = Offloading.overallKey(key);
        long local = Long.parseLong(values.apply(key).trim());
        long overall = Long.parseLong(values.apply(overallKey).trim());
        return overall >= 0 && (local == -1 || local > overall)
                ? Optional.of(key + "=" + local + " would keep more than " + overallKey + "=" + overall
                        + "; set a value up to that, or -2 for the same limit.")
                : Optional.empty();
    }
}
