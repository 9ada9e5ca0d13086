package io.kagami.broker.config;

import io.kagami.broker.config.ConfigEdits.Changes;
import io.kagami.broker.core.group.ConsumerLimits.Span;
import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.core.group.GroupSettings;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.ConfigRecord.GroupConfigChanged;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.StoredGroupConfigs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** Describes and alters the GROUP config resource. The group need not exist. */
public final class GroupConfigs {
    private final Cluster cluster;
    private final ConfigContext context;

    public GroupConfigs(Cluster cluster, ConfigContext context) {
        this.cluster = cluster;
        this.context = context;
    }

    private Map<String, String> own(String group) {
        return overrides(StoredGroupConfigs.of(cluster.image(), group));
    }

    private GroupSettings settings() {
        BrokerValues broker = BrokerValues.of(cluster, context);
        Map<String, String> values = new HashMap<>();
        for (GroupKey key : GroupKey.values()) {
            for (String name : List.of(key.brokerKey(), key.minKey(), key.maxKey())) {
                broker.all(name).stream().findFirst().ifPresent(first -> values.put(name, first.value()));
            }
        }
        return new GroupSettings(values);
    }

    /** The overrides in effect. As in the coordinator, a synced value is clamped to the broker's bounds. */
    public Map<String, String> overrides(StoredGroupConfigs stored) {
        Map<String, String> overrides = new HashMap<>(stored.own());
        GroupSettings settings = stored.synced().isEmpty() ? GroupSettings.DEFAULT : settings();
        stored.synced()
                .keySet()
                .forEach(name -> GroupKey.find(name)
                        .ifPresent(key -> overrides.putIfAbsent(name, settings.value(key, stored.synced()))));
        return overrides;
    }

    public Map<String, String> defaults() {
        GroupSettings settings = settings();
        Map<String, String> defaults = new LinkedHashMap<>();
        for (GroupKey key : GroupKey.values()) {
            defaults.put(key.key(), settings.value(key, Map.of()));
        }
        return defaults;
    }

    /** @param wanted keys, or null for all */
    public DescribeConfigsResult describe(String group, Set<String> wanted, boolean synonyms, boolean docs) {
        if (group.isEmpty()) {
            return ConfigResults.refused(Errors.INVALID_REQUEST, "Group name must not be empty");
        }
        DescribeConfigsResult result = new DescribeConfigsResult();
        Map<String, String> own = own(group);
        for (GroupKey key : GroupKey.values()) {
            boolean listed = !GroupKey.INTERNAL.contains(key) || own.containsKey(key.key());
            if (listed && (wanted == null || wanted.contains(key.key()))) {
                result.configs().add(describe(key, own.get(key.key()), synonyms, docs));
            }
        }
        return result;
    }

    private DescribeConfigsResourceResult describe(GroupKey key, String own, boolean synonyms, boolean docs) {
        List<DescribeConfigsSynonym> values = new ArrayList<>();
        if (own != null) {
            values.add(BrokerValues.value(
                    key.key(), TopicConfigs.printed(key.key(), own, key.type()), ConfigSource.GROUP_CONFIG));
        }
        List<DescribeConfigsSynonym> ofBroker =
                BrokerValues.of(cluster, context).all(key.brokerKey());
        values.addAll(ofBroker);
        if (ofBroker.isEmpty() && BrokerKey.byKey().containsKey(key.brokerKey())) {
            values.add(BrokerValues.value(key.brokerKey(), key.defaultValue(), ConfigSource.DEFAULT_CONFIG));
        }
        DescribeConfigsSynonym first = values.isEmpty()
                ? BrokerValues.value(key.key(), key.defaultValue(), ConfigSource.DEFAULT_CONFIG)
                : values.get(0);
        return new DescribeConfigsResourceResult()
                .setName(key.key())
                .setValue(first.value())
                .setConfigSource(first.source())
                .setConfigType(ConfigType.valueOf(key.type().name()).id())
                .setDocumentation(docs ? key.doc() : null)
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

    /** The first unknown name or else invalid value, apart from the broker's bounds; null if there is none. */
    public static Refusal malformed(Map<String, String> values) {
        for (String name : values.keySet()) {
            if (GroupKey.find(name).isEmpty()) {
                return invalid("Unknown group config name: " + name);
            }
        }
        try {
            values.forEach((name, value) -> GroupKey.find(name).orElseThrow().parse(value));
            return null;
        } catch (ConfigException e) {
            return invalid(e.getMessage());
        }
    }

    /** What is wrong with a group's overrides as they would be, or null. */
    public Refusal problem(Map<String, String> after) {
        Refusal malformed = malformed(after);
        if (malformed != null) {
            return malformed;
        }
        GroupSettings settings = settings();
        for (GroupKey key : GroupKey.values()) {
            String value = after.get(key.key());
            if (value != null && key.span() != null && !key.parse(value).equals(settings.number(key, after))) {
                Span span = settings.span(key);
                return invalid(key.key() + " must be in the range " + span.min() + " to " + span.max() + " inclusive.");
            }
        }
        return GroupKey.SESSIONS_BY_HEARTBEAT.entrySet().stream()
                .filter(pair -> settings.number(pair.getKey(), after) >= settings.number(pair.getValue(), after))
                .min(Map.Entry.comparingByKey())
                .map(pair -> invalid(pair.getKey().key() + " must be below "
                        + pair.getValue().key() + "."))
                .orElse(null);
    }

    private static Refusal invalid(String message) {
        return new Refusal(Errors.INVALID_CONFIG.code(), message);
    }
}
