package io.kagami.broker.config;

import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.InvalidConfig;
import io.kagami.protocol.config.PropertiesFile;
import io.kagami.protocol.config.Spelling;
import io.kagami.protocol.security.LoginPlugins;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** Reduces a server file, which may have been written for Apache Kafka, to valid values of {@link BrokerKey}s. */
public final class ServerFile {
    /**
     * @param where {@code file:line}, or the command line
     * @param reference reads a listener's value again from its config provider; null if it has none
     */
    public record Entry(String value, String where, Supplier<String> reference) {
        public Entry(String value, String where) {
            this(value, where, null);
        }
    }

    /** Another Kafka key for a number; {@code factor} converts its unit. */
    private record Synonym(BrokerKey key, long factor) {}

    private static final long HOUR_MS = 3_600_000;
    private static final Map<String, BrokerKey> KNOWN = BrokerKey.byKey();
    private static final Map<String, Synonym> SYNONYMS = Map.of(
            "broker.id", new Synonym(BrokerKey.NODE_ID, 1),
            "log.roll.hours", new Synonym(BrokerKey.ROLL_MS, HOUR_MS),
            "log.roll.jitter.hours", new Synonym(BrokerKey.ROLL_JITTER, HOUR_MS),
            "log.flush.scheduler.interval.ms", new Synonym(BrokerKey.FLUSH_MS, 1));

    private final PropertiesFile file;
    private final List<ListenerSecurityConfig> knownListeners;
    private final Map<String, Entry> entries = new LinkedHashMap<>();
    private final List<String> ignored = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();
    private final List<String> warnings;

    /**
     * @param variables names of the process's environment variables
     * @throws ConfigFault with every refused key and invalid value
     */
    public ServerFile(PropertiesFile file, Set<String> variables) {
        this.file = file;
        knownListeners = listeners();
        warnings = new ArrayList<>(file.warnings());
        errors.addAll(file.unresolved());
        file.values().forEach(this::review);
        if (!errors.isEmpty()) {
            throw new ConfigFault(String.join("\n", errors));
        }
        if (!ignored.isEmpty()) {
            warnings.add("Ignoring Apache Kafka keys that have no effect in Kagami: " + String.join(", ", ignored)
                    + (ignored.stream().anyMatch(VendorKeys::isReporter)
                            ? ". Kagami runs no metrics reporters; scrape /metrics at metrics.listener instead"
                            : ""));
        }
        warnOfUnread(variables);
    }

    public static ServerFile read(Path path, List<ConfigOverride> overrides) {
        return new ServerFile(resolve(path, overrides), System.getenv().keySet());
    }

    /** The values before their review. The last override of a key wins. */
    public static PropertiesFile resolve(Path path, List<ConfigOverride> overrides) {
        Map<String, String> values = new LinkedHashMap<>();
        Map<String, ConfigOverride> byKey = new HashMap<>();
        for (ConfigOverride override : overrides) {
            values.put(override.key(), override.value());
            byKey.put(override.key(), override);
        }
        try {
            return PropertiesFile.readResolvable(
                    path,
                    values,
                    key -> ConfigText.escape(byKey.get(key).origin()),
                    (key, value) -> (byKey.containsKey(key) && byKey.get(key).literal())
                            || PathValues.namesLiteralDirectory(key, value));
        } catch (InvalidConfig e) {
            throw new ConfigFault(e.getMessage(), e);
        }
    }

    public Map<String, Entry> entries() {
        return entries;
    }

    public List<String> warnings() {
        return warnings;
    }

    /** Whether the key has a value, even if it is ignored. */
    boolean sets(String key) {
        return !file.values().getOrDefault(key, "").isEmpty();
    }

    String where(String key) {
        return file.where(key);
    }

    private void review(String key, String value) {
        if (KNOWN.containsKey(key)) {
            accept(KNOWN.get(key), value);
        } else if (SYNONYMS.containsKey(key)) {
            acceptSynonym(key, value);
        } else if (key.startsWith(LoginPluginConfig.OWN_PREFIX)) {
            entries.put(key, new Entry(value, file.where(key)));
            if (!namesLoginPlugin()) {
                errors.add(subject(key) + "has no effect without a plug-in; set " + LoginPlugins.HANDLER + " or "
                        + LoginPlugins.BUILDER);
            }
        } else if (isListenerSecurity(key) && (hasSecuredListener() || key.endsWith(LoginPlugins.BUILDER))) {
            reviewListenerKey(key, value);
        } else if (isSuperseded(key)) {
            ignored.add(key);
        } else if (VendorKeys.contains(key)) {
            VendorKeys.refusal(key, value)
                    .ifPresentOrElse(
                            reason -> errors.add(subject(key) + reason + pluginAdvice()),
                            () -> ignored.add(ConfigText.key(key)));
        } else if (KafkaServerKeys.contains(key)) {
            KafkaServerKeys.refusal(key, value)
                    .ifPresentOrElse(
                            reason -> errors.add(subject(key) + reason), () -> ignored.add(ConfigText.key(key)));
        } else {
            errors.add(file.where(key) + ": unknown key " + ConfigText.key(key) + "; " + advice(key) + pluginAdvice());
        }
    }

