package io.kagami.broker.config;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.kagami.broker.config.ConfigEdits.Changes;
import io.kagami.broker.config.ConfigEdits.Keys;
import io.kagami.broker.metadata.core.Refusal;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.slf4j.LoggerFactory;

/** Levels of this process's loggers under Kafka's names (KIP-412). They are gone with the process. */
public final class LoggerConfigs {
    private static final String ROOT = "root";

    /** By Kafka's names. Nothing is logged as fatal here, so that level silences a logger. */
    private static final Map<String, Level> LEVELS = new TreeMap<>(Map.of(
            "TRACE", Level.TRACE,
            "DEBUG", Level.DEBUG,
            "INFO", Level.INFO,
            "WARN", Level.WARN,
            "ERROR", Level.ERROR,
            "FATAL", Level.OFF));

    private static final Keys NO_LISTS = new Keys() {
        @Override
        public boolean isList(String key) {
            return false;
        }

        @Override
        public String value(String key) {
            throw new AssertionError(key); // of lists only
        }

        @Override
        public Refusal noList(String operation, String key) {
            return refusal(
                    Errors.INVALID_REQUEST, operation + " operation is not allowed for the BROKER_LOGGER resource");
        }
    };

    private final int nodeId;
    private final LoggerContext loggers = (LoggerContext) LoggerFactory.getILoggerFactory();

    public LoggerConfigs(int nodeId) {
        this.nodeId = nodeId;
    }

    /** @param wanted names, or null for all */
    public DescribeConfigsResult describe(String broker, Set<String> wanted) {
        Refusal refusal = broker.isEmpty()
                ? refusal(Errors.INVALID_REQUEST, "Broker id must not be empty")
                : BrokerConfigs.otherBroker(nodeId, broker, "Broker", "Unexpected broker id, expected " + nodeId);
        if (refusal != null) {
            return ConfigResults.refused(Errors.forCode(refusal.errorCode()), refusal.message());
        }
        DescribeConfigsResult result = new DescribeConfigsResult();
        for (Logger each : loggers.getLoggerList()) {
            String name = each.getName().equals(Logger.ROOT_LOGGER_NAME) ? ROOT : each.getName();
            if (wanted == null || wanted.contains(name)) {
                result.configs()
                        .add(new DescribeConfigsResourceResult()
                                .setName(name)
                                .setValue(nameOf(each.getEffectiveLevel()))
                                .setConfigSource(ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG.id()));
            }
        }
        return result;
    }

    private static String nameOf(Level level) {
        return LEVELS.entrySet().stream()
                .filter(each -> each.getValue().equals(level))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse("TRACE"); // all
    }

    /** Null when it was made; a logger whose level is removed has that of its parent. */
    public Refusal alter(String broker, Changes wanted, boolean validateOnly) {
        // the first mistake of the request is told: what it says before one that cannot be read is looked at first
        Map<String, String> changes = new LinkedHashMap<>();
        Refusal refusal =
                BrokerConfigs.otherBroker(nodeId, broker, "Node", "Unexpected node id. Expected " + nodeId + ",");
        if (refusal == null) {
            Optional<Refusal> unreadable = wanted.collect(NO_LISTS, Map.of(), changes);
            refusal = changes.entrySet().stream()
                    .map(each -> problem(each.getKey(), each.getValue()))
                    .filter(Objects::nonNull)
                    .findFirst()
                    .or(() -> unreadable)
                    .orElse(null);
        }
        if (refusal == null && !validateOnly) {
            changes.forEach((name, level) -> logger(name).setLevel(level == null ? null : LEVELS.get(level)));
        }
        return refusal;
    }

    /** Null when there is none. */
    private Logger logger(String name) {
        if (name.equals(ROOT)) {
            return loggers.getLogger(Logger.ROOT_LOGGER_NAME);
        }
        return name.equals(Logger.ROOT_LOGGER_NAME) ? null : loggers.exists(name);
    }

    private Refusal problem(String name, String level) {
        if (logger(name) == null) {
            return refusal(Errors.INVALID_CONFIG, "Logger " + name + " does not exist!");
        } else if (level == null) {
            return name.equals(ROOT)
                    ? refusal(Errors.INVALID_REQUEST, "Removing the log level of the root logger is not allowed")
                    : null;
        }
        return LEVELS.containsKey(level)
                ? null
                : refusal(
                        Errors.INVALID_CONFIG,
                        "Cannot set the log level of " + name + " to " + level
                                + " as it is not a supported log level. Valid log levels are "
                                + String.join(", ", LEVELS.keySet()));
    }

    private static Refusal refusal(Errors error, String message) {
        return new Refusal(error.code(), message);
    }
}
