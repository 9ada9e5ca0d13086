package io.kagami.cli.export;

import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandText;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** What was exported of a topic, and how to create it on Kafka. */
public record ExportedTopic(String name, Map<String, String> configs, List<PartitionExport.Result> partitions) {

    /** With Kafka's own defaults for these, it could delete the loaded records. */
    private static final Set<String> ALWAYS = Set.of("cleanup.policy", "retention.ms", "retention.bytes");

    /** These affect the records, so they also carry over from a broker's config. */
    private static final Set<String> INHERITED = Set.of(
            "delete.retention.ms",
            "min.compaction.lag.ms",
            "max.compaction.lag.ms",
            "max.message.bytes",
            "message.timestamp.type");

    /** Kagami's own keys, those that depend on the cluster, and those with which a rebuilt index could overflow. */
    private static final Pattern LOCAL =
            Pattern.compile("(mirror|remote|local)\\..*|.*\\.replicas|.*index.*|unclean\\.leader\\.election\\.enable");

    /** The configs that the topic should have on Kafka. */
    public static Map<String, String> configsOf(Wire wire, String topic) {
        Result<List<ConfigEntry>> result = wire.callAny(ConfigCalls.describe(ConfigCalls.TOPIC, List.of(topic), null))
                .get(topic);
        Map<String, String> configs = new TreeMap<>();
        wire.value(result, "The export needs DescribeConfigs on topic " + topic + ", which failed").stream()
                .filter(config ->
                        config.value() != null && !LOCAL.matcher(config.name()).matches())
                .filter(config -> ALWAYS.contains(config.name())
                        || config.source() == ConfigEntry.TOPIC_OVERRIDE
                        || (INHERITED.contains(config.name()) && config.source() != ConfigEntry.DEFAULT))
                .forEach(config -> configs.put(config.name(), config.value()));
        return configs;
    }

    public long records() {
        return partitions.stream().mapToLong(PartitionExport.Result::records).sum();
    }

    public long bytes() {
        return partitions.stream().mapToLong(PartitionExport.Result::bytes).sum();
    }

    public String createCommand() {
        return "kafka-topics.sh --bootstrap-server \"$KAFKA\" --create --topic=" + name + " --partitions "
                + partitions.size() + " --replication-factor 1"
                + configs.entrySet().stream()
                        .map(config -> " --config " + CommandText.quoted(config.getKey()) + "="
                                + CommandText.quoted(config.getValue()))
                        .collect(Collectors.joining());
    }

    public TopicJson json() {
        return new TopicJson(name, configs, partitions);
    }

    public record TopicJson(String topic, Map<String, String> configs, List<PartitionExport.Result> partitions) {}
}
