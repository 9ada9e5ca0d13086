package io.kagami.broker.config;

import io.kagami.broker.api.MetadataErrors;
import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.config.ConfigEdits.Changes;
import io.kagami.broker.core.cluster.ConfigRecord.GroupConfigChanged;
import io.kagami.broker.core.cluster.Refusal;
import io.kagami.broker.core.cluster.StoredGroupConfigs;
import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.ConsumerLimits.Span;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** Describes and alters the GROUP config resource. The group need not exist. */
public final class GroupConfigs {
    /** One time: its name of a group, and what it is for. The broker's names are the same behind {@code group.}. */
    private record Setting(String key, Span usual, String doc) {
        /** The broker's settings that a group without its own has; the first holds. */
        List<DescribeConfigsSynonym> ofBroker(BrokerValues broker) {
            List<DescribeConfigsSynonym> values = broker.all("group." + key);
            return values.isEmpty()
                    ? List.of(BrokerValues.value(
                            "group." + key, Integer.toString(usual.usual()), ConfigSource.DEFAULT_CONFIG))
                    : values;
        }

        Span span(BrokerValues broker) {
            String name = key.substring("consumer.".length());
            return new Span(
                    Integer.parseInt(ofBroker(broker).get(0).value().trim()),
                    number(broker, "group.consumer.min." + name, usual.min()),
                    number(broker, "group.consumer.max." + name, usual.max()));
        }

        private static int number(BrokerValues broker, String key, int usual) {
            List<DescribeConfigsSynonym> values = broker.all(key);
            return values.isEmpty() ? usual : Integer.parseInt(values.get(0).value());
        }
    }

    private static final List<Setting> SETTINGS = List.of(
            new Setting(
                    ConsumerLimits.SESSION,
                    ConsumerLimits.DEFAULT.session(),
                    "Time without a heartbeat after which a member is removed from the group."),
            new Setting(
                    ConsumerLimits.HEARTBEAT,
                    ConsumerLimits.DEFAULT.heartbeat(),
                    "Interval between the heartbeats of a member."),
            new Setting(
                    ConsumerLimits.ASSIGNMENT_INTERVAL,
                    ConsumerLimits.DEFAULT.assignmentInterval(),
                    "Minimum time between two assignment computations."));

    private final Cluster cluster;
    private final ConfigContext context;

    public GroupConfigs(Cluster cluster, ConfigContext context) {
        this.cluster = cluster;
        this.context = context;
    }

    private Map<String, String> own(String group) {
        return overrides(StoredGroupConfigs.of(cluster.image(), group));
    }

    /** The overrides in effect. As in the coordinator, a synced value is clamped to the broker's bounds. */
    public Map<String, String> overrides(StoredGroupConfigs stored) {
        Map<String, String> overrides = new HashMap<>(stored.own());
        for (Setting setting : SETTINGS) {
            String synced = stored.synced().get(setting.key());
            if (synced != null) {
                Span span = setting.span(BrokerValues.of(cluster, context));
                overrides.putIfAbsent(setting.key(), Integer.toString(span.of(synced)));
            }
        }
        return overrides;
    }

    public Map<String, Integer> defaults() {
        BrokerValues broker = BrokerValues.of(cluster, context);
        Map<String, Integer> defaults = new LinkedHashMap<>();
        SETTINGS.forEach(
                setting -> defaults.put(setting.key(), setting.span(broker).usual()));
        return defaults;
    }

    /** @param wanted keys, or null for all */
    public DescribeConfigsResult describe(String group, Set<String> wanted, boolean synonyms, boolean docs) {
        if (group.isEmpty()) {
            return ConfigResults.refused(Errors.INVALID_REQUEST, "Group name must not be empty");
        }
        DescribeConfigsResult result = new DescribeConfigsResult();
        for (Setting setting : SETTINGS) {
            if (wanted == null || wanted.contains(setting.key())) {
                result.configs().add(describe(setting, own(group).get(setting.key()), synonyms, docs));
            }
        }
        return result;
    }

    private DescribeConfigsResourceResult describe(Setting setting, String own, boolean synonyms, boolean docs) {
        List<DescribeConfigsSynonym> values = new ArrayList<>();
        if (own != null) {
            String printed = TopicConfigs.printed(setting.key(), own, ConfigDef.Type.INT);
            values.add(BrokerValues.value(setting.key(), printed, ConfigSource.GROUP_CONFIG));
        }
        values.addAll(setting.ofBroker(BrokerValues.of(cluster, context)));
        return new DescribeConfigsResourceResult()
                .setName(setting.key())
                .setValue(values.get(0).value())
                .setConfigSource(values.get(0).source())
                .setConfigType(ConfigType.INT.id())
                .setDocumentation(docs ? setting.doc() : null)
                .setSynonyms(synonyms ? values : List.of());
    }

    /** Completes with null when it was made. */
    public CompletableFuture<Refusal> alter(String group, Changes wanted, boolean validateOnly) {
        Map<String, String> changes = new HashMap<>();
        Refusal refusal =
                wanted.collect(BrokerConfigs.NUMBERS, own(group), changes).orElse(null);
        if (refusal == null && group.isEmpty()) {
            refusal = new Refusal(Errors.INVALID_REQUEST.code(), "Default group resources are not allowed.");
        }
        if (refusal == null) {
            refusal = problem(ConfigEdits.after(own(group), changes));
        }
        if (refusal != null || validateOnly) {
            return CompletableFuture.completedFuture(refusal);
        }
        StoredGroupConfigs stored = StoredGroupConfigs.of(cluster.image(), group);
        return cluster.propose(new GroupConfigChanged(group, stored.changesOfClient(changes)))
                .handle((image, failure) -> failure == null ? null : MetadataErrors.refusalIn(failure))
                .toCompletableFuture();
    }

    /** What is wrong with a group's settings as they would be, or null: first names, then what is no number, then bounds. */
    public Refusal problem(Map<String, String> after) {
        for (String key : after.keySet()) {
            if (SETTINGS.stream().noneMatch(setting -> setting.key().equals(key))) {
                return invalid("Unknown group config name: " + key);
            }
        }
        Map<String, Integer> values = new HashMap<>();
        Map<String, Span> spans = new LinkedHashMap<>();
        for (Setting setting : SETTINGS) {
            Span span = setting.span(BrokerValues.of(cluster, context));
            spans.put(setting.key(), span);
            String text = after.get(setting.key());
            try {
                values.put(
                        setting.key(),
                        text == null
                                ? span.usual()
                                : (Integer) ConfigDef.parseType(setting.key(), text, ConfigDef.Type.INT));
            } catch (ConfigException e) {
                return invalid(e.getMessage());
            }
        }
        for (Map.Entry<String, Span> each : spans.entrySet()) {
            int value = values.get(each.getKey());
            Span span = each.getValue();
            if (value < span.min() || value > span.max()) {
                return invalid(
                        each.getKey() + " must be in the range " + span.min() + " to " + span.max() + " inclusive.");
            }
        }
        return values.get(ConsumerLimits.HEARTBEAT) < values.get(ConsumerLimits.SESSION)
                ? null
                : invalid(ConsumerLimits.HEARTBEAT + " must be below " + ConsumerLimits.SESSION + ".");
    }

    private static Refusal invalid(String message) {
        return new Refusal(Errors.INVALID_CONFIG.code(), message);
    }
}
