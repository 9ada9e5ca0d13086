package io.kagami.broker.config;

import io.kagami.broker.config.ConfigEdits.Changes;
import io.kagami.broker.config.ConfigEdits.Keys;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.FrozenMark;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** Describes and alters the BROKER config resource, per broker or cluster-wide. */
public final class BrokerConfigs {
    static final Keys NUMBERS = new Keys() {
        @Override
        public boolean isList(String key) {
            return false;
        }

        @Override
        public String value(String key) {
            throw new AssertionError(key); // of lists only
        }
    };

    private final Cluster cluster;
    private final ConfigContext context;
    /** Of the file, and those that only Kafka has. */
    private final Map<String, BrokerSetting> settings;

    public BrokerConfigs(Cluster cluster, ConfigContext context) {
        this.cluster = cluster;
        this.context = context;
        this.settings = new HashMap<>(KafkaDynamicConfigs.SETTINGS);
        settings.putAll(context.brokerConfigs());
        settings.put(FrozenMark.KEY, new BrokerSetting(null, null, ConfigDef.Type.STRING, null, true));
    }

    /** @param now what is set of this broker, or of all */
    private record BrokerKeys(Map<String, BrokerSetting> settings, Map<String, String> now) implements Keys {
        @Override
        public boolean isList(String key) {
            return settings.containsKey(key) && settings.get(key).type() == ConfigDef.Type.LIST;
        }

        /** As Kafka has it, the file does not count. */
        @Override
        public String value(String key) {
            String fallback = settings.get(key).fallback();
            return now.getOrDefault(key, fallback == null ? "" : fallback);
        }

        @Override
        public Refusal noList(String operation, String key) {
            return new Refusal(
                    Errors.INVALID_CONFIG.code(),
                    settings.containsKey(key)
                            ? "Config value " + operation.toLowerCase(Locale.ROOT) + " is not allowed for config key: "
                                    + key
                            : "Unknown config name: " + key);
        }
    }

    /** @param wanted keys, or null for all */
    public DescribeConfigsResult describe(String name, Set<String> wanted, boolean synonyms, boolean docs) {
        Refusal refusal = unknown(name, "Broker", " or empty string,");
        if (refusal != null) {
            return ConfigResults.refused(Errors.forCode(refusal.errorCode()), refusal.message());
        }
        BrokerValues values = BrokerValues.of(cluster, context);
        Map<String, DescribeConfigsResourceResult> all = new TreeMap<>();
        if (name.isEmpty()) {
            values.ofAll().forEach((key, value) -> all.put(key, described(key, onlyOfAll(key, value))));
        } else {
            context.brokerConfigs().keySet().forEach(key -> all.put(key, described(key, values.all(key))));
            values.together().keySet().forEach(key -> all.put(key, described(key, values.all(key))));
            String id = Integer.toString(cluster.nodeId());
            fact(all, "node.id", ConfigType.INT, id, "ID of this broker.");
            fact(all, "broker.id", ConfigType.INT, id, "ID of this broker.");
            // A single node reports the values that are in effect with one replica.
            boolean singleNode = cluster.image().brokers().singleNode();
            String minIsr = singleNode ? "1" : "2";
            fact(all, "transaction.state.log.min.isr", ConfigType.INT, minIsr, "2, capped at the number of replicas.");
            if (singleNode) {
                factUnlessSet(all, BrokerKey.PROCESS_ROLES, BrokerKey.PROCESS_ROLES.defaultValue());
                factUnlessSet(all, BrokerKey.OFFSETS_REPLICAS, "1");
                factUnlessSet(all, BrokerKey.TRANSACTION_REPLICAS, "1");
            }
            int replicas = cluster.image().defaultReplicationFactor(ReplicationPolicy.UNSET);
            defaultUnlessSet(all, BrokerKey.REPLICATION_FACTOR, replicas);
            int defaultMinIsr = cluster.image().defaultMinIsr(replicas);
            if (defaultMinIsr > 1 && values.changed(BrokerKey.MIN_IN_SYNC.key()).isEmpty()) {
                defaultUnlessSet(all, BrokerKey.MIN_IN_SYNC, defaultMinIsr);
            }
        }
        DescribeConfigsResult result = new DescribeConfigsResult();
        all.forEach((key, config) -> {
            // A tool that deletes the configs that it does not manage must not end a freeze.
            if (wanted == null ? !key.equals(FrozenMark.KEY) : wanted.contains(key)) {
                result.configs()
                        .add(config.setDocumentation(docs ? config.documentation() : null)
                                .setSynonyms(synonyms ? config.synonyms() : List.of()));
            }
        });
        return result;
    }