    private boolean namesLoginPlugin() {
        return KafkaServerKeys.namesPlugin(file.values(), LoginPlugins.HANDLER)
                || KafkaServerKeys.namesPlugin(file.values(), LoginPlugins.BUILDER);
    }

    private String pluginAdvice() {
        return namesLoginPlugin()
                ? " (if a login plug-in reads the key, write " + LoginPluginConfig.OWN_PREFIX + "KEY instead)"
                : "";
    }

    /** Whether Kafka ignores the key in favor of the listeners. */
    private boolean isSuperseded(String key) {
        return switch (key) {
            case "port", "host.name" -> outranks(BrokerKey.LISTENERS, key);
            case "advertised.port", "advertised.host.name" -> outranks(BrokerKey.ADVERTISED_LISTENERS, key);
            case "security.protocol" -> hasSecuredListener();
            default -> false;
        };
    }

    /** An override never gives way to the file, which may hold only the image's defaults. */
    private boolean outranks(BrokerKey current, String obsolete) {
        return sets(current.key()) && (file.isOverridden(current.key()) || !file.isOverridden(obsolete));
    }

    private void accept(BrokerKey row, String value) {
        String key = row.key();
        String violation = row.rule().violation(row.rule().normalize(value));
        if (violation != null) {
            refuseValue(key, violation);
            return;
        }
        SecurityConfig.refusal(row, value, file.values()).ifPresent(reason -> errors.add(subject(key) + reason));
        ReplicaSelectorConfig.warning(row, value).ifPresent(warning -> warnings.add(subject(key) + warning));
        try {
            PathValues.warnings(row, value).forEach(warning -> warnings.add(subject(key) + warning));
        } catch (InvalidPathException e) {
            refuseValue(key, "must be a valid path (" + e.getReason() + ")");
        }
        entries.put(key, new Entry(value, file.where(key)));
    }

    /** As in Kafka, the main key takes precedence, and the two names of the node id must agree. */
    private void acceptSynonym(String key, String value) {
        Synonym synonym = SYNONYMS.get(key);
        String mainKey = synonym.key().key();
        String mainValue = file.values().get(mainKey);
        boolean nodeId = synonym.key() == BrokerKey.NODE_ID;
        if (nodeId && value.equals("-1")) {
            ignored.add(key); // Kafka's default, which means "not set"
            return;
        }
        String converted;
        try {
            converted = Long.toString(Math.multiplyExact(Long.parseLong(value), synonym.factor()));
        } catch (NumberFormatException | ArithmeticException e) {
            refuseValue(key, "must be an integer in the range of " + mainKey);
            return;
        }
        String violation = synonym.key().rule().violation(converted);
        if (violation != null) {
            refuseValue(key, "sets " + mainKey + ", which " + violation);
        } else if (mainValue == null) {
            entries.put(mainKey, new Entry(converted, file.where(key)));
        } else if (nodeId && !mainValue.equals(converted)) {
            errors.add(subject(key) + "differs from its synonym node.id at " + file.where(mainKey) + "; set only one");
        }
    }

    private static boolean isListenerSecurity(String key) {
        ListenerKey.Name name = ListenerKey.Name.parse(key);
        return name.isTlsOrSasl() || (name.listener() != null && !name.key().startsWith("max.connection"));
    }

    /** The listener names in the value of a key, in lower case. */
    private List<String> listenerNames(String key) {
        String names = file.values().getOrDefault(key, KNOWN.get(key).defaultValue());
        return ValueRule.split(names.toLowerCase(Locale.ROOT)).stream()
                .map(listener -> listener.split(":", 2)[0])
                .toList();
    }

    private boolean hasSecuredListener() {
        String protocolMap = file.values().getOrDefault(BrokerKey.SECURITY_MAP.key(), "");
        String listeners = file.values().getOrDefault(BrokerKey.LISTENERS.key(), "");
        List<String> controllers = listenerNames(BrokerKey.CONTROLLER_LISTENERS.key());
        // A broker connects to the controllers with the settings of their listener, even if it has none itself.
        boolean onlyBroker =
                file.values().getOrDefault(BrokerKey.PROCESS_ROLES.key(), "").equals("broker");
        return Stream.concat(
                        listenerNames(BrokerKey.LISTENERS.key()).stream(),
                        controllers.stream().limit(onlyBroker ? 1 : 0))
                .map(listener -> controllers.contains(listener)
                        ? ListenerSecurityConfig.controllerProtocolOf(listener, protocolMap, listeners)
                        : ListenerSecurityConfig.protocolOf(listener, protocolMap))
                .anyMatch(protocol -> !protocol.equals(Optional.of(SecurityProtocol.PLAINTEXT)));
    }

