package io.kagami.broker.config.image;

import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.ConfigOverride;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.config.ServerFile;
import io.kagami.broker.config.ValueRule;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.PropertiesFile;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** A server file and its overrides, while the image completes them. No value is validated yet. */
final class ImageDraft {
    private final Path file;
    private final PropertiesFile given;
    private final Map<String, String> values;
    private final Map<String, ConfigOverride> overrides = new LinkedHashMap<>();

    /** The last override of a key wins. */
    ImageDraft(Path file, List<ConfigOverride> overrides) {
        this.file = file;
        given = ServerFile.resolve(file, overrides);
        values = new HashMap<>(given.values());
        overrides.forEach(override -> this.overrides.put(override.key(), override));
    }

    Path file() {
        return file;
    }

    List<ConfigOverride> overrides() {
        return List.copyOf(overrides.values());
    }

    /** Empty if the key is unset. */
    String value(String key) {
        return values.getOrDefault(key, "");
    }

    String value(BrokerKey key) {
        return value(key.key());
    }

    /** Also true for a reference that cannot be resolved, so that no default hides its error. */
    boolean has(String key) {
        return !value(key).isEmpty() || (!values.containsKey(key) && given.written(key) != null);
    }

    /** Whether the key has a value for all listeners or for any one. */
    boolean hasForAnyListener(String key) {
        return has(key) || values.keySet().stream().anyMatch(each -> each.endsWith("." + key) && has(each));
    }

    boolean overrides(BrokerKey key) {
        return overrides.containsKey(key.key()) && has(key.key());
    }

    /** The variable, option or line that sets the key. */
    String origin(BrokerKey key) {
        return overrides.containsKey(key.key())
                ? ConfigText.escape(overrides.get(key.key()).origin())
                : given.where(key.key());
    }

    /** The value is taken literally. */
    void set(String key, String value, String origin) {
        overrides.put(key, new ConfigOverride(key, value, origin, true));
        values.put(key, value);
    }

    void setIfAbsent(String key, String value, String origin) {
        if (!has(key)) {
            set(key, value, origin);
        }
    }

    /** The listener names in the value of a key, in lower case. */
    List<String> names(BrokerKey key) {
        return ValueRule.split(value(key)).stream().map(ImageDraft::nameOf).toList();
    }

    static String nameOf(String listener) {
        return listener.split(":", 2)[0].strip().toLowerCase(Locale.ROOT);
    }

    boolean isController(String listener) {
        return names(BrokerKey.CONTROLLER_LISTENERS).contains(listener);
    }

    /** Includes the controller listener of a broker that only connects to it. */
    List<ListenerSecurityConfig> listeners(Predicate<ListenerSecurityConfig> selected) {
        return Stream.concat(
                        names(BrokerKey.LISTENERS).stream(),
                        names(BrokerKey.CONTROLLER_LISTENERS).stream().limit(1))
                .distinct()
                .flatMap(name -> protocol(name).stream()
                        .map(protocol -> new ListenerSecurityConfig(name, protocol, values::get)))
                .filter(selected)
                .toList();
    }

    private Optional<SecurityProtocol> protocol(String listener) {
        return ListenerSecurityConfig.protocolOf(listener, value(BrokerKey.SECURITY_MAP));
    }
}