    /** A single node reports what the file of a single Kafka node must set. */
    private void factUnlessSet(Map<String, DescribeConfigsResourceResult> all, BrokerKey key, String value) {
        unlessSet(all, key, value, ConfigSource.STATIC_BROKER_CONFIG);
    }

    /** For a default that follows the number of brokers. */
    private void defaultUnlessSet(Map<String, DescribeConfigsResourceResult> all, BrokerKey key, int value) {
        unlessSet(all, key, Integer.toString(value), ConfigSource.DEFAULT_CONFIG);
    }

    private void unlessSet(
            Map<String, DescribeConfigsResourceResult> all, BrokerKey key, String value, ConfigSource source) {
        BrokerSetting setting = settings.get(key.key());
        if (setting == null || setting.inFile() == null) {
            List<DescribeConfigsSynonym> synonyms = List.of(BrokerValues.value(key.key(), value, source));
            all.put(
                    key.key(),
                    described(
                            key.key(), synonyms, ConfigResults.typeOf(key.rule().type()), key.doc()));
        }
    }

    /** What tools of Kafka's look for, and no file can set. */
    private static void fact(
            Map<String, DescribeConfigsResourceResult> all, String key, ConfigType type, String value, String doc) {
        all.put(
                key,
                described(key, List.of(BrokerValues.value(key, value, ConfigSource.STATIC_BROKER_CONFIG)), type, doc));
    }

    private static List<DescribeConfigsSynonym> onlyOfAll(String key, String value) {
        return List.of(BrokerValues.value(key, value, ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG));
    }

    /** Null when the name is this broker's, or that of all. */
    private Refusal unknown(String name, String what, String orElse) {
        return name.isEmpty()
                ? null
                : otherBroker(
                        cluster.nodeId(), name, what, "Unexpected broker id, expected " + cluster.nodeId() + orElse);
    }

    /**
     * Null when the name is that of this node.
     *
     * @param what which id the name should be
     * @param unexpected begins the sentence about the id of another
     */
    static Refusal otherBroker(int nodeId, String name, String what, String unexpected) {
        if (name.equals(Integer.toString(nodeId))) {
            return null;
        }
        return new Refusal(
                Errors.INVALID_REQUEST.code(),
                name.matches("-?\\d{1,10}")
                        ? unexpected + " but received " + name
                        : what + " id must be an integer, but it is: " + name);
    }

    /** @param values the first of them holds; none when nothing is set */
    private DescribeConfigsResourceResult described(String key, List<DescribeConfigsSynonym> values) {
        BrokerSetting setting = settings.get(key);
        // what nobody knows may be a secret too
        boolean secret = setting == null || setting.type() == ConfigDef.Type.PASSWORD;
        if (secret) {
            values.forEach(each -> each.setValue(null));
        }
        DescribeConfigsResourceResult result = setting == null
                ? described(key, values, ConfigType.UNKNOWN, null)
                : described(key, values, ConfigResults.typeOf(setting.type()), setting.doc())
                        .setReadOnly(!setting.live());
        if (!secret && result.value() != null && !result.value().isBlank()) {
            result.setValue(TopicConfigs.printed(key, result.value(), setting.type()));
        }
        return result.setIsSensitive(secret);
    }

    private static DescribeConfigsResourceResult described(
            String key, List<DescribeConfigsSynonym> values, ConfigType type, String doc) {
        boolean unset = values.isEmpty();
        return new DescribeConfigsResourceResult()
                .setName(key)
                .setValue(unset ? null : values.get(0).value())
                .setReadOnly(true)
                .setConfigSource(
                        unset ? ConfigSource.DEFAULT_CONFIG.id() : values.get(0).source())
                .setConfigType(type.id())
                .setDocumentation(doc)
                .setSynonyms(values);
    }