    /** The listeners that this node opens or connects to, and whose protocol is known. */
    private List<ListenerSecurityConfig> listeners() {
        Map<String, String> values = new HashMap<>();
        file.values().forEach((key, value) -> values.put(key.toLowerCase(Locale.ROOT), value));
        String protocolMap = values.getOrDefault(BrokerKey.SECURITY_MAP.key(), "");
        return Stream.of(BrokerKey.LISTENERS, BrokerKey.CONTROLLER_LISTENERS)
                .flatMap(key -> listenerNames(key.key()).stream())
                .distinct()
                .flatMap(name -> ListenerSecurityConfig.protocolOf(name, protocolMap)
                        .map(protocol -> new ListenerSecurityConfig(name, protocol, values::get))
                        .stream())
                .toList();
    }

    private boolean isOnlyController() {
        return "controller".equals(file.values().get(BrokerKey.PROCESS_ROLES.key()));
    }

    /** A misspelled key or listener name is an error, because it could leave a listener open. */
    private void reviewListenerKey(String key, String value) {
        ListenerKey.Name name = ListenerKey.Name.parse(key);
        if (name.listener() != null
                && !listenerNames(BrokerKey.CONTROLLER_LISTENERS.key()).contains(name.listener())
                && !listenerNames(BrokerKey.LISTENERS.key()).contains(name.listener())) {
            errors.add(subject(key) + "names a listener that listeners does not define; correct or remove it");
        } else if (name.definition().isPresent()) {
            ValueRule rule = name.definition().get().rule();
            Optional.ofNullable(rule.violation(rule.normalize(value)))
                    .ifPresent(violation -> refuseValue(key, violation));
            KafkaServerKeys.pluginRefusal(name, value).ifPresent(reason -> errors.add(subject(key) + reason));
            UnenforcedKeys.warning(name, value, knownListeners, isOnlyController())
                    .ifPresent(reason -> warnings.add(subject(key) + reason));
            entries.put(
                    name.toString(),
                    new Entry(value, file.where(key), file.reference(key).orElse(null)));
        } else if (ListenerKey.Name.parse(name.key()).definition().isPresent()) {
            errors.add(subject(key) + "applies to a whole listener; remove the mechanism from its prefix");
        } else if (KafkaServerKeys.contains(name.key())) {
            Optional<String> refusal = name.isTlsOrSasl()
                    ? KafkaServerKeys.pluginRefusal(name, value)
                    : KafkaServerKeys.refusal(key, value);
            refusal.ifPresentOrElse(
                    reason -> errors.add(subject(key) + reason), () -> ignored.add(ConfigText.key(key)));
        } else {
            errors.add(file.where(key) + ": unknown key " + ConfigText.key(key) + "; " + advice(name.key())
                    + pluginAdvice());
        }
    }

    /** Shows the value as it was written: what a config provider returned may be secret. */
    private void refuseValue(String key, String violation) {
        errors.add(subject(key) + violation + ", not \"" + ConfigText.escape(file.written(key)) + "\""
                + ConfigText.quoteAdvice(file.written(key)));
    }

    private String subject(String key) {
        return file.where(key) + ": " + ConfigText.key(key) + " ";
    }

    private static String advice(String key) {
        Set<String> candidates = new HashSet<>(KNOWN.keySet());
        candidates.addAll(KafkaDynamicConfigs.kafkaNames());
        return TopicConfigs.brokerKey(key)
                .or(() -> Spelling.closest(key, candidates))
                .map(closest -> "did you mean " + closest + "?")
                .orElse("correct or remove it");
    }

    /** The start scripts of Kafka's container images turn such variables into keys. */
    private void warnOfUnread(Set<String> variables) {
        List<String> unread = variables.stream()
                .filter(name -> name.startsWith("KAFKA_") && namesKey(name))
                .filter(name -> file.values().keySet().stream()
                        .noneMatch(key -> file.written(key).contains(":" + name + "}")))
                .map(ConfigText::escape)
                .sorted()
                .toList();
        if (!unread.isEmpty()) {
            warnings.add("These environment variables are not read: " + String.join(", ", unread)
                    + ". Set their keys in the file, for example as key=${env:VARIABLE}, or with --override");
        }
    }

    private static boolean namesKey(String variable) {
        String key = variable.substring("KAFKA_".length()).replace('_', '.').toLowerCase(Locale.ROOT);
        return key.startsWith("cfg.") || KNOWN.containsKey(key) || KafkaServerKeys.contains(key);
    }
}
