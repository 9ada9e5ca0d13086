package io.kagami.protocol.client.admin;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * One config of a resource.
 *
 * @param value null if the config is unset or sensitive
 * @param source Kafka's code for where the value is set
 */
public record ConfigEntry(String name, String value, byte source, boolean sensitive, boolean readOnly) {
    public static final byte TOPIC_OVERRIDE = 1;
    public static final byte DEFAULT = 5;
    public static final byte GROUP_OVERRIDE = 8;

    /** Omits the configs without a value. */
    public static Map<String, String> values(List<ConfigEntry> configs) {
        Map<String, String> values = new HashMap<>();
        configs.stream()
                .filter(config -> config.value != null)
                .forEach(config -> values.put(config.name, config.value));
        return values;
    }

    /** The names of those {@link #values} that the topic does not inherit. */
    public static Set<String> topicOverrides(List<ConfigEntry> configs) {
        return configs.stream()
                .filter(config -> config.value != null && config.source == TOPIC_OVERRIDE)
                .map(ConfigEntry::name)
                .collect(Collectors.toSet());
    }
}