    /**
     * Completes with null when it was made.
     *
     * @param asController whether the name may be another node's, even one that is down. As for a cluster-wide change, this node's file then stands for that node's.
     */
    public CompletableFuture<Refusal> alter(String name, Changes wanted, boolean validateOnly, boolean asController) {
        Map<String, String> changes = new HashMap<>();
        Refusal refusal = asController ? unregistered(name) : unknown(name, "Node", ",");
        if (refusal == null) {
            Map<String, String> now =
                    new HashMap<>(cluster.image().brokerConfigs().getOrDefault(name, Map.of()));
            // AlterConfigs would otherwise remove the mark with all other configs that it omits.
            now.remove(FrozenMark.KEY);
            refusal = wanted.collect(new BrokerKeys(settings, now), now, changes)
                    .or(() -> clusterWideOnly(name, changes))
                    .or(() -> newValueProblem(now, changes))
                    .or(() -> problem(name, ConfigEdits.after(now, changes)))
                    .orElse(null);
        }
        if (refusal != null || validateOnly) {
            return CompletableFuture.completedFuture(refusal);
        }
        return cluster.propose(new BrokerConfigChanged(name, changes))
                .handle((image, failure) -> failure == null ? null : MetadataErrors.refusalIn(failure))
                .toCompletableFuture();
    }

    /** Null when the name is a node's, or that of all. */
    private Refusal unregistered(String name) {
        boolean known = name.isEmpty()
                || name.equals(Integer.toString(cluster.nodeId()))
                || (name.matches("0|[1-9]\\d{0,8}")
                        && cluster.image()
                                .brokers()
                                .node(Integer.parseInt(name))
                                .isPresent());
        return known
                ? null
                : Refusal.of(
                        Errors.BROKER_ID_NOT_REGISTERED,
                        "This cluster has no node " + Printable.of(name) + ". Check the ID.");
    }

    /** Every node computes elections from the same metadata, so their settings cannot differ between brokers. */
    private Optional<Refusal> clusterWideOnly(String name, Map<String, String> changes) {
        if (name.isEmpty() || cluster.image().brokers().singleNode()) {
            return Optional.empty();
        }
        return Stream.of(BrokerKey.MIN_IN_SYNC.key(), BrokerKey.UNCLEAN_ELECTION.key())
                .filter(key -> changes.get(key) != null)
                .findFirst()
                .map(
                        key -> new Refusal(
                                Errors.INVALID_CONFIG.code(),
                                key
                                        + " cannot be set for one broker of a cluster. Set it for all brokers with --entity-default, or for a topic."));
    }

    private Optional<Refusal> newValueProblem(Map<String, String> now, Map<String, String> changes) {
        return changes.keySet().stream()
                .filter(key -> changes.get(key) != null && !changes.get(key).equals(now.get(key)))
                .sorted()
                .flatMap(key -> context.changes().newValueProblem(key).stream())
                .findFirst()
                .map(problem -> new Refusal(Errors.INVALID_REQUEST.code(), problem));
    }

    private boolean canChange(String key) {
        BrokerSetting setting = settings.get(key);
        return setting == null ? !KafkaReadOnlyConfigs.NAMES.contains(key) : setting.live();
    }

    private Optional<Refusal> problem(String name, Map<String, String> after) {
        Set<String> fixed = new TreeSet<>(after.keySet());
        fixed.removeIf(this::canChange);
        if (!fixed.isEmpty()) {
            return Optional.of(
                    new Refusal(Errors.INVALID_REQUEST.code(), "Cannot update these configs dynamically: " + fixed));
        }
        Optional<String> misplaced = after.keySet().stream()
                .sorted()
                .flatMap(key -> KafkaDynamicConfigs.misplaced(key, name.isEmpty()).stream())
                .findFirst();
        if (misplaced.isPresent()) {
            return misplaced.map(text -> new Refusal(Errors.INVALID_REQUEST.code(), text));
        }
        BrokerValues now = BrokerValues.of(cluster, context);
        BrokerValues then = name.isEmpty()
                ? new BrokerValues(now.own(), after, now.settings())
                : new BrokerValues(after, now.ofAll(), now.settings());
        return context.changes()
                .problem(after, then.together())
                .map(problem -> new Refusal(Errors.INVALID_REQUEST.code(), problem));
    }
}
