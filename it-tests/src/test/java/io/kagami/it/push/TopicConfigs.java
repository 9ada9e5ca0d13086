package io.kagami.it.push;

import io.kagami.it.support.Fill;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/** The configs that are set on topics. */
final class TopicConfigs {
    private TopicConfigs() {}

    static Map<String, Map<String, String>> read(String bootstrap, List<String> topics) {
        Map<String, Map<String, String>> configs = new TreeMap<>();
        try (Admin admin = Fill.admin(bootstrap)) {
            Fill.get(admin.describeConfigs(
                                    topics.stream().map(TopicConfigs::resource).toList())
                            .all())
                    .forEach((topic, config) -> configs.put(
                            topic.name(),
                            config.entries().stream()
                                    .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                                    .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value))));
        }
        return configs;
    }

    static void set(String bootstrap, String topic, Map<String, String> configs) {
        List<AlterConfigOp> changes = configs.entrySet().stream()
                .map(entry ->
                        new AlterConfigOp(new ConfigEntry(entry.getKey(), entry.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        try (Admin admin = Fill.admin(bootstrap)) {
            Fill.get(admin.incrementalAlterConfigs(Map.of(resource(topic), changes))
                    .all());
        }
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }
}
