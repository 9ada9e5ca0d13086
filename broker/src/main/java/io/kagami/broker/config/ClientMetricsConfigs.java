package io.kagami.broker.config;

import io.kagami.broker.config.ConfigEdits.Changes;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.ConfigRecord.SubscriptionChanged;
import io.kagami.broker.metadata.core.Refusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * Subscriptions to metrics of clients (KIP-714): which metrics clients should send, how often, and which clients. They are kept; no client is told
 * of them, as with an Apache Kafka that has no plugin to receive metrics.
 */
public final class ClientMetricsConfigs {
    private static final String METRICS = "metrics";
    private static final String INTERVAL = "interval.ms";
    private static final String MATCH = "match";
    private static final int INTERVAL_MIN_MS = 100;
    private static final int INTERVAL_MAX_MS = 3_600_000;
    /** Compiling takes quadratic time. The patterns are never matched. */
    private static final int PATTERN_CHARACTERS_MAX = 4_096;

    private static final ConfigDef KEYS = new ConfigDef()
            .define(
                    INTERVAL,
                    ConfigDef.Type.INT,
                    300_000,
                    ConfigDef.Importance.MEDIUM,
                    "Interval at which clients push metrics.")
            .define(
                    MATCH,
                    ConfigDef.Type.LIST,
                    "",
                    ConfigDef.Importance.MEDIUM,
                    "Patterns that select clients. An empty list selects all.")
            .define(
                    METRICS,
                    ConfigDef.Type.LIST,
                    "",
                    ConfigDef.Importance.MEDIUM,
                    "Prefixes of the subscribed metric names.");

    /** What a client can be known by. */
    private static final Set<String> TRAITS = Set.of(
            "client_instance_id",
            "client_id",
            "client_software_name",
            "client_software_version",
            "client_source_address",
            "client_source_port");

    private final Cluster cluster;

    public ClientMetricsConfigs(Cluster cluster) {
        this.cluster = cluster;
    }

    private Map<String, String> set(String name) {
        return cluster.image().subscriptions().getOrDefault(name, Map.of());
    }

    /** @param wanted keys, or null for all */
    public DescribeConfigsResult describe(String name, Set<String> wanted, boolean synonyms, boolean docs) {
        if (name.isEmpty()) {
            return ConfigResults.refused(Errors.INVALID_REQUEST, "Client metrics subscription name must not be empty");
        }
        DescribeConfigsResult result = new DescribeConfigsResult();
        for (ConfigDef.ConfigKey key : new TreeMap<>(KEYS.configKeys()).values()) {
            if (wanted == null || wanted.contains(key.name)) {
                result.configs().add(describe(key, set(name).get(key.name), synonyms, docs));
            }
        }
        return result;
    }

    private static DescribeConfigsResourceResult describe(
            ConfigDef.ConfigKey key, String set, boolean synonyms, boolean docs) {
        ConfigSource source = set == null ? ConfigSource.DEFAULT_CONFIG : ConfigSource.CLIENT_METRICS_CONFIG;
        Object parsed = set == null ? key.defaultValue : ConfigDef.parseType(key.name, set, key.type);
        String value = ConfigDef.convertToString(parsed, key.type);
        return new DescribeConfigsResourceResult()
                .setName(key.name)
                .setValue(value)
                .setConfigSource(source.id())
                .setConfigType(ConfigResults.typeOf(key.type).id())
                .setDocumentation(docs ? key.documentation : null)
                .setSynonyms(
                        synonyms && set != null ? List.of(BrokerValues.value(key.name, value, source)) : List.of());
    }

    /** Completes with null when it was made. */
    public CompletableFuture<Refusal> alter(String name, Changes wanted, boolean validateOnly) {
        Map<String, String> changes = new HashMap<>();
        Refusal refusal =
                wanted.collect(BrokerConfigs.NUMBERS, set(name), changes).orElse(null);
        if (refusal == null
                && changes.get(MATCH) != null
                && Stream.of(changes.get(MATCH).split(",")).anyMatch(each -> each.length() > PATTERN_CHARACTERS_MAX)) {
            refusal = refusal(
                    Errors.INVALID_CONFIG,
                    "A client matching pattern may have " + PATTERN_CHARACTERS_MAX + " characters. Shorten it.");
        }
        if (refusal == null) {
            refusal = problem(name, ConfigEdits.after(set(name), changes));
        }
        if (refusal != null || validateOnly) {
            return CompletableFuture.completedFuture(refusal);
        }
        return cluster.propose(new SubscriptionChanged(name, changes))
                .handle((image, failure) -> failure == null ? null : MetadataErrors.refusalIn(failure))
                .toCompletableFuture();
    }

    /** What is wrong with a subscription as it would be, or null. */
    public static Refusal problem(String name, Map<String, String> after) {
        if (name.isEmpty()) {
            return refusal(Errors.INVALID_REQUEST, "Subscription name can't be empty");
        }
        for (String key : new TreeMap<>(after).keySet()) {
            if (!KEYS.names().contains(key)) {
                return refusal(Errors.INVALID_REQUEST, "Unknown client metrics configuration: " + key);
            }
        }
        Map<String, Object> values;
        try {
            values = KEYS.parse(after);
        } catch (ConfigException e) {
            return refusal(Errors.INVALID_CONFIG, e.getMessage());
        }
        int interval = (Integer) values.get(INTERVAL);
        if (interval < INTERVAL_MIN_MS || interval > INTERVAL_MAX_MS) {
            return refusal(
                    Errors.INVALID_REQUEST,
                    "Invalid value " + interval
                            + " for interval.ms, interval must be between 100 and 3600000 (1 hour)");
        }
        for (Object each : (List<?>) values.get(MATCH)) {
            if (!matches(each.toString())) {
                return refusal(Errors.INVALID_CONFIG, "Illegal client matching pattern: " + each);
            }
        }
        return null;
    }

    /** Whether this is a trait of clients, an equals sign and a regular expression. */
    private static boolean matches(String text) {
        String[] parts = text.split("=");
        if (parts.length != 2 || !TRAITS.contains(parts[0].strip())) {
            return false;
        }
        try {
            Pattern.compile(parts[1].strip());
            return true;
        } catch (PatternSyntaxException e) {
            return false;
        }
    }

    private static Refusal refusal(Errors error, String message) {
        return new Refusal(error.code(), message);
    }
}
